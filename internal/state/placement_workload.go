package state

import (
	"iter"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Every kind of record that was added after the first version has this key prefix, although it is not secret. The first
// version refuses to load unknown keys, except under "secret/". So the prefix keeps rollbacks working.
const extensionPrefix = "secret/"

// Workload is a group's declaration of the subscriptions that should run, and of how they are placed.
type Workload struct {
	model.Workload
	UpdatedAt time.Time `json:"updated_at"`
}

// Workloads is the table of declared workloads, keyed by group.
type Workloads struct {
	namesTable[Workload]

	withMaxBehind table.Index
}

// namesTable is a table whose records list subscriptions, possibly as ranges such as "shard-{0..7}".
type namesTable[R any] struct {
	Table[*R]

	bySubscription table.Index
}

func newNamesTable[R any](family string, of func(*R) (group string, patterns []string)) namesTable[R] {
	t := namesTable[R]{Table: newTable[R](extensionPrefix+family, timesStay)}
	t.bySubscription = addIndex(&t.Table, func(r *R, keys *table.Keys) {
		group, patterns := of(r)
		for _, name := range ranges.Expand(patterns) {
			keys.Add(group, name)
		}
	})
	return t
}

func newWorkloads() Workloads {
	declared := func(w *Workload) (string, []string) { return w.Group, w.Subscriptions }
	t := Workloads{namesTable: newNamesTable("workload", declared)}
	t.withMaxBehind = addIndex(&t.Table, func(w *Workload, keys *table.Keys) {
		if w.MaxBehind > 0 {
			keys.Add()
		}
	})
	// A record is decoded over the defaults, because it lacks the settings that are newer than it is.
	t.newRecord = func() any { return &Workload{Workload: model.DefaultWorkload("")} }
	return t
}

// WithMaxBehind returns the groups whose workloads limit the lag.
func (t *Workloads) WithMaxBehind() []string { return slices.Collect(t.KeysUnder(t.withMaxBehind)) }

// Of returns a group's declared workload, or the default settings if it has none.
func (t *Workloads) Of(group string) model.Workload {
	if w := t.Get(group); w != nil {
		return w.Workload
	}
	return model.DefaultWorkload(group)
}

// OverridesOf implements model.Workloads.
func (s *State) OverridesOf(group string) model.Overrides {
	if w := s.Workloads.Get(group); w != nil {
		return w.Overrides
	}
	return model.Overrides{}
}

// Declares reports whether a group's workload names a subscription.
func (t *Workloads) Declares(group, sub string) bool {
	return t.HasKey(t.bySubscription, group, sub, group)
}

// PutWorkload writes a group's workload, and queues its subscriptions for placement. If w is nil, it deletes the
// workload.
func (d *Draft) PutWorkload(group string, w *Workload) {
	before := d.OverridesOf(group)
	declared := d.Workloads.Of(group).Subscriptions
	put(d, &d.Workloads.Table, group, w)
	for _, sub := range ranges.Expand(declared) {
		if !d.Workloads.Declares(group, sub) {
			d.EnqueueRemovedName(Name(group, sub))
		}
	}
	after := d.OverridesOf(group)
	if !reflect.DeepEqual(before.Shared, after.Shared) {
		d.enqueueSharedWork(group)
	}
	if !reflect.DeepEqual(before, after) {
		d.changedOverrides = append(d.changedOverrides, group)
	}
	for name := range d.Placements.All(group) { // any setting may have changed
		d.dirtyPlacements.Insert(name)
	}
	if w != nil {
		d.enqueueNames(group, w.Subscriptions)
	}
	d.redeclared = append(d.redeclared, group)
	d.enqueueAlarmedPeers(group)
	d.enqueueOutagesIn(group)
	d.enqueueJobsIn(group)
	d.enqueueStaffing(group)
}

// EnqueueRemovedName queues a subscription that its workload has stopped declaring.
func (d *Draft) EnqueueRemovedName(name string) { d.removedNames.Insert(name) }

// IsRemovedName reports whether a subscription is in that queue.
func (d *Draft) IsRemovedName(name string) bool { return d.removedNames.Contains(name) }

// RemovedNames pops and yields the subscriptions of that queue.
func (d *Draft) RemovedNames() iter.Seq[string] { return popAll(&d.removedNames) }

// ChangedOverrides returns the groups whose workloads have changed a setting of model.Overrides in this entry.
func (d *Draft) ChangedOverrides() []string { return d.changedOverrides }

func (d *Draft) enqueueNames(group string, patterns []string) {
	for _, name := range ranges.Expand(patterns) {
		d.dirtyPlacements.Insert(Name(group, name))
	}
}

// Wanted reports whether a subscription is declared, or offered by a healthy worker.
func (s *State) Wanted(group, sub string) bool {
	return s.Declared(group, sub) || s.AnyOffer(group, sub)
}
