package state

import (
	"cmp"
	"math"
	"reflect"

	"github.com/coordsvc/coordsvc/internal/model"
)

// This file generates the index keys and the counter values for the table of peers.

// The index byServed uses these markers to tell a subscription's current peers from its former ones.
const (
	serving = ""
	served  = "-"
)

func (p *Peer) servedKeys(list func(key ...string)) {
	p.eachListed(func(sub, as string) { list(sub, as) })
}

// eachListed calls list for each of the peer's subscriptions. The second argument marks the peer as a current or a
// former owner.
func (p *Peer) eachListed(list func(sub, as string)) {
	as := serving
	if p.Status != model.StatusHealthy {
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

func (p *Peer) orphanKeys(list func(key ...string)) {
	if p.Episode == nil {
		return
	}
	for i := range p.Episode.Orphans {
		o := &p.Episode.Orphans[i]
		list(o.Subscription, p.Group, o.rank())
	}
}

// leavingKeys generates an index key for each subscription that a draining or terminated peer may still run.
func (p *Peer) leavingKeys(list func(key ...string)) {
	if p.Status == model.StatusStale || p.WorkFinished || p.Drain == nil {
		return
	}
	end := p.Drain.Deadline
	if p.Status == model.StatusTerminated {
		end = p.Since
	}
	latestFirst := EventName(math.MaxUint64 - unixNano(end))
	for _, sub := range p.mayRun() {
		list(p.Group, sub, string(p.Status), latestFirst)
	}
}

// runKeys generates an index key for each subscription that a peer is starting or stopping, or still runs while it
// drains.
func (p *Peer) runKeys(list func(key ...string)) {
	if p.Placed() && p.Gone() {
		for _, sub := range p.Reported {
			list(p.Group, sub)
		}
	}
	if p.Placed() || !p.Gone() {
		for _, sub := range p.Pending {
			list(p.Group, sub)
		}
	}
}

func (p *Peer) dropKeys(list func(key ...string)) {
	for _, drop := range p.Drops {
		list(p.Group, drop.Subscription)
	}
}

func (p *Peer) deadlineKeys(list func(key ...string)) {
	if p.Status == model.StatusDraining {
		list(timeKey(p.Drain.Deadline))
	}
}

// removableKeys generates index keys only for a peer whose record may be deleted: it has stopped, and has no unresolved
// orphan.
func (p *Peer) removableKeys(list func(key ...string)) {
	if !p.nextDrop().IsZero() {
		return
	}
	stopped := p.Status == model.StatusStale || p.WorkFinished
	if (p.Episode == nil && p.Gone()) || (p.Episode.allResolved() && stopped) {
		list("", timeKey(p.Since))
		list(p.Group, timeKey(p.Since))
	}
}

func (p *Peer) transientEndKeys(list func(key ...string)) {
	if p.Transient && p.WorkFinished && len(p.Drops) == 0 && !p.HasOrphans() {
		list(timeKey(p.Since))
	}
}

func (p *Peer) delayEndKeys(list func(key ...string)) {
	for o := range p.Episode.Open() {
		if o.State == model.OrphanDelayed {
			list(timeKey(p.Episode.DelayedUntil))
			return
		}
	}
}

func (p *Peer) flappingEndKeys(list func(key ...string)) {
	if p.Flapping {
		list(timeKey(p.RecoveryTimes[len(p.RecoveryTimes)-1].Add(model.FlappingWindow)))
	}
}

func (p *Peer) dropDueKeys(list func(key ...string)) {
	if at := p.nextDrop(); !at.IsZero() {
		list(timeKey(at))
	}
}

func (p *Peer) episodeKeys(list func(key ...string)) {
	if p.Episode != nil {
		list(p.ID)
	}
}

func (p *Peer) countStatus(count func(n int, of ...string)) {
	count(1, p.Group, string(p.Status))
	count(1, "", string(p.Status))
	count(1, "", "")
	count(1, p.Group, "")
}

func (p *Peer) countSubscriptions(count func(n int, of ...string)) {
	p.eachListed(func(sub, _ string) { count(1, p.Group, sub) })
}

func (p *Peer) countConditions(count func(n int, of ...string)) {
	open := 0
	for range p.Episode.Open() {
		open++
	}
	if p.hasDismissed() {
		count(1, p.Group, dismissed)
	}
	for _, group := range []string{p.Group, ""} {
		if p.Overdue {
			count(1, group, overdue)
		}
		if p.EndUncertain() {
			count(1, group, endUncertain)
		}
		if p.Flapping {
			count(1, group, flapping)
		}
		if p.Stuck != nil {
			count(1, group, stuck)
		}
		if open > 0 {
			count(open, group, orphaned)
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
)

// The names of the counters in Peers.workerCounts.
const (
	living   = "living"
	healthy  = "healthy"
	places   = "places"
	offering = "offer"
	cordoned = "cordoned"
	versions = "version"
)

func (p *Peer) countWorkers(count func(n int, of ...string)) {
	if !p.Placed() {
		return
	}
	count(1, p.Group, living)
	count(1, p.Group, versions, p.Version(), "")
	if p.Gone() {
		return
	}
	count(1, p.Group, healthy)
	count(1, p.Group, offering, p.Worker.OfferID)
	if p.Cordoned() {
		count(1, p.Group, cordoned)
	} else {
		count(p.Worker.Capacity, p.Group, places)
	}
}

// indexPeer updates the indexes of orphans, worker loads and groups after a peer's record has changed.
func (s *State) indexPeer(name string, old, p *Peer) {
	s.indexEpisode(name, old.origin(), p.origin())
	s.indexUnattended(old, p)
	s.indexWorker(name, old, p)
	if old == nil || p == nil {
		s.indexGroup(cmp.Or(p, old).Group)
	}
}

// narrowToResolved speeds up index updates when only a few of a peer's orphans have changed. It strips the unchanged
// orphans from copies of the old and the new record. If other fields have changed too, it strips nothing.
func narrowToResolved(old, p *Peer) (before, after *Peer) {
	if old == nil || p == nil || old.Episode == nil || p.Episode == nil ||
		len(old.Episode.Orphans) != len(p.Episode.Orphans) {
		return old, p
	}
	bare := func(of Peer) *Peer {
		of.Episode = new(*of.Episode)
		of.Episode.Orphans = nil
		return &of
	}
	before = bare(*old)
	after = bare(*p)
	if !reflect.DeepEqual(before, after) {
		return old, p
	}
	for i, was := range old.Episode.Orphans {
		switch is := p.Episode.Orphans[i]; {
		case was == is:
		case was.ID != is.ID || was.Dropped || is.Dropped:
			return old, p
		default:
			before.Episode.Orphans = append(before.Episode.Orphans, was)
			after.Episode.Orphans = append(after.Episode.Orphans, is)
		}
	}
	before.Serves = nil
	before.Reported = nil
	after.Serves = nil
	after.Reported = nil
	return before, after
}
