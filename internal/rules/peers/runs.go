package peers

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A watched run begins with the first heartbeat that names its subscription, or when the replacement has stopped for
// which its process has waited. Each write of a peer's record ends the runs that the new record lacks.
//
//	the process                                      the run ends                           as
//	-----------------------------------------------  -------------------------------------  -------------------
//	finishes its drain                               then                                   drained*
//	falls silent in its drain                        at the deadline or its last heartbeat  drained*
//	is replaced in its drain, or hands the run over  when it was last heard with it         drained*
//	turns stale, or is replaced without a drain      at its last heartbeat                  crashed
//	reports another version                          at its previous heartbeat              restarted
//	stops naming the subscription                    at its previous heartbeat              moved, or removed
//	loses its record                                 then                                   removed
//
//	* or as crashed if the drain's intent is health_failure, and as handed_back if it is a replacement's hand-back

// updateRuns records the runs that end with a change of a watched worker's record, and sets the start times of the runs
// in p.
func updateRuns(d *state.Draft, old, p *state.Peer, end *state.ProcessEnd) {
	if !old.IsWatched() && !p.IsWatched() {
		return
	}
	before := old.OpenRuns()
	after := p.OpenRuns()
	var kept state.RunSet
	if !isReplaced(old, p) && before.Version == after.Version {
		kept = before
	}
	change := state.RunChange{Group: cmp.Or(p, old).Group, Version: after.Version, At: d.Now.UTC()}
	switch {
	case p == nil:
	case slices.Equal(kept.Subscriptions, after.Subscriptions):
		p.RunStarts = kept.Starts
	default:
		started := state.Without(after.Subscriptions, kept.Subscriptions)
		change.Started = len(started)
		change.DrainedAt = firstDrainOf(d, p, started)
		p.RunStarts = state.StartsOf(after.Subscriptions,
			func(sub string) time.Time { return cmp.Or(kept.Began(sub), change.At) })
	}
	updateWaiting(d, old, p, len(kept.Subscriptions) > 0, end)
	ended := before.Subscriptions
	if len(kept.Subscriptions) > 0 {
		ended = slices.DeleteFunc(slices.Clone(ended), func(sub string) bool { return !after.Began(sub).IsZero() })
	}
	if len(ended) > 0 {
		change.Ended = endRuns(d, old, p, &before, ended, end)
	}
	change.Returned = end.How == state.CameBack && old.Version() == p.Version() && len(old.Serves) > 0
	queueRunChange(d, old, p, &change)
	if p != nil {
		p.WorkedSince = workedSince(d, old, p, len(kept.Subscriptions) > len(ended), change.Returned)
	}
}

// workedSince returns the value of that field for a peer's new record p, in which some runs go on or have returned.
func workedSince(d *state.Draft, old, p *state.Peer, goOn, returned bool) time.Time {
	switch {
	case old == nil:
	case p.Status == model.StatusStale && old.Status == model.StatusHealthy && len(old.Serves) > 0:
		return old.WorksSince().UTC()
	case p.Status == model.StatusStale, goOn, returned && d.Cuts.Explain(old):
		return old.WorkedSince
	}
	return time.Time{}
}

func endRuns(
	d *state.Draft, old, p *state.Peer, open *state.RunSet, subs []string, end *state.ProcessEnd,
) *state.RunSet {
	set := *open
	set.Subscriptions = subs
	set.Starts = state.StartsOf(subs, open.Began)
	set.Replaced = isReplaced(old, p)
	set.EndedAt = cmp.Or(d.PreviousHeartbeat, d.Now)
	switch {
	case p == nil:
		set.End = model.RunRemoved
		set.EndedAt = d.Now
	case end.How == state.EndedInOrder:
		set.End = model.RunDrained
		if old.HandsBack() || p.HandsBack() {
			set.End = model.RunHandedBack
		}
		set.Unfinished = set.Replaced && old.Drain.IsUnfinished() || p.Drain.IsUnfinished() && !p.WorksInDrain()
		set.EndedAt = endOfDrain(d, old, p)
	case end.How == state.Crashed && (old.AnnouncedFailure() || p.AnnouncedFailure()):
		set.End = model.RunCrashed
		set.EndedAt = endOfDrain(d, old, p)
		set.Announced = true
	case end.How == state.Crashed:
		set.End = model.RunCrashed
		set.EndedAt = end.EndedAt
	case old.Version() != p.Version():
		set.End = model.RunRestarted
	case d.Peers.Served(old.Group, subs[0], old.Name()):
		set.End = model.RunMoved
	default:
		set.End = model.RunRemoved
	}
	if p != nil && p.Drain != nil && p.Drain.FinishedAt.IsZero() {
		set.HeardAt = p.Drain.ReceivedAt
		if len(p.Reported) > 0 {
			set.HeardAt = model.Later(set.HeardAt, d.LastHeard(p)).UTC()
		}
	}
	if old.Transient && set.End == model.RunDrained {
		return nil
	}
	set.EndedAt = set.EndedAt.UTC()
	d.RecordRunSet(&set)
	if old.Drain != nil && !set.Waits {
		extendOrphans(d, old, &set)
	}
	return &set
}

// extendOrphans tells the orphans of other workers how long a drain has gone on with their subscriptions. A successor
// can leave before the worker that it was to relieve has stopped, as in a hand-back.
func extendOrphans(d *state.Draft, drained *state.Peer, ended *state.RunSet) {
	changed := map[string]*state.Peer{}
	for _, sub := range ended.Subscriptions {
		owner := d.Peers.OrphanOwner(ended.Group, sub)
		if owner == nil || owner.ID == drained.ID || !isOutlasted(owner, sub, ended.EndedAt) {
			continue
		}
		if changed[owner.ID] == nil {
			changed[owner.ID] = new(*owner)
			changed[owner.ID].Episode = cloneEpisode(owner.Episode)
		}
		changed[owner.ID].Episode.Find(sub).RanUntil = ended.EndedAt
	}
	for _, id := range slices.Sorted(maps.Keys(changed)) {
		d.PutPeer(changed[id])
	}
}

// isOutlasted reports whether a peer's orphan is unresolved, and would date from before another worker's stop.
func isOutlasted(p *state.Peer, sub string, stop time.Time) bool {
	o := p.RefTo(p.Episode.Find(sub))
	return o.State != model.OrphanResolved && !o.Covered() && o.StoppedAt().Before(stop)
}

// endOfDrain returns when a draining process has stopped the runs that its new record lacks.
func endOfDrain(d *state.Draft, old, p *state.Peer) time.Time {
	lastNamed := cmp.Or(d.PreviousHeartbeat, d.Now)
	switch {
	case p.Drain != nil && !p.Drain.FinishedAt.IsZero():
		return p.Drain.FinishedAt
	case p.Drain != nil && !p.Drain.StoppedAt.IsZero():
		return p.Drain.StoppedAt
	case p.Vanished():
		return d.LastHeard(p)
	case p.Drain != nil && p.WorkFinished:
		return model.Later(p.Since, d.LastHeard(p))
	case old.Drain != nil:
		return model.Later(lastNamed, old.Drain.ReceivedAt)
	}
	return lastNamed
}

// longestRecreate is the longest gap between the old version's drain and the new version's start that counts as one
// rollout. Otherwise a group that was scaled to zero overnight would have a rollout of many hours.
const longestRecreate = time.Hour

// firstDrainOf returns the earliest drain of another version that has left one of the subscriptions that p starts. It
// returns zero if there is none. A crash begins no deploy, even if it is announced.
func firstDrainOf(d *state.Draft, p *state.Peer, started []string) (first time.Time) {
	const sampled = 20
	for _, sub := range started[:min(len(started), sampled)] {
		former := d.Peers.OrphanOwner(p.Group, sub)
		if former == nil || former.Episode.Version == p.Version() || former.AnnouncedFailure() {
			continue
		}
		o := former.RefTo(former.Episode.Find(sub))
		leftAt := o.Episode.OpenedAt
		if a := o.Absence(); a != nil {
			leftAt = a.LeftAt
		}
		drained := o.OriginalCause() == model.StatusDraining || o.OriginalCause() == model.StatusTerminated
		if drained && o.Resolution != model.ResolvedTakenOver && d.Now.Sub(leftAt) <= longestRecreate {
			first = model.Earlier(cmp.Or(first, leftAt), leftAt)
		}
	}
	return first
}

// queueRunChange queues a change of a worker's runs, so that the group's rollout and its crash streak by version are
// updated.
func queueRunChange(d *state.Draft, old, p *state.Peer, c *state.RunChange) {
	if old != nil && old.Transient || p != nil && p.Transient {
		c.Started = 0
		c.Ended = nil
	}
	if p.IsReplacement() { // its end still counts, because the ordinary worker begins only then
		c.Started = 0
	}
	changed := p == nil || c.Started > 0 || c.Ended != nil || old.HasWatchedVersion() != p.HasWatchedVersion() ||
		p.HasWatchedVersion() && (old.Version() != p.Version() || isReplaced(old, p))
	if changed || p.Gone() {
		d.EnqueueRunChange(c)
	}
	if changed && d.Crashes.Of(c.Group, state.AnyWork) != nil {
		d.EnqueueStreaks(cmp.Or(p, old).Name(), []string{state.AnyWork}, nil)
	}
}
