package outages

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A workload's dismiss_after says that its subscriptions may come and go. It does not say that the whole group may
// stop, so it dismisses nothing while the group has no work. With min_workers: 0 the group may stop, but not crash.

// DismissalTime returns when the workload's dismiss_after ends an unresolved orphan, or zero if it does not. After an
// outage of the service, the workers first get time to report.
func DismissalTime(d *state.Draft, o state.OrphanRef) time.Time {
	after := d.Workloads.Of(o.Group).DismissAfter
	if after == 0 || o.Covered() || isStillWanted(&d.State, o.Group, o.Subscription) ||
		o.Peer.IsWatched() && HasLostItsWork(&d.State, o.Group) || hasCrashed(o.Peer) && !hasHealthyPeer(d, o.Group) {
		return time.Time{}
	}
	return model.Later(o.StoppedAt().Add(after), d.QuietUntil).UTC()
}

func isStillWanted(s *state.State, group, sub string) bool {
	return s.Wanted(group, sub) || s.Placements.LookUp(group, sub) != nil || s.Crashes.Of(group, sub).IsLoop()
}

// hasCrashed is also true for a replacement that has not finished its work, because it is there only after a crash.
func hasCrashed(p *state.Peer) bool {
	return p.IsWatched() && (p.TimedOut() || p.AnnouncedFailure() ||
		p.IsReplacement() && p.Drain != nil && p.Drain.Intent != model.IntentGraceful)
}

func hasHealthyPeer(d *state.Draft, group string) bool {
	return d.Peers.CountWithStatus(group, model.StatusHealthy) > 0
}

// HasLostItsWork reports whether dismiss_after is suspended, because a group that does not scale to zero has no work.
func HasLostItsWork(s *state.State, group string) bool {
	w := s.Workloads.Of(group)
	return w.DismissAfter > 0 && !w.ScalesToZero() && s.Peers.Orphaned(group) > 0 && !s.HasWork(group)
}

// missedSince returns from when alert_after counts for an orphan. One that dismiss_after would have ended without an
// alarm counts only from when the group lost its last work, because that may be the short gap of a deploy.
func (r *review) missedSince(o *state.OrphanRef) time.Time {
	if r.workload.DismissAfter <= r.workload.AlertAfter && HasLostItsWork(&r.d.State, r.Group) {
		return model.Later(o.StoppedAt(), cmp.Or(r.d.Staffings.Of(r.Group).EmptySince, r.d.Now))
	}
	return o.StoppedAt()
}

// dismissExpired applies dismiss_after to the workers that have left the subscription.
func (r *review) dismissExpired() {
	if r.workload.DismissAfter == 0 {
		return
	}
	hasExpired := func(o state.OrphanRef) bool {
		at := DismissalTime(r.d, o)
		return !at.IsZero() && r.hasReached(at)
	}
	var expired []*state.Peer
	for p := range r.d.Peers.WithOrphanOf(r.Group, r.Subscription) {
		o := p.RefTo(p.Episode.Find(r.Subscription))
		if o.State == model.OrphanResolved {
			break
		}
		if hasExpired(o) {
			expired = append(expired, p)
		}
	}
	for _, p := range expired {
		peers.ExpireOrphans(r.d, p, hasExpired)
	}
}

// NoteIdleCrash begins the outage of a whole group if a changed peer was its last, and has just crashed without leaving
// an orphan, as a standby does. p may be nil.
func NoteIdleCrash(d *state.Draft, p *state.Peer) {
	if p == nil || p.Episode == nil || len(p.Episode.Orphans) > 0 || !p.TimedOut() && !p.AnnouncedFailure() ||
		!p.IsWatched() || p.IsJobRun() || d.Now.Sub(p.Since) > time.Minute || !lacksAnyWorker(d, p.Group) {
		return
	}
	o := *cmp.Or(d.Outages.Of(p.Group, state.AnyWork), &state.Outage{Group: p.Group, Subscription: state.AnyWork})
	if o.StoppedAt.IsZero() {
		o.Worker, o.StoppedAt = p.ID, model.Later(p.Since, p.Episode.DelayedUntil)
		d.PutOutage(o.Name(), &o)
		d.EnqueueOutage(o.Name())
	}
}

// lacksAnyWorker reports whether a group has no worker, and no names that would show it, because they come and go.
func lacksAnyWorker(d *state.Draft, group string) bool {
	w := d.Workloads.Of(group)
	return w.DismissAfter > 0 && len(w.Subscriptions) == 0 && !hasHealthyPeer(d, group)
}

// detectLostGroup keeps the outage that NoteIdleCrash has begun, until a worker joins or the last one is forgotten.
func (r *review) detectLostGroup() state.OutageCause {
	if !lacksAnyWorker(r.d, r.Group) || r.d.Peers.LookUp(r.Group, r.Worker) == nil {
		r.Stops = state.Stops{}
	}
	if r.StoppedAt.IsZero() || !r.Raised() && !r.isDue(r.StoppedAt.Add(r.workload.AlertAfter)) {
		return ""
	}
	return state.LastWorkerLost
}
