package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// FleetChange records that a worker joined, left, began to drain, or was cordoned or uncordoned. Before and After are
// its records, and either may be nil. If both are, a new leader only checks the group.
type FleetChange struct {
	Group         string
	Before, After *Peer
	// FirstOfVersion is true if the worker is now the only one of its version that can get work.
	FirstOfVersion bool
}

// Joined reports whether a process has begun to send heartbeats, or is back.
func (c FleetChange) Joined() bool {
	old, p := c.Before, c.After
	return p.Placed() && !p.Gone() && (!old.Placed() || old.Gone() || old.Incarnation != p.Incarnation)
}

// BecameAvailable reports whether the worker can get work as of this change. A worker that returns after a crash does
// not count.
func (c FleetChange) BecameAvailable() bool {
	old, p := c.Before, c.After
	if !p.IsAvailable() {
		return false
	}
	return old == nil || old.Placement == nil || old.Drain != nil || old.Cordoned() || old.Version() != p.Version()
}

// Lost reports whether a worker has crashed or was cut off.
func (c FleetChange) Lost() bool {
	return c.Before.IsAvailable() && c.After != nil && c.After.Status == model.StatusStale
}

// Drained reports whether the worker has begun an orderly handover, because it is draining or was cordoned.
func (c FleetChange) Drained() bool {
	return c.Before.IsAvailable() && c.After != nil && (c.After.Drain != nil || c.After.Cordoned())
}

// PopFleetChange removes and returns the oldest queued change. found is false if there is none.
func (d *Draft) PopFleetChange() (c FleetChange, found bool) {
	if len(d.fleetChanges) == 0 {
		return c, false
	}
	c = d.fleetChanges[0]
	d.fleetChanges = d.fleetChanges[1:]
	return c, true
}

// DirtyBalance pops and yields the groups whose loads may be uneven. Every change of a placement queues its group
// again.
func (d *Draft) DirtyBalance() iter.Seq[string] {
	for key, found := d.groupChecks.Min(); found && !d.Now.Before(timeOfKey(key)); key, found = d.groupChecks.Min() {
		d.groupChecks.Delete(key)
		delete(d.nextCheck, LastPart(key))
		d.EnqueueGroup(LastPart(key))
	}
	return popAll(&d.dirtyBalance)
}

// EnqueueGroup queues a group for DirtyBalance.
func (d *Draft) EnqueueGroup(group string) { d.dirtyBalance.Insert(group) }

// EnqueueGroupAt queues a group at a later time, unless that is zero. Only the earliest time is kept, so the rules must
// ask again at each check. A new leader checks every group.
func (d *Draft) EnqueueGroupAt(group string, at time.Time) {
	key := Name(timeKey(at), group)
	known, found := d.nextCheck[group]
	if at.IsZero() || found && known <= key {
		return
	}
	d.groupChecks.Delete(known)
	d.groupChecks.Insert(key)
	if d.nextCheck == nil {
		d.nextCheck = map[string]string{}
	}
	d.nextCheck[group] = key
}

// QueueRecovery tells the rules that a subscription works again. onset is when it began to fail.
func (d *Draft) QueueRecovery(group string, onset time.Time) {
	d.recoveries.Insert(Name(group, timeKey(onset)))
}

// Recoveries pops and yields the group and the onset of each queued recovery.
func (d *Draft) Recoveries() iter.Seq2[string, time.Time] {
	return func(yield func(string, time.Time) bool) {
		for key := range popAll(&d.recoveries) {
			if group, onset := SplitName(key); !yield(group, timeOfKey(onset)) {
				return
			}
		}
	}
}

// EndTrial queues a group, so that the rules stop suspecting its waiting subscriptions of having crashed a worker.
func (d *Draft) EndTrial(group string) { d.endedTrials.Insert(group) }

// EndedTrials pops and yields the groups that EndTrial has queued.
func (d *Draft) EndedTrials() iter.Seq[string] { return popAll(&d.endedTrials) }

// NextCheck returns when the rules must next evaluate a group, or zero.
func (d *Draft) NextCheck(group string) time.Time {
	if key, found := d.nextCheck[group]; found {
		return timeOfKey(key)
	}
	return time.Time{}
}
