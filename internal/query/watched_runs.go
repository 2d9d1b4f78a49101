package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const maxWatchedRuns = 20

// watchedRuns derives the runs of peers that chose a subscription, the newest first. Each orphan is the end of one run,
// and its resolution the start of the next. A move between two healthy peers leaves no orphan, and so no row. It leaves
// out the workers of the recorded runs.
func watchedRuns(v *state.State, k model.SubscriptionKey, recorded []state.Run) (runs []state.Run) {
	var resumed time.Time
	orphans := v.OrphansOfSubscription(k.Group, k.Subscription, func(state.OrphanRef) bool { return true })
	for _, o := range slices.Backward(orphans.First(maxWatchedRuns)) {
		runs = append(runs, runBefore(v, o, resumed))
		resumed = time.Time{}
		if hasResumed(o) {
			resumed = o.ResolvedAt
		}
	}
	for _, p := range v.Peers.Serving(k.Group, k.Subscription).First(maxNamed) {
		run := watchedRun(k, p.ID, cmp.Or(resumed, p.FirstSeen))
		run.Version = p.Version()
		if len(p.Earlier) > 0 && p.StartedAt.After(run.GrantedAt) {
			run.Detail = "restarted without a shutdown, last at " + p.StartedAt.Format(time.RFC3339)
		}
		if c := v.Claims.Get(state.Name(k.Group, k.Subscription)); c != nil && c.Holder == p.ID {
			run.Token = c.Token
		}
		runs = append(runs, run)
	}
	slices.Reverse(runs)
	return slices.DeleteFunc(runs, func(run state.Run) bool {
		return slices.ContainsFunc(recorded, func(other state.Run) bool { return other.ID == run.ID })
	})
}

func watchedRun(k model.SubscriptionKey, id string, began time.Time) state.Run {
	return state.Run{
		Group: k.Group, Subscription: k.Subscription, Process: state.Process{ID: id},
		RunState: state.RunState{GrantedAt: began, ReadyAt: began},
	}
}

// runBefore returns the run that has left an orphan. resumed is when the orphan before it found an owner, or zero.
func runBefore(v *state.State, o state.OrphanRef, resumed time.Time) state.Run {
	began := resumed
	if p := v.Peers.Get(state.Name(o.Group, o.InstanceID)); p != nil {
		began = cmp.Or(began, p.FirstSeen)
	}
	ended := lastWorked(o)
	k := model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
	run := watchedRun(k, o.InstanceID, model.Earlier(cmp.Or(began, ended), ended))
	if firstCause(o) != model.CauseDropped {
		run.Version = o.Episode.Version
	}
	if o.Running() {
		return run
	}
	run.EndedAt = ended
	switch firstCause(o) {
	case model.StatusStale:
		run.End = model.RunCrashed
		run.Detail = "its heartbeats timed out"
	case model.CauseDropped:
		run.End = model.RunRemoved
	default:
		run.End = model.RunDrained
	}
	return run
}

// firstCause is an orphan's cause. That changes to dropped if its peer returns without it.
func firstCause(o state.OrphanRef) model.Status {
	if a := o.Absence(); a != nil {
		return a.Status
	}
	return o.Episode.CauseOf(o.Orphan)
}

func hasResumed(o state.OrphanRef) bool {
	return o.Resolution == model.ResolvedTakenOver || o.Resolution == model.ResolvedRecovered
}

// lastWorked is when an orphan's gap began. After a crash, that is the last heartbeat.
func lastWorked(o state.OrphanRef) time.Time {
	if firstCause(o) == model.StatusStale {
		return cmp.Or(o.Episode.LastSeen, o.OpenedAt)
	}
	return o.StoppedAt()
}

// longestOrphanGap returns the longest time for which a subscription of a group did not run, among the newest orphans
// that are open or have found an owner since a time.
func longestOrphanGap(v *state.State, group string, since, now time.Time) (longest time.Duration) {
	stopped := func(o state.OrphanRef) bool {
		return !o.Running() && o.Episode.CauseOf(o.Orphan) != model.StatusDraining
	}
	for _, o := range v.Orphans(group, stopped).First(sampled) {
		covered := o.ResolvedAt.Equal(o.OpenedAt)
		if o.State != model.OrphanResolved || hasResumed(o) && !covered && !o.ResolvedAt.Before(since) {
			longest = max(longest, cmp.Or(o.ResolvedAt, now).Sub(lastWorked(o)))
		}
	}
	return longest
}
