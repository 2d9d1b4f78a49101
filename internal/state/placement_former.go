package state

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Former is a value that a subscription's checkpoint had, and that an operator can bring back.
type FormerCheckpoint struct {
	model.Checkpoint

	Group        string            `json:"group"`
	Subscription string            `json:"subscription"`
	Cause        model.FormerCause `json:"cause"`
	LostAt       time.Time         `json:"lost_at"`
	// Token, Sequence and SavedBy are as in Checkpoint.
	Token    uint64 `json:"token,omitempty"`
	Sequence int64  `json:"sequence,omitempty"`
	SavedBy  string `json:"saved_by,omitempty"`
	// Pause is that of a removed member, or nil.
	Pause *Pause `json:"pause,omitempty"`
	// PassedOver is true once that member was added again without this value. Then only an operator brings it back.
	PassedOver bool `json:"passed_over,omitempty"`
	// Rollout is the number of the rollout that is the cause. For other causes it is as in Checkpoint.
	Rollout uint64 `json:"rollout,omitempty"`
	// Earlier is true for a record of State.EarlierFormers, which a plain undo does not bring back.
	Earlier bool `json:"earlier,omitempty"`
	// Repeated is true if the loss came soon after another with the same cause.
	Repeated bool `json:"repeated,omitempty"`
}

// Name returns the key of the record in its table.
func (f *FormerCheckpoint) Name() string {
	if f.Earlier {
		return Name(f.Group, f.Subscription, string(f.Cause), fmt.Sprintf("%019d", f.LostAt.UnixNano()))
	}
	return Name(f.Group, f.Subscription, string(f.Cause))
}

// Formers is a table of former values, keyed by group, subscription and cause. Earlier ones add their time.
type FormerCheckpoints struct {
	Table[*FormerCheckpoint]

	byName, byAge, byAgeInGroup table.Index
	bytes                       table.Tally
}

func newFormers(family string) FormerCheckpoints {
	t := FormerCheckpoints{Table: newTable[FormerCheckpoint](extensionPrefix + family)}
	t.byName = addIndex(&t.Table, func(_ *FormerCheckpoint, keys *table.Keys) { keys.Add() })
	t.byAge = addIndex(&t.Table, func(f *FormerCheckpoint, keys *table.Keys) { keys.Add(timeKey(f.LostAt)) })
	t.byAgeInGroup = addIndex(
		&t.Table,
		func(f *FormerCheckpoint, keys *table.Keys) { keys.Add(f.Group, timeKey(f.LostAt)) },
	)
	t.bytes = addTally(&t.Table, func(f *FormerCheckpoint, keys *table.Keys) { keys.Count(f.bytes(), f.Group) })
	return t
}

// Of returns a subscription's former value for one cause, or nil. name is that of its placement.
func (t *FormerCheckpoints) Of(name string, cause model.FormerCause) *FormerCheckpoint {
	return t.Get(Name(name, string(cause)))
}

// In lists the former values of a group, sorted by name.
func (t *FormerCheckpoints) In(group string) List[*FormerCheckpoint] {
	return listOf(t.Span(t.byName).InGroup(group), t.ReadName)
}

// Oldest returns a group's oldest former value, or nil.
func (t *FormerCheckpoints) Oldest(group string) *FormerCheckpoint {
	key, found := t.Span(t.byAgeInGroup, group).First("")
	if !found {
		return nil
	}
	_, f := t.ReadSortKey(key)
	return f
}

// LostBy yields the checkpoint values that were replaced or deleted at or before the given time.
func (t *FormerCheckpoints) LostBy(at time.Time) iter.Seq[*FormerCheckpoint] {
	return due(&t.Table, t.byAge, at)
}

// FormerTable returns the table of the newest value of each cause, or that of the earlier ones.
func (s *State) FormerTable(earlier bool) *FormerCheckpoints {
	if earlier {
		return &s.EarlierFormers
	}
	return &s.Formers
}

// AllFormers yields the former values below a group, or a group and a subscription. The earlier ones come first.
func (s *State) AllFormers(below ...string) iter.Seq[*FormerCheckpoint] {
	return func(yield func(*FormerCheckpoint) bool) {
		for _, t := range []*FormerCheckpoints{&s.EarlierFormers, &s.Formers} {
			for _, f := range t.All(below...) {
				if !yield(f) {
					return
				}
			}
		}
	}
}

// FormerBytes returns the former values' part of a group's memory usage.
func (s *State) FormerBytes(group string) int {
	return s.Formers.Counter(s.Formers.bytes, group) + s.EarlierFormers.Counter(s.EarlierFormers.bytes, group)
}

// LeastNeededFormer returns the value that a group gives up first if it lacks memory, or nil.
func (s *State) LeastNeededFormer(group string) *FormerCheckpoint {
	return cmp.Or(s.EarlierFormers.Oldest(group), s.Formers.Oldest(group))
}

// PutFormer writes a former value's record.
func (d *Draft) PutFormer(f *FormerCheckpoint) { put(d, &d.FormerTable(f.Earlier).Table, f.Name(), f) }

// DeleteFormer removes a former value's record.
func (d *Draft) DeleteFormer(f *FormerCheckpoint) {
	put(d, &d.FormerTable(f.Earlier).Table, f.Name(), nil)
}
