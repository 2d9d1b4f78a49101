package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Former is a value that a subscription's checkpoint had, and that an operator can bring back.
type Former struct {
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
}

// Name returns the key of the record in its table.
func (f *Former) Name() string { return Name(f.Group, f.Subscription, string(f.Cause)) }

// Formers is the table of former values, keyed by group, subscription and cause.
type Formers struct {
	Table[*Former]

	byName, byAge, byAgeInGroup table.Index
	bytes                       table.Tally
}

func newFormers() Formers {
	t := Formers{Table: newTable[Former](extension + "former")}
	t.byName = addIndex(&t.Table, func(_ *Former, keys *table.Keys) { keys.Add() })
	t.byAge = addIndex(&t.Table, func(f *Former, keys *table.Keys) { keys.Add(timeKey(f.LostAt)) })
	t.byAgeInGroup = addIndex(&t.Table, func(f *Former, keys *table.Keys) { keys.Add(f.Group, timeKey(f.LostAt)) })
	t.bytes = addTally(&t.Table, func(f *Former, keys *table.Keys) { keys.Count(f.bytes(), f.Group) })
	return t
}

// Of returns a subscription's former value for one cause, or nil. name is that of its placement.
func (t *Formers) Of(name string, cause model.FormerCause) *Former {
	return t.Get(Name(name, string(cause)))
}

// In lists the former values of a group, sorted by name.
func (t *Formers) In(group string) List[*Former] {
	return listOf(t.Span(t.byName).InGroup(group), t.ReadName)
}

// Oldest returns a group's oldest former value, or nil.
func (t *Formers) Oldest(group string) *Former {
	key, found := t.Span(t.byAgeInGroup, group).First("")
	if !found {
		return nil
	}
	_, f := t.ReadSortKey(key)
	return f
}

// LostBy yields the values that were lost up to a time.
func (t *Formers) LostBy(at time.Time) iter.Seq[*Former] { return due(&t.Table, t.byAge, at) }

// BytesIn returns their part of a group's memory usage.
func (t *Formers) BytesIn(group string) int { return t.Counted(t.bytes, group) }

// PutFormer writes a former value's record; nil removes it.
func (d *Draft) PutFormer(name string, f *Former) { put(d, &d.Formers.Table, name, f) }
