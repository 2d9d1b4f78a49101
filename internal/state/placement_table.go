package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Placements is the table of the subscriptions that should run, keyed by group and subscription.
type Placements struct {
	Table[*Placement]
	streakIndexes

	byOwner, byServing, byReservation, byUnconfirmed, waiting, byCondition, byAlarm table.Index
	byDue, byDueInGroup                                                             table.Index
	conditionCounts, loadCounts                                                     table.Tally
}

// These are the names of the counters that the table keeps.
const (
	inTransition = "in transition"
	owned        = "owned"
	ofKind       = "kind"
	listedNames  = "names"
	listedBytes  = "bytes"
	weighed      = "weighed"
	weight       = "weight"
	ownedWeight  = "owned weight"
	// changingOwner counts the subscriptions of which changesOwner is true.
	changingOwner = "changing owner"
	// keepsFailing counts those of which isDownFromFailures is true.
	keepsFailing = "keeps failing"
	// openRuns counts the running subscriptions. With a version as a further key part, it counts those on that version.
	// Peers has the same counters.
	openRuns = "open runs"
)

func newPlacements() Placements {
	t := Placements{Table: newTable[Placement](extensionPrefix+"placement", timesMove)}
	table.EnableHashLookup(&t.Rows)
	t.byOwner = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Owned() {
			keys.Add(x.Group, x.Owner.ID)
		}
	})
	t.byServing = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Phase == model.PhaseServing && !x.Failing() {
			keys.Add(x.Group, x.Owner.ID, timeKey(x.Since))
		}
	})
	t.byReservation = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if !x.Owned() && x.Next != "" || x.Preparation != nil {
			keys.Add(x.Group, x.Next)
		}
	})
	t.byUnconfirmed = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Owned() && x.Phase != model.PhaseServing {
			keys.Add(x.Group, x.Owner.ID, SortableUint(x.ListRevision))
		}
	})
	t.waiting = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Waiting {
			keys.Add()
		}
	})
	t.byDue = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if !x.Due.IsZero() {
			keys.Add(timeKey(x.Due))
		}
	})
	t.byDueInGroup = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if !x.Due.IsZero() {
			keys.Add(x.Group, timeKey(x.Due))
		}
	})
	t.byCondition = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		keys.Add(string(x.Condition()))
	})
	t.byAlarm = addIndex(&t.Table, (*Placement).alarmKeys)
	t.conditionCounts = addTally(&t.Table, func(x *Placement, keys *table.Keys) {
		for _, group := range []string{x.Group, ""} {
			keys.Count(1, group, "")
			keys.Count(1, group, string(x.Condition()))
			if x.Owned() {
				keys.Count(1, group, owned)
			}
		}
		if x.Owned() && (x.Phase != model.PhaseServing || x.Preparation != nil) {
			keys.Count(1, x.Group, inTransition)
		}
		switch {
		case x.Owned() && x.Condition() == Served:
			keys.Count(1, x.Group, openRuns)
			keys.Count(1, x.Group, openRuns, x.Run.Version)
		case x.changesOwner():
			keys.Count(1, x.Group, changingOwner)
			keys.Count(1, "", changingOwner)
		case x.isDownFromFailures():
			keys.Count(1, x.Group, keepsFailing)
			keys.Count(1, "", keepsFailing)
		}
		keys.Count(x.Weight(), x.Group, weight)
		if x.Owned() {
			keys.Count(x.Weight(), x.Group, ownedWeight)
		}
		if x.StoredWeight != 0 {
			keys.Count(1, x.Group, weighed)
		}
	})
	t.loadCounts = addTally(&t.Table, func(x *Placement, keys *table.Keys) {
		if id := x.CountsAgainst(); id != "" {
			keys.Count(1, x.Group, id)
			keys.Count(x.Weight(), x.Group, id, weight)
			keys.Count(1, x.Group, id, ofKind, x.Kind())
		}
		for _, id := range []string{x.Owner.ID, x.Preparer()} {
			if id != "" {
				keys.Count(1, x.Group, id, listedNames)
				keys.Count(len(x.Subscription), x.Group, id, listedBytes)
			}
		}
	})
	t.addStreakIndexes()
	afterWrite(&t.Table, func(s *State, name string, old, x *Placement) {
		s.indexPlacement(name, old, x)
		s.indexAlarmOfPlacement(name)
	})
	return t
}

// CountIn counts a group's subscriptions with the given Condition. An empty group selects all groups, and an empty
// Condition matches any.
func (t *Placements) CountIn(group string, c Condition) int {
	return t.Counter(t.conditionCounts, group, string(c))
}

// Owned counts a group's subscriptions that have an owner. An empty group selects all groups.
func (t *Placements) Owned(group string) int { return t.Counter(t.conditionCounts, group, owned) }

// InTransition counts a group's subscriptions that are starting, stopping or being prepared.
func (t *Placements) InTransition(group string) int {
	return t.Counter(t.conditionCounts, group, inTransition)
}

// HasWeights reports whether any of a group's subscriptions has a measured weight.
func (t *Placements) HasWeights(group string) bool {
	return t.Counter(t.conditionCounts, group, weighed) > 0
}

// Weight adds up the weights of a group's subscriptions.
func (t *Placements) Weight(group string) int { return t.Counter(t.conditionCounts, group, weight) }

// OwnedWeight returns the total weight of a group's subscriptions that have an owner.
func (t *Placements) OwnedWeight(group string) int {
	return t.Counter(t.conditionCounts, group, ownedWeight)
}

// Count counts the subscriptions that a worker serves, is starting, or will get in a handover.
func (t *Placements) Count(group, id string) int { return t.Counter(t.loadCounts, group, id) }

// CountOfKind is like Count, but counts only the subscriptions of one Kind, such as "orders-#".
func (t *Placements) CountOfKind(group, id, kind string) int {
	return t.Counter(t.loadCounts, group, id, ofKind, kind)
}

// Load returns the total weight of the subscriptions that a worker serves, is starting, or will get in a handover.
func (t *Placements) Load(group, id string) int { return t.Counter(t.loadCounts, group, id, weight) }

// ServedBy yields the subscriptions that a worker serves, except the failing ones. The longest run is first.
func (t *Placements) ServedBy(group, id string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for key := range t.KeysUnder(t.byServing, group, id) {
			if _, x := t.ReadSortKey(key); !yield(x) {
				return
			}
		}
	}
}

// ServingSince returns when the worker's longest-running subscription that is not failing began to serve.
func (t *Placements) ServingSince(group, id string) (since time.Time, found bool) {
	key, found := t.FirstUnder(t.byServing, group, id, "")
	if found {
		since = timeOfKey(key)
	}
	return since, found
}

// ListSize returns the number and the total length of the names that a worker must list in a heartbeat. It includes the
// subscriptions that the worker is stopping or preparing.
func (t *Placements) ListSize(group, id string) (names, bytes int) {
	return t.Counter(t.loadCounts, group, id, listedNames), t.Counter(t.loadCounts, group, id, listedBytes)
}

// OwnedBy returns the placements of a worker, including those that an earlier process with its instance id still owns.
func (t *Placements) OwnedBy(group, id string) (all []*Placement) {
	for name := range t.KeysUnder(t.byOwner, group, id) {
		all = append(all, t.Get(name))
	}
	return all
}

// PreparedBy returns the placements that a process is to prepare.
func (t *Placements) PreparedBy(group string, by Process) (all []*Placement) {
	for name := range t.KeysUnder(t.byReservation, group, by.ID) {
		if x := t.Get(name); x.Preparation != nil && x.Preparation.By == by {
			all = append(all, x)
		}
	}
	return all
}

// ConfirmsChange reports whether a heartbeat acknowledges a pending order to start or stop a subscription. It looks for
// orders whose revision is in the range (from, to].
func (t *Placements) ConfirmsChange(group, id string, from, to uint64) bool {
	key, found := t.Span(t.byUnconfirmed, group, id).First(SortableUint(from + 1))
	return found && key < SortableUint(to+1)
}

// Waiting yields a group's placements that wait for a worker, sorted by name. The caller may change them meanwhile.
func (t *Placements) Waiting(group string) iter.Seq[*Placement] {
	after := func(previous string) *Placement {
		name, _ := t.Span(t.waiting).InGroup(group).First(previous + sep)
		return t.Get(name)
	}
	return func(yield func(*Placement) bool) {
		for x := after(""); x != nil; x = after(x.Name()) {
			if !yield(x) {
				return
			}
		}
	}
}

// Select lists a group's placements in the given conditions, sorted by name. An empty group selects all groups. If no
// condition is given, any matches.
func (t *Placements) Select(group string, conditions ...Condition) List[*Placement] {
	if len(conditions) == 0 {
		conditions = []Condition{Unserved, Missing, Paused, Served}
	}
	var lists []List[*Placement]
	for c := range Set(conditions) {
		lists = append(lists, listOf(t.Span(t.byCondition, string(c)).InGroup(group), t.ReadName))
	}
	return Union(lists...)
}
