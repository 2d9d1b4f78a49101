package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/ranges"
)

// Members adds and removes a group's subscriptions at run time. Workers offer them with an open range such as
// "tenant-{..}". Each call may be repeated after an error.
type Members struct {
	group    string
	replicas *replicas
}

// Changes counts the members that a call has added, given another config, and removed.
type Changes struct{ Added, Changed, Removed int }

// ErrRemovesMost is returned by Sync, which has changed nothing then.
var ErrRemovesMost = errors.New("client: the sync would remove more than half of the members")

const (
	// editTimeout is how long one replica has for one request.
	editTimeout = 10 * time.Second
	// editedAtOnce keeps a request below the service's limit of 1 MiB.
	editedAtOnce = 200
)

// NewMembers uses the Servers, the Group and the credentials of the options. The token needs the scope operator.
func NewMembers(o Options) (*Members, error) {
	o.RequestTimeout = orElse(o.RequestTimeout, editTimeout)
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
	put, err := encodeMembers(map[string]any{name: config})
	if err == nil {
		_, err = m.edit(ctx, put, nil)
	}
	return err
}

// Remove removes members. It ignores a name that is none.
func (m *Members) Remove(ctx context.Context, names ...string) error {
	_, err := m.edit(ctx, nil, slices.Compact(slices.Sorted(slices.Values(names))))
	return err
}

// Sync makes the members of an open range equal to a table of names and configs. A failed query often gives an empty
// table. So unless force is true, it refuses to remove more than half of the members.
func (m *Members) Sync(ctx context.Context, pattern string, table map[string]any, force bool) (Changes, error) {
	prefix, isOpen := ranges.Open(pattern)
	if !isOpen {
		return Changes{}, fmt.Errorf("client: %q is not an open range such as tenant-{..}", pattern)
	}
	for name := range table {
		if !strings.HasPrefix(name, prefix) {
			return Changes{}, fmt.Errorf("client: the name %q is outside %s", name, pattern)
		}
	}
	put, err := encodeMembers(table)
	if err != nil {
		return Changes{}, err
	}
	names, err := m.names(ctx, prefix)
	if err != nil {
		return Changes{}, err
	}
	had := len(names)
	remove := slices.DeleteFunc(names, func(name string) bool {
		_, stays := table[name]
		return stays
	})
	if 2*len(remove) > had && !force {
		return Changes{}, fmt.Errorf("%w: %d of %d; use force if that is meant", ErrRemovesMost, len(remove), had)
	}
	return m.edit(ctx, put, remove)
}

func encodeMembers(table map[string]any) (members []rest.Member, _ error) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		config, err := json.Marshal(table[name])
		if err != nil {
			return nil, fmt.Errorf("client: the config of %q: %w", name, err)
		}
		members = append(members, rest.Member{Subscription: name, Config: new(json.RawMessage(config))})
	}
	return members, nil
}

func (m *Members) names(ctx context.Context, prefix string) (names []string, _ error) {
	params := rest.ListMembersParams{Prefix: &prefix, Limit: new(1000)}
	list := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.ListMembers(ctx, m.group, &params)
	}
	for {
		page, err := askPatiently[rest.MemberList](ctx, m.replicas, list)
		if err != nil {
			return nil, err
		}
		for _, member := range page.Items {
			names = append(names, member.Subscription)
		}
		if page.NextCursor == nil {
			return names, nil
		}
		params.Cursor = page.NextCursor
	}
}

// mostWaits is how often one request waits for the rate limit.
const mostWaits = 10

// askPatiently waits out the rate limit, or a large Sync would never end. Other limits ask for longer waits.
func askPatiently[T any](ctx context.Context, at *replicas, send call) (*T, error) {
	for waits := 0; ; waits++ {
		answer, err := ask[T](ctx, at, send)
		refused, is := errors.AsType[*RefusedError](err)
		limited := is && refused.Status == http.StatusTooManyRequests && refused.RetryAfter == time.Second
		if !limited || waits == mostWaits {
			return answer, err
		}
		select {
		case <-time.After(refused.RetryAfter):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// editAnswer has a pointer, so that a proxy's empty object is no success.
type editAnswer struct {
	Added   *int `json:"added"`
	Changed int  `json:"changed"`
	Removed int  `json:"removed"`
}

// edit removes last. So if the service refuses a new name, the one that it replaces keeps running.
func (m *Members) edit(ctx context.Context, put []rest.Member, remove []string) (total Changes, _ error) {
	var edits []rest.MemberEdit
	for part := range slices.Chunk(put, editedAtOnce) {
		edits = append(edits, rest.MemberEdit{Put: &part})
	}
	for part := range slices.Chunk(remove, editedAtOnce) {
		edits = append(edits, rest.MemberEdit{Remove: &part})
	}
	for _, e := range edits {
		got, err := askPatiently[editAnswer](
			ctx,
			m.replicas,
			func(ctx context.Context, at *rest.Client) (*http.Response, error) {
				return at.EditMembers(ctx, m.group, e)
			},
		)
		if err != nil {
			return total, err
		}
		total.Added += *got.Added
		total.Changed += got.Changed
		total.Removed += got.Removed
	}
	return total, nil
}
