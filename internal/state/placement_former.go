package state

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// FormerCheckpoint is a previous value of a subscription's checkpoint, which an operator can restore.
type FormerCheckpoint struct {
	model.Checkpoint

	Group        string            `json:"group"`
	Subscription string            `json:"subscription"`
	Cause        model.FormerCause `json:"cause"`
	LostAt       time.Time         `json:"lost_at"`
	// Token, Sequence and SavedBy identify the save that wrote the value, as in Checkpoint.
	Token    uint64 `json:"token,omitempty"`
	Sequence int64  `json:"sequence,omitempty"`
	SavedBy  string `json:"saved_by,omitempty"`
	// Pause is the pause that applied when the member was removed, or nil.
	Pause *Pause `json:"pause,omitempty"`
	// PassedOver is true once the removed member was added again without this value. After that, only an operator can
	// restore it.
	PassedOver bool `json:"passed_over,omitempty"`
	// Rollout is the number of the rollout for which the value was saved. For other causes, it is a copy of
	// Checkpoint.Rollout.
	Rollout uint64 `json:"rollout,omitempty"`
	// Earlier is true if a newer value with the same cause has superseded this one, or if a restore has set it aside as
	// doubtful. Such a record is in State.EarlierFormerValues, and an undo restores it only on request.
	Earlier bool `json:"earlier,omitempty"`
	// Repeated is true if the value was replaced soon after another one, for the same cause.
	Repeated bool `json:"repeated,omitempty"`
}

// Name returns the key of the record in its table.
func (f *FormerCheckpoint) Name() string {
	if f.Earlier {
		return Name(f.Group, f.Subscription, string(f.Cause), fmt.Sprintf("%019d", f.LostAt.UnixNano()))
	}
	return Name(f.Group, f.Subscription, string(f.Cause))
}

// FormerCheckpoints is a table of previous checkpoint values, keyed by group, subscription and cause. The keys of
// superseded values also include their time.
type FormerCheckpoints struct {
	Table[*FormerCheckpoint]

	byName, byAge, byAgeInGroup table.Index
	bytes                       table.Tally
}

func newFormerCheckpoints(family string) FormerCheckpoints {
	t := FormerCheckpoints{Table: newTable[FormerCheckpoint](extensionPrefix+family, timesStay)}
	t.byName = addIndex(&t.Table, func(_ *FormerCheckpoint, keys *table.Keys) { keys.Add() })
	t.byAge = addIndex(&t.Table, func(f *FormerCheckpoint, keys *table.Keys) { keys.Add(timeKey(f.LostAt)) })
	t.byAgeInGroup = addIndex(
		&t.Table,
		func(f *FormerCheckpoint, keys *table.Keys) { keys.Add(f.Group, timeKey(f.LostAt)) },
	)
	t.bytes = addTally(&t.Table, func(f *FormerCheckpoint, keys *table.Keys) { keys.Count(f.bytes(), f.Group) })
	return t
}

// Of returns a subscription's previous checkpoint for one cause, or nil. name is the key of the subscription's
// placement.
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

// FormerTable returns the table of superseded checkpoint values if earlier is true, and otherwise the table of the
// newest value for each cause.
func (s *State) FormerTable(earlier bool) *FormerCheckpoints {
	if earlier {
		return &s.EarlierFormerValues
	}
	return &s.FormerValues
}

// AllFormerCheckpoints yields the previous checkpoint values of a group, or of a group and a subscription. The
// superseded values come first.
func (s *State) AllFormerCheckpoints(below ...string) iter.Seq[*FormerCheckpoint] {
	return func(yield func(*FormerCheckpoint) bool) {
		for _, t := range []*FormerCheckpoints{&s.EarlierFormerValues, &s.FormerValues} {
			for _, f := range t.All(below...) {
				if !yield(f) {
					return
				}
			}
		}
	}
}

// FormerBytes returns how much memory a group's previous checkpoint values use.
func (s *State) FormerBytes(group string) int {
	return s.FormerValues.Counter(s.FormerValues.bytes, group) +
		s.EarlierFormerValues.Counter(s.EarlierFormerValues.bytes, group)
}

// LeastNeededFormer returns the previous checkpoint value to delete first when a group exceeds its memory quota, or
// nil.
func (s *State) LeastNeededFormer(group string) *FormerCheckpoint {
	return cmp.Or(s.EarlierFormerValues.Oldest(group), s.FormerValues.Oldest(group))
}

// PutFormer writes a former value's record.
func (d *Draft) PutFormer(f *FormerCheckpoint) { put(d, &d.FormerTable(f.Earlier).Table, f.Name(), f) }

// DeleteFormer removes a former value's record.
func (d *Draft) DeleteFormer(f *FormerCheckpoint) {
	put(d, &d.FormerTable(f.Earlier).Table, f.Name(), nil)
}
