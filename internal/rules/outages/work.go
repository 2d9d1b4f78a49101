package outages

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// work is what the orphans and the placement say about a subscription.
type work struct {
	// isWanted is false if the subscription is paused, dismissed or retired.
	isWanted bool
	// downSince is zero unless it is down. alarmAt is when that one stop needs a person, or zero if not for now.
	downSince, alarmAt time.Time
	// left is the orphan of its last worker, while no other has begun to start it. Only that time adds up.
	left *state.OrphanRef
}

func (r *review) observe() (w work) {
	d := r.d
	left := lastOrphan(&d.State, r.Group, r.Subscription)
	if left != nil {
		r.Worker = left.InstanceID
	}
	if x := d.Placements.LookUp(r.Group, r.Subscription); x != nil {
		w = work{isWanted: x.Pause == nil && !x.Retired, downSince: x.DownSince}
		if w.downSince.IsZero() {
			return w
		}
		w.alarmAt = placement.AlarmTime(d, x)
		// Failing work is down from its first failure to its recovery anyway.
		if !x.Owned() && !x.Failing() && !placement.IsStarting(&d.State, x) {
			w.left = left
		}
		return w
	}
	// Among placed workers, an orphan without a placement matters only if it is a member that a restore has lost.
	if left == nil || !d.UsesClaims(r.Group) && !d.InOpenRange(r.Group, r.Subscription) {
		return work{isWanted: d.Peers.IsWatchedSubscription(r.Group, r.Subscription)}
	}
	alarmAt := r.missedSince(left).Add(r.workload.AlertAfter)
	return work{isWanted: true, downSince: left.StoppedAt(), alarmAt: alarmAt, left: left}
}

// lastOrphan returns the unresolved orphan of the worker that has stopped a subscription last. It returns nil if there
// is none, or if a worker still runs the subscription.
func lastOrphan(s *state.State, group, sub string) (last *state.OrphanRef) {
	if s.Peers.HasWatchedRunner(group, sub) {
		return nil
	}
	for p := range s.Peers.WithOrphanOf(group, sub) {
		o := p.RefTo(p.Episode.Find(sub))
		switch {
		case o.State == model.OrphanResolved: // those come last
			return last
		case o.Covered():
			return nil
		case last == nil || o.StoppedAt().After(last.StoppedAt()):
			last = &o
		}
	}
	return last
}

// IsPending reports whether some work of a group that had stopped by a given time is still down, but has no alarm yet.
func IsPending(s *state.State, group string, by time.Time) bool {
	const sampled = 200
	if s.Tally(group)[state.RowWithoutWorker] == 0 {
		return false
	}
	for _, x := range s.Placements.Select(group, state.Missing).First(sampled) {
		if !x.DownSince.After(by) {
			return true
		}
	}
	stopped := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Covered() }
	for _, o := range s.Orphans(group, stopped).First(sampled) {
		if !o.StoppedAt().After(by) && s.Row(group, o.Subscription) == state.RowWithoutWorker {
			return true
		}
	}
	return false
}
