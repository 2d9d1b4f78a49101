package state

import (
	"cmp"
	"math"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// This file generates the index keys and the counter values for the table of peers.

// The index byServed uses these markers to tell a subscription's current peers from its former ones.
const (
	serving = ""
	served  = "-"
)

func (p *Peer) servedKeys(keys *table.Keys) {
	p.forEachSubscription(func(sub, as string) { keys.Add(sub, as) })
}

// forEachSubscription calls list for each of the peer's subscriptions. The second argument marks the peer as a current
// or a former owner.
func (p *Peer) forEachSubscription(list func(sub, as string)) {
	as := serving
	if p.Status != model.StatusHealthy {
		if p.IsJobRun() && !p.HasOrphans() {
			return
		}
		as = served
	}
	for _, sub := range p.Serves {
		list(sub, as)
	}
	for o := range p.Episode.Open() {
		if o.Dropped {
			list(o.Subscription, served)
		}
	}
}

func (p *Peer) orphanKeys(keys *table.Keys) {
	if p.Episode == nil {
		return
	}
	for i := range p.Episode.Orphans {
		o := &p.Episode.Orphans[i]
		keys.Add(o.Subscription, p.Group, o.rank())
	}
}

// leavingKeys generates an index key for each subscription that a draining or terminated peer may still run.
func (p *Peer) leavingKeys(keys *table.Keys) {
	if p.Status == model.StatusStale || p.WorkFinished || p.Drain == nil {
		return
	}
	end := p.Drain.Deadline
	if p.Status == model.StatusTerminated {
		end = p.Since
	}
	latestFirst := SortableUint(math.MaxUint64 - unixNano(end))
	for _, sub := range p.mayRun() {
		keys.Add(p.Group, sub, string(p.Status), latestFirst)
	}
}

// runKeys generates an index key for each subscription that a peer is starting or stopping, or still runs while it
// drains.
func (p *Peer) runKeys(keys *table.Keys) {
	if p.Placed() && p.Gone() {
		for _, sub := range p.Reported {
			keys.Add(p.Group, sub)
		}
	}
	if p.Placed() || !p.Gone() {
		for _, sub := range p.Pending {
			keys.Add(p.Group, sub)
		}
	}
}

func (p *Peer) dropKeys(keys *table.Keys) {
	for _, drop := range p.Drops {
		keys.Add(p.Group, drop.Subscription)
	}
}

func (p *Peer) deadlineKeys(keys *table.Keys) {
	if p.Status == model.StatusDraining {
		keys.Add(timeKey(p.Drain.Deadline))
	}
}

// removable reports whether the peer has stopped, and has left nothing open.
func (p *Peer) removable() bool {
	stopped := p.Status == model.StatusStale || p.WorkFinished
	return (p.Episode == nil && p.Gone() || stopped && p.Episode.allResolved()) && p.nextDrop().IsZero()
}

func (p *Peer) removableKeys(keys *table.Keys) {
	if !p.removable() {
		return
	}
	age := timeKey(p.Since)
	keys.Add("", age)
	keys.Add(p.Group, age)
}

func (p *Peer) transientEndKeys(keys *table.Keys) {
	if (p.Transient || p.JobEnd() != nil) && p.WorkFinished && len(p.Drops) == 0 && !p.HasOrphans() {
		keys.Add(timeKey(p.Since))
	}
}

func (p *Peer) delayEndKeys(keys *table.Keys) {
	for o := range p.Episode.Open() {
		if o.State == model.OrphanDelayed {
			keys.Add(timeKey(p.Episode.DelayedUntil))
			return
		}
	}
}

func (p *Peer) flappingEndKeys(keys *table.Keys) {
	if p.Flapping {
		keys.Add(timeKey(p.RecoveryTimes[len(p.RecoveryTimes)-1].Add(model.FlappingWindow)))
	}
}

func (p *Peer) dropDueKeys(keys *table.Keys) {
	if at := p.nextDrop(); !at.IsZero() {
		keys.Add(timeKey(at))
	}
}

func (p *Peer) episodeKeys(keys *table.Keys) {
	if p.Episode != nil {
		keys.Add(p.ID)
	}
}

func (p *Peer) countStatus(keys *table.Keys) {
	if !p.IsJobRun() || p.MayHaveRuns() { // a run that has ended is no worker that has stopped
		keys.Count(1, p.Group, string(p.Status))
		keys.Count(1, "", string(p.Status))
	}
	keys.Count(1, "", "")
	keys.Count(1, p.Group, "")
}

func (p *Peer) countSubscriptions(keys *table.Keys) {
	p.forEachSubscription(func(sub, _ string) { keys.Count(1, p.Group, sub) })
}

func (p *Peer) countConditions(keys *table.Keys) {
	open := 0
	for range p.Episode.Open() {
		open++
	}
	if p.hasDismissed() {
		keys.Count(1, p.Group, dismissed)
	}
	if p.IsStaff() {
		keys.Count(1, p.Group, staff)
	}
	if p.OverBus && p.Status == model.StatusHealthy {
		keys.Count(1, p.Group, overBus)
	}
	if n := len(p.served()); n > 0 && p.IsWatched() {
		keys.Count(n, p.Group, openRuns)
		keys.Count(n, p.Group, openRuns, p.Version())
	}
	for _, group := range []string{p.Group, ""} {
		if p.Placement == nil {
			keys.Count(1, group, choosing)
		}
		if p.Overdue {
			keys.Count(1, group, overdue)
		}
		if p.EndUncertain() {
			keys.Count(1, group, endUncertain)
		}
		if p.Flapping {
			keys.Count(1, group, flapping)
		}
		if p.Stuck != nil {
			keys.Count(1, group, stuck)
		}
		if open > 0 {
			keys.Count(open, group, orphaned)
		}
	}
}

// The names of the counters in Peers.conditionCounts.
const (
	overdue      = "overdue"
	endUncertain = "end uncertain"
	flapping     = "flapping"
	stuck        = "stuck"
	orphaned     = "orphaned"
	dismissed    = "dismissed"
	choosing     = "choosing"
	overBus      = "over bus"
	staff        = "staff"
)

// The names of the counters in Peers.workerCounts.
const (
	living   = "living"
	healthy  = "healthy"
	places   = "places"
	sized    = "capacity"
	offering = "offer"
	cordoned = "cordoned"
	versions = "version"
)

func (p *Peer) countWorkers(keys *table.Keys) {
	if !p.Placed() {
		return
	}
	keys.Count(1, p.Group, living)
	keys.Count(1, p.Group, versions, p.Version(), "")
	if p.Gone() {
		return
	}
	keys.Count(1, p.Group, healthy)
	keys.Count(1, p.Group, offering, p.Placement.OfferID)
	if p.Cordoned() {
		keys.Count(1, p.Group, cordoned)
	} else {
		keys.Count(p.Placement.Capacity, p.Group, places)
		keys.Count(1, p.Group, sized, descending(uint64(max(p.Placement.Capacity, 0))))
	}
}

// indexPeer updates the indexes of orphans, worker loads and groups after a peer's record has changed.
func (s *State) indexPeer(name string, old, p *Peer) {
	s.indexEpisode(name, old.episodeRef(), p.episodeRef())
	s.indexUnattended(old, p)
	s.indexRowsOfPeer(old, p)
	s.indexWorker(name, old, p)
	if old == nil || p == nil {
		s.indexGroup(cmp.Or(p, old).Group)
	}
}
