package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// outageQueues has the subscriptions whose outages the rules must review. The times of the reviews are not stored, so
// that a loss which ends before its alarm costs no write. A new leader works them out again.
type outageQueues struct {
	dirtyOutages tree.Set
	// reviews has a key for each scheduled review, sorted by its time and then by worker. reviewOf finds that key.
	reviews  tree.Set
	reviewOf map[string]string
}

// EnqueueOutage queues a subscription that may have stopped or started.
func (d *Draft) EnqueueOutage(name string) { d.dirtyOutages.Insert(name) }

func (d *Draft) enqueueOutagesOf(group string, subs []string) {
	for _, sub := range subs {
		d.EnqueueOutage(Name(group, sub))
	}
}

// enqueueOutagesOfPeer queues those subscriptions of a changed peer that have an outage or an orphan.
func (d *Draft) enqueueOutagesOfPeer(old, p *Peer, changed, orphaned []string) {
	group := cmp.Or(p, old).Group
	d.enqueueOutagesOf(group, orphaned)
	if d.OpenAlarms.Count(AlarmKey{Group: group}, model.EventSubscriptionStuck) > 0 { // only stuck workers may be left
		d.enqueueOutagesOf(group, changed)
	}
	if d.Outages.Len() > 0 {
		for _, sub := range append(slices.Clip(changed), AnyWork) {
			if d.Outages.Of(group, sub) != nil {
				d.EnqueueOutage(Name(group, sub))
			}
		}
	}
	isHealthy := func(p *Peer) bool { return p != nil && p.Status == model.StatusHealthy }
	if isHealthy(p) && !isHealthy(old) && d.Peers.CountWithStatus(group, model.StatusHealthy) == 1 {
		d.enqueueOrphanedWork(group) // some of it has waited for any worker, to be dismissed or retired
	}
}

// enqueueOutagesIn queues everything in a group that is down, or has been.
func (d *Draft) enqueueOutagesIn(group string) {
	for name := range d.Outages.All(group) {
		d.EnqueueOutage(name)
	}
	d.enqueueOrphanedWork(group)
}

// enqueueOrphanedWork queues the subscriptions with an unresolved orphan in a group, or in all groups for "".
func (d *Draft) enqueueOrphanedWork(group string) {
	for _, o := range d.Orphans(group, func(o OrphanRef) bool { return o.State != model.OrphanResolved }).From("") {
		name := Name(o.Group, o.Subscription)
		d.EnqueueOutage(name)
		if d.Placements.Get(name) != nil && !d.Wanted(o.Group, o.Subscription) {
			d.EnqueuePlacement(name)
		}
	}
}

// ReviewOutageAt replaces the time of a subscription's next review. The zero time cancels it. Reviews with the same
// time and worker follow each other, so that they can share an event.
func (d *Draft) ReviewOutageAt(name, worker string, at time.Time) {
	if key, found := d.reviewOf[name]; found {
		d.reviews.Delete(key)
		delete(d.reviewOf, name)
	}
	if at.IsZero() {
		return
	}
	if d.reviewOf == nil {
		d.reviewOf = map[string]string{}
	}
	d.reviewOf[name] = Name(timeKey(at), worker, name)
	d.reviews.Insert(d.reviewOf[name])
}

// OutagesToReview pops and yields the subscriptions that have changed, and then those whose time has come.
func (d *Draft) OutagesToReview() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := range popAll(&d.dirtyOutages) {
			if !yield(name) {
				return
			}
		}
		for range d.reviews.Len() {
			key, found := d.reviews.Min()
			at, rest := SplitName(key)
			if !found || at > timeKey(d.Now) {
				return
			}
			_, name := SplitName(rest)
			d.ReviewOutageAt(name, "", time.Time{})
			if !yield(name) {
				return
			}
		}
	}
}

// IsPlacementQueued reports whether a subscription's placement may be out of date.
func (d *Draft) IsPlacementQueued(name string) bool { return d.dirtyPlacements.Contains(name) }
