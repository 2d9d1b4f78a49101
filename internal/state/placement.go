package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Process is one life of a worker. Another process under the same id is another owner.
type Process struct {
	ID          string `json:"id"`
	Incarnation string `json:"incarnation"`
}

// Placement is one subscription that should run: who owns it, and since when it is not served.
type Placement struct {
	Group        string      `json:"group"`
	Subscription string      `json:"subscription"`
	Phase        model.Phase `json:"phase"`
	Since        time.Time   `json:"since"`
	// Owner has it, or has yet to stop it. While it is free, Last is the id of the newest owner.
	Owner Process `json:"owner,omitzero"`
	Last  string  `json:"last,omitempty"`
	Token uint64  `json:"token,omitempty"`
	// Listed is the entry that added it to the owner's list, or removed it.
	Listed uint64 `json:"listed,omitempty"`
	// Next is the worker that gets it after the stop. It counts towards that worker's load already.
	Next string `json:"next,omitempty"`
	// StoppedBy is when an owner that was cut off has surely stopped by itself.
	StoppedBy time.Time `json:"stopped_by,omitzero"`
	// Abandoned are processes that did not stop, and that an operator no longer waits for. The newest is last.
	Abandoned []Process `json:"abandoned,omitempty"`

	// NotBefore is when a free one may be placed. With Returns, Last may have it earlier.
	NotBefore time.Time `json:"not_before,omitzero"`
	Returns   bool      `json:"returns,omitempty"`
	// Waiting: it needs a worker with room.
	Waiting bool   `json:"waiting,omitempty"`
	Pause   *Pause `json:"pause,omitempty"`
	// Failures counts refusals and starts that took too long, in a row. Failure is the reason of the newest.
	Failures int    `json:"failures,omitempty"`
	FailedOn string `json:"failed_on,omitempty"`
	Failure  string `json:"failure,omitempty"`
	// Losses are the owners that crashed lately. Rests counts how often they made it rest in a row.
	Losses  []OwnerLoss `json:"losses,omitempty"`
	Rests   int         `json:"rests,omitempty"`
	Resting bool        `json:"resting,omitempty"`
	// Crashed: the newest owner ended without a drain. Retired: the record stays only until its orphans are resolved.
	Crashed bool `json:"crashed,omitempty"`
	Retired bool `json:"retired,omitempty"`

	// DownSince is zero while it is served. Unserved: subscription.unserved was emitted.
	DownSince time.Time `json:"down_since,omitzero"`
	Unserved  bool      `json:"unserved,omitempty"`
	// Due is its next deadline.
	Due time.Time `json:"due,omitzero"`
}

// Pause is an operator's order that no worker serves a subscription. A zero Until is no end.
type Pause struct {
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero"`
}

// OwnerLoss is an owner that turned stale, or was replaced without a drain.
type OwnerLoss struct {
	Process
	At      time.Time `json:"at"`
	Version string    `json:"version,omitempty"`
}

// SuspectAfter is how many owners a subscription must have lost to be placed apart from others that did.
const SuspectAfter = 2

// Name is the record's.
func (x *Placement) Name() string { return Name(x.Group, x.Subscription) }

// Owned reports whether a worker has it, or has yet to stop it.
func (x *Placement) Owned() bool { return x != nil && x.Phase != model.PhaseFree }

// Avoids reports whether it failed on a worker lately, or still hangs there.
func (x *Placement) Avoids(p *Peer) bool {
	return x.FailedOn == p.ID || slices.Contains(x.Abandoned, p.Process()) && p.Runs(x.Subscription)
}

// Condition says whether a subscription runs.
type Condition string

// The conditions, the most urgent first. Unserved is Missing after the alarm.
const (
	Unserved Condition = "unserved"
	Missing  Condition = "missing"
	Paused   Condition = "paused"
	Served   Condition = "served"
)

// Condition follows from the record.
func (x *Placement) Condition() Condition {
	switch {
	case x.Unserved:
		return Unserved
	case x.Pause != nil:
		return Paused
	case !x.DownSince.IsZero():
		return Missing
	}
	return Served
}

// loaded is the worker whose load it counts towards; "" for none.
func (x *Placement) loaded() string {
	switch {
	case x == nil:
		return ""
	case x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing:
		return x.Owner.ID
	}
	return x.Next
}

// Placements are keyed by group and subscription.
type Placements struct{ Table[Placement] }

const (
	byOwner = iota
	byUnconfirmed
	byWaiting
	placementsByDue
	byCondition

	countPlacements, countLoads = 0, 1

	moving, suspects, heldNames, heldBytes = "moving", "suspects", "names", "bytes"
)

func newPlacements() Placements {
	t := newTable[Placement](extension + "placement")
	t.by(func(x *Placement, list func(key ...string)) { // byOwner
		if x.Owned() {
			list(x.Group, x.Owner.ID)
		}
	})
	t.by(func(x *Placement, list func(key ...string)) { // byUnconfirmed
		if x.Owned() && x.Phase != model.PhaseServing {
			list(x.Group, x.Owner.ID, EventName(x.Listed))
		}
	})
	t.by(func(x *Placement, list func(key ...string)) { // byWaiting
		if x.Waiting {
			list()
		}
	})
	t.by(func(x *Placement, list func(key ...string)) { // placementsByDue
		if !x.Due.IsZero() {
			list(dueKey(x.Due))
		}
	})
	t.by(func(x *Placement, list func(key ...string)) { list(string(x.Condition())) }) // byCondition
	t.counting(func(x *Placement, count func(n int, of ...string)) {                   // countPlacements
		for _, group := range []string{x.Group, ""} {
			count(1, group, "")
			count(1, group, string(x.Condition()))
		}
		if x.Owned() && x.Phase != model.PhaseServing {
			count(1, x.Group, moving)
		}
	})
	t.counting(func(x *Placement, count func(n int, of ...string)) { // countLoads
		if id := x.loaded(); id != "" {
			if count(1, x.Group, id); len(x.Losses) >= SuspectAfter {
				count(1, x.Group, id, suspects)
			}
		}
		if x.Owned() {
			count(1, x.Group, x.Owner.ID, heldNames)
			count(len(x.Subscription), x.Group, x.Owner.ID, heldBytes)
		}
	})
	t.joined = (*State).indexPlacement
	return Placements{t}
}

// In counts those of a group ("" for all) in a condition ("" for any).
func (t *Placements) In(group string, c Condition) int {
	return t.counted(countPlacements, group, string(c))
}

// Moving counts those of a group that are starting or stopping.
func (t *Placements) Moving(group string) int { return t.counted(countPlacements, group, moving) }

// Load counts what a worker serves, starts or will get.
func (t *Placements) Load(group, id string) int { return t.counted(countLoads, group, id) }

// Suspects counts those of them that lost several owners.
func (t *Placements) Suspects(group, id string) int {
	return t.counted(countLoads, group, id, suspects)
}

// Held is the size of what a worker may have to report, including what it is stopping.
func (t *Placements) Held(group, id string) (names, bytes int) {
	return t.counted(countLoads, group, id, heldNames), t.counted(countLoads, group, id, heldBytes)
}

// OwnedBy lists the records of the processes under an id.
func (t *Placements) OwnedBy(group, id string) (owned []*Placement) {
	for name := range t.listed(byOwner, group, id) {
		owned = append(owned, t.Get(name))
	}
	return owned
}

// Confirms reports whether a worker that moves from one revision to another learns of a pending start or stop.
func (t *Placements) Confirms(group, id string, from, to uint64) bool {
	key, found := t.span(byUnconfirmed, group, id).first(EventName(from + 1))
	return found && key < EventName(to+1)
}

// NextWaiting is the first of a group after a name that needs a worker; nil for none.
func (t *Placements) NextWaiting(group, after string) *Placement {
	name, _ := t.span(byWaiting).inGroup(group).first(after + sep)
	return t.Get(name)
}

// Select lists those of a group ("" for all) in some conditions (none for all), by name.
func (t *Placements) Select(group string, conditions ...Condition) List[*Placement] {
	if len(conditions) == 0 {
		conditions = []Condition{Unserved, Missing, Paused, Served}
	}
	var lists []List[*Placement]
	for c := range Set(conditions) {
		lists = append(lists, listOf(t.span(byCondition, string(c)).inGroup(group), t.byName))
	}
	return Union(lists...)
}

// PutPlacement writes a record; nil removes it.
func (d *Draft) PutPlacement(name string, x *Placement) {
	old := d.Placements.Get(name)
	put(d, &d.Placements.Table, name, x)
	group := cmp.Or(x, old).Group
	d.dirtyPlacements.Insert(name)
	d.dirtyBalance.Insert(group)
	if d.Claims.Get(name).Active() {
		d.dirtyClaims.Insert(name)
	}
	for _, version := range []*Placement{old, x} {
		if version.Owned() {
			d.addressed = append(d.addressed, Name(group, version.Owner.ID))
		}
	}
	if id := old.loaded(); id != "" && id != x.loaded() {
		d.dirtySeats.Insert(Name(group, id))
	}
	if old.Owned() && !x.Owned() {
		d.dirtySeats.Insert(Name(group, old.Owner.ID))
	}
	if x.Owned() && (old == nil || old.Token != x.Token) {
		d.granted = append(d.granted, x)
	}
}

// MarkPlacement has the rules look at a subscription.
func (d *Draft) MarkPlacement(name string) { d.dirtyPlacements.Insert(name) }

// DirtyPlacements pops the names of the subscriptions that changed, and then yields those that are due. The caller must
// bound how many it takes.
func (d *Draft) DirtyPlacements() iter.Seq[string] {
	return func(yield func(string) bool) {
		popAll := func() bool {
			for name, some := d.popPlacement(); some; name, some = d.popPlacement() {
				if !yield(name) {
					return false
				}
			}
			return true
		}
		if !popAll() {
			return
		}
		for x := range due(&d.Placements.Table, placementsByDue, d.Now) {
			if !yield(x.Name()) || !popAll() {
				return
			}
		}
	}
}

// popPlacement lets the groups take turns, so that ten thousand new names in one do not hold up a takeover in another.
func (d *Draft) popPlacement() (name string, found bool) {
	const turn = 50
	all := span{keys: &d.dirtyPlacements}
	if name, found = all.inGroup(d.turnOf).first(""); !found || d.turnLeft == 0 {
		if name, found = all.first(d.turnOf + "\x01"); !found {
			name, found = all.first("")
		}
		d.turnOf, d.turnLeft = Parts(name)[0], turn
	}
	d.turnLeft--
	d.dirtyPlacements.Delete(name)
	return name, found
}

// MarkOrphans has the rules look at the drops and the unresolved orphan of a subscription. It reports whether there
// are any.
func (d *Draft) MarkOrphans(group, sub string) (found bool) {
	for name := range d.Peers.listed(byDrop, group, sub) {
		d.dirtyOrphans.Insert(Name(name, sub))
		found = true
	}
	if p := d.Peers.OrphanOwner(group, sub); p != nil && p.Episode.Find(sub).State != model.OrphanResolved {
		d.dirtyOrphans.Insert(Name(group, p.ID, sub))
		found = true
	}
	return found
}

// PlacementsPending reports whether subscriptions are left to look at.
func (d *Draft) PlacementsPending() bool { return d.dirtyPlacements.Len() > 0 }
