package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Members adds and removes a group's subscriptions at run time. Workers offer them with an open range such as
// "tenant-{..}". Each call may be repeated after an error.
type Members struct {
	group    string
	replicas *replicas
}

// Changes counts the members that a call has added, given another config, and removed.
type Changes struct{ Added, Changed, Removed int }

const (
	// editTimeout is how long one replica has for one request.
	editTimeout = 10 * time.Second
	// editedAtOnce keeps a request below the service's limit of 1 MiB.
	editedAtOnce = 200
)

// NewMembers returns a client for a group's members. It uses the Servers, the Group and the credentials of the options.
// The token needs the scope operator.
func NewMembers(o Options) (*Members, error) {
	o.RequestTimeout = orDefault(o.RequestTimeout, editTimeout)
	o, r, err := connectWithoutWorker(o)
	if err != nil {
		return nil, err
	}
	return &Members{group: o.Group, replicas: r}, nil
}

// Close closes the idle connections.
func (m *Members) Close() { m.replicas.http.CloseIdleConnections() }

// Add adds a member, or replaces its config. config is nil, or anything that encodes to at most 1 KiB of JSON.
func (m *Members) Add(ctx context.Context, name string, config any) error {
	member, err := encodeMember(name, config)
	if err != nil {
		return err
	}
	return m.edit(ctx, rest.MemberEdit{Put: &[]rest.Member{member}}, new(Changes))
}

// Remove removes members. It ignores names that are not members.
func (m *Members) Remove(ctx context.Context, names ...string) error {
	for part := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(names))), editedAtOnce) {
		if err := m.edit(ctx, rest.MemberEdit{Remove: &part}, new(Changes)); err != nil {
			return err
		}
	}
	return nil
}

func encodeMember(name string, config any) (rest.Member, error) {
	text, err := json.Marshal(config)
	if err != nil {
		return rest.Member{}, fmt.Errorf("client: the config of %q: %w", name, err)
	}
	return rest.Member{Subscription: name, Config: new(json.RawMessage(text))}, nil
}

func (m *Members) list(ctx context.Context, prefix string) (map[string]rest.Member, error) {
	members := map[string]rest.Member{}
	params := rest.ListMembersParams{Prefix: &prefix, Limit: new(1000)}
	list := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.ListMembers(ctx, m.group, &params)
	}
	for {
		page, err := requestWithRateLimitRetry[rest.MemberList](ctx, m.replicas, list)
		if err != nil {
			return nil, err
		}
		for _, member := range page.Items {
			members[member.Subscription] = member
		}
		if page.NextCursor == nil {
			return members, nil
		}
		params.Cursor = page.NextCursor
	}
}

// maxWaits is how often one request is retried after hitting the rate limit.
const maxWaits = 10

// requestWithRateLimitRetry retries a request that hits the rate limit, because a large Sync could otherwise never
// finish. It does not retry after other limits, which ask for longer waits.
func requestWithRateLimitRetry[T any](ctx context.Context, at *replicas, send call) (*T, error) {
	for waits := 0; ; waits++ {
		response, err := request[T](ctx, at, send)
		refused, is := errors.AsType[*RefusedError](err)
		limited := is && refused.Status == http.StatusTooManyRequests && refused.RetryAfter == time.Second
		if !limited || waits == maxWaits {
			return response, err
		}
		select {
		case <-time.After(refused.RetryAfter):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// editResponse is the response to an edit. Added is a pointer, so that an empty JSON object from a proxy is not
// mistaken for a success.
type editResponse struct {
	Added   *int `json:"added"`
	Changed int  `json:"changed"`
	Removed int  `json:"removed"`
}

// edit sends one request, and adds its changes to total.
func (m *Members) edit(ctx context.Context, e rest.MemberEdit, total *Changes) error {
	send := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.EditMembers(ctx, m.group, e)
	}
	got, err := requestWithRateLimitRetry[editResponse](ctx, m.replicas, send)
	if err != nil {
		return err
	}
	total.Added += *got.Added
	total.Changed += got.Changed
	total.Removed += got.Removed
	return nil
}
