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
	"github.com/coordsvc/coordsvc/internal/model/ranges"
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

// InvalidRowsError is returned by Sync after it has applied all other rows.
type InvalidRowsError struct {
	// Rows has the cause for each name. It is never empty.
	Rows map[string]error
}

func (e *InvalidRowsError) Error() string {
	return fmt.Sprintf("client: the sync has applied all rows but %q: %v", slices.Sorted(maps.Keys(e.Rows)), e.Unwrap())
}

// Unwrap returns the cause of the first row, such as a *RefusedError.
func (e *InvalidRowsError) Unwrap() error {
	return e.Rows[slices.Min(slices.Collect(maps.Keys(e.Rows)))]
}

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
	member, err := encodeMember(name, config)
	if err != nil {
		return err
	}
	return m.edit(ctx, rest.MemberEdit{Put: &[]rest.Member{member}}, new(Changes))
}

// Remove removes members. It ignores a name that is none.
func (m *Members) Remove(ctx context.Context, names ...string) error {
	return m.remove(ctx, slices.Compact(slices.Sorted(slices.Values(names))), new(Changes))
}

// Sync makes the members of an open range equal to a table of names and configs. A failed query often gives an empty
// table. So unless force is true, it refuses to remove more than half of the members.
//
// An invalid row, such as one with a config of over 1 KiB or a name outside the range, stays as it was. The other rows
// take effect, and then Sync returns their changes and an *InvalidRowsError. If all names are outside the range,
// nothing changes.
func (m *Members) Sync(ctx context.Context, pattern string, table map[string]any, force bool) (Changes, error) {
	prefix, isOpen := ranges.Open(pattern)
	if !isOpen {
		return Changes{}, fmt.Errorf("client: %q is not an open range such as tenant-{..}", pattern)
	}
	invalid := &InvalidRowsError{Rows: map[string]error{}}
	for name := range table {
		if !strings.HasPrefix(name, prefix) {
			invalid.Rows[name] = fmt.Errorf("client: the name %q is outside %s", name, pattern)
		}
	}
	if len(table) > 0 && len(invalid.Rows) == len(table) { // the pattern is wrong
		return Changes{}, invalid.Unwrap()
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
	return m.apply(ctx, table, remove, invalid)
}

// apply removes last. So if the service has no room for a new name, the one that it replaces keeps running.
func (m *Members) apply(
	ctx context.Context, table map[string]any, remove []string, invalid *InvalidRowsError,
) (total Changes, _ error) {
	var put []rest.Member
	for _, name := range slices.Sorted(maps.Keys(table)) {
		if invalid.Rows[name] != nil {
			continue
		}
		if member, err := encodeMember(name, table[name]); err != nil {
			invalid.Rows[name] = err
		} else {
			put = append(put, member)
		}
	}
	for rows := range slices.Chunk(put, editedAtOnce) {
		if err := m.putValid(ctx, rows, &total, invalid); err != nil {
			return total, err
		}
	}
	if err := m.remove(ctx, remove, &total); err != nil || len(invalid.Rows) == 0 {
		return total, err
	}
	return total, invalid
}

// putValid halves a refused request until it has found the invalid rows.
func (m *Members) putValid(ctx context.Context, rows []rest.Member, total *Changes, invalid *InvalidRowsError) error {
	err := m.edit(ctx, rest.MemberEdit{Put: &rows}, total)
	ofARow := []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}
	switch refused := refusalOf(err); {
	case refused == nil || !slices.Contains(ofARow, refused.Status):
		return err
	case len(rows) == 1:
		invalid.Rows[rows[0].Subscription] = err
		return nil
	}
	if err := m.putValid(ctx, rows[:len(rows)/2], total, invalid); err != nil {
		return err
	}
	return m.putValid(ctx, rows[len(rows)/2:], total, invalid)
}

func (m *Members) remove(ctx context.Context, names []string, total *Changes) error {
	for part := range slices.Chunk(names, editedAtOnce) {
		if err := m.edit(ctx, rest.MemberEdit{Remove: &part}, total); err != nil {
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

// edit sends one request, and adds its changes to total.
func (m *Members) edit(ctx context.Context, e rest.MemberEdit, total *Changes) error {
	send := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.EditMembers(ctx, m.group, e)
	}
	got, err := askPatiently[editAnswer](ctx, m.replicas, send)
	if err != nil {
		return err
	}
	total.Added += *got.Added
	total.Changed += got.Changed
	total.Removed += got.Removed
	return nil
}
