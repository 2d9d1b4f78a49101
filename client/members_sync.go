package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// ErrRemovesMost is returned by Sync if it would remove more than half of the members. Nothing has been changed in that
// case.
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

// SyncOptions configures SyncWith.
type SyncOptions struct {
	// Force allows the removal of more than half of the members.
	Force bool
	// DryRun changes nothing, and returns what would change if the service accepts every row.
	DryRun bool
	// Check, if set, validates each row, and makes it invalid by returning an error. config is the row's JSON.
	Check func(name, config string) error
	// OnRemove is called for each member that has been removed, or would be.
	OnRemove func(name string)
}

// Sync makes the members of an open range equal to a table of names and configs. A failed query often gives an empty
// table. So unless force is true, it refuses to remove more than half of the members.
//
// An invalid row, such as one with a config of over 1 KiB or a name outside the range, stays as it was. So does a
// member whose name differs from that row's only in case, or in white space at the ends. The other rows take effect,
// and then Sync returns their changes and an *InvalidRowsError. If all names are outside the range, nothing changes.
func (m *Members) Sync(ctx context.Context, pattern string, table map[string]any, force bool) (Changes, error) {
	return m.SyncWith(ctx, pattern, table, SyncOptions{Force: force})
}

// SyncWith is Sync with more options.
func (m *Members) SyncWith(ctx context.Context, pattern string, table map[string]any, o SyncOptions) (Changes, error) {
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
	if len(table) > 0 && len(invalid.Rows) == len(table) { // no name matches, so the pattern is probably wrong
		return Changes{}, invalid.Unwrap()
	}
	had, err := m.list(ctx, prefix)
	if err != nil {
		return Changes{}, err
	}
	s := memberSync{members: m, opts: o, had: had, invalid: invalid}
	err = s.run(ctx, table)
	return s.total, err
}

// memberSync holds the state of one call of SyncWith.
type memberSync struct {
	members *Members
	opts    SyncOptions
	had     map[string]rest.Member
	// gone has the members that are still to be removed, except those that nearly match a row's name.
	gone    []string
	invalid *InvalidRowsError
	total   Changes
}

func (s *memberSync) run(ctx context.Context, table map[string]any) error {
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(s.had)), func(name string) bool {
		_, stays := table[name]
		return stays
	})
	if _, all := splitByNearMatch(missing, s.invalid.Rows); 2*len(all) > len(s.had) && !s.opts.Force {
		return fmt.Errorf("%w: %d of %d; use force if that is meant", ErrRemovesMost, len(all), len(s.had))
	}
	var doubtful []string
	doubtful, s.gone = splitByNearMatch(missing, table)
	for rows := range slices.Chunk(s.encode(table), editedAtOnce) {
		if err := s.putValid(ctx, rows); err != nil {
			return err
		}
	}
	_, renamed := splitByNearMatch(doubtful, s.invalid.Rows)
	for names := range slices.Chunk(slices.Concat(s.gone, renamed), editedAtOnce) {
		if err := s.edit(ctx, []rest.Member{}, names); err != nil {
			return err
		}
	}
	if len(s.invalid.Rows) > 0 {
		return s.invalid
	}
	return nil
}

// splitByNearMatch splits names into those that match a row's name if case and surrounding white space are ignored, and
// the others.
func splitByNearMatch[T any](names []string, rows map[string]T) (like, unlike []string) {
	isBlank := func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' }
	fold := func(name string) string { return strings.ToLower(strings.TrimFunc(name, isBlank)) }
	folded := make(map[string]bool, len(rows))
	for name := range rows {
		folded[fold(name)] = true
	}
	for _, name := range names {
		if folded[fold(name)] {
			like = append(like, name)
		} else {
			unlike = append(unlike, name)
		}
	}
	return like, unlike
}

func (s *memberSync) encode(table map[string]any) (rows []rest.Member) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		if s.invalid.Rows[name] != nil {
			continue
		}
		member, err := encodeMember(name, table[name])
		if err == nil && s.opts.Check != nil {
			err = s.opts.Check(name, storedConfig(member))
		}
		if err != nil {
			s.invalid.Rows[name] = err
		} else {
			rows = append(rows, member)
		}
	}
	return rows
}

// putValid stores rows, and bisects a rejected request to find the invalid ones. Each request also removes as many old
// members as it adds new ones, so that a full group has room, and a rejected request removes nothing.
func (s *memberSync) putValid(ctx context.Context, rows []rest.Member) error {
	replaced := 0
	for _, row := range rows {
		if _, known := s.had[row.Subscription]; !known && replaced < len(s.gone) {
			replaced++
		}
	}
	err := s.edit(ctx, rows, append([]string{}, s.gone[:replaced]...))
	ofARow := []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}
	switch refused := refusalOf(err); {
	case err == nil:
		s.gone = s.gone[replaced:]
		return nil
	case refused == nil || !slices.Contains(ofARow, refused.Status):
		return err
	case len(rows) == 1:
		s.invalid.Rows[rows[0].Subscription] = err
		return nil
	}
	if err := s.putValid(ctx, rows[:len(rows)/2]); err != nil {
		return err
	}
	return s.putValid(ctx, rows[len(rows)/2:])
}

func (s *memberSync) edit(ctx context.Context, put []rest.Member, remove []string) error {
	if s.opts.DryRun {
		s.countDryRun(put, remove)
	} else if err := s.members.edit(ctx, rest.MemberEdit{Put: &put, Remove: &remove}, &s.total); err != nil {
		return err
	}
	if s.opts.OnRemove != nil {
		for _, name := range remove {
			s.opts.OnRemove(name)
		}
	}
	return nil
}

// countDryRun counts the changes of an edit locally. It does not ask the service for a dry run, because an older
// service would apply the edit.
func (s *memberSync) countDryRun(put []rest.Member, remove []string) {
	s.total.Removed += len(remove)
	for _, row := range put {
		if old, known := s.had[row.Subscription]; !known {
			s.total.Added++
		} else if storedConfig(old) != storedConfig(row) {
			s.total.Changed++
		}
	}
}

// storedConfig returns a member's config with sorted keys, which is how the service compares configs.
func storedConfig(m rest.Member) string {
	if m.Config == nil {
		return "null"
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(*m.Config))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // it is valid JSON
	text, _ := plainJSON(value)
	return text
}
