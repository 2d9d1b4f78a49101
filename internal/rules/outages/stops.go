package outages

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Work that keeps stopping can be down for most of the day, although no single stop lasts for alert_after.
//
//	a stop adds up if it is        and the sum ends after a run of
//	-----------------------------  -------------------------------
//	a crash, a freeze or a drop    ten minutes
//	orderly, and longer than the   a minute
//	run before it
//
// A silence that all workers have shared is no stop, if the same process returns.

const (
	// enoughStops is how many stops can raise the alarm together. Two happen in any deploy with a rollback.
	enoughStops = 3
	// longestStop limits the stops that add up, because a longer one is an outage of its own, or a job's rest.
	longestStop = 10 * time.Minute
	// maxSampledOrphans limits the search for a stop, because each worker that shares a subscription leaves an orphan.
	maxSampledOrphans = 200
)

func sumEndsAfter(inOrder bool) time.Duration {
	if inOrder {
		return state.SteadyAfter
	}
	return model.FlappingWindow
}

// addUp records the beginning and the end of a stop.
func (r *review) addUp(w *work) {
	if w.left == nil && !r.StoppedAt.IsZero() {
		if r.wasOnlyCutOff() {
			r.StoppedAt = time.Time{}
		} else {
			r.endStop(r.d.Now, r.runBeforeStop())
		}
	}
	if w.left != nil && r.StoppedAt.IsZero() {
		stoppedAt := model.Later(w.left.StoppedAt(), r.ResumedAt).UTC()
		if r.ResumedAt.IsZero() {
			r.recallStop(stoppedAt)
		}
		if stoppedAt.Sub(r.ResumedAt) >= sumEndsAfter(r.InOrder) {
			r.Stops = state.Stops{}
		}
		r.StoppedAt, r.InOrder = stoppedAt, isInOrder(w.left)
	}
	switch {
	case !w.isWanted:
	case r.Count == 0:
	case r.StoppedAt.IsZero() && r.hasReached(r.ResumedAt.Add(sumEndsAfter(r.InOrder))):
	case !r.StoppedAt.IsZero() && r.hasReached(r.StoppedAt.Add(longestStop)):
	default:
		return
	}
	r.Stops = state.Stops{} // the orphans have a first stop
}

// wasOnlyCutOff reports whether the work's last worker has returned from a silence that all workers have shared.
func (r *review) wasOnlyCutOff() bool {
	all := r.d.OrphansOfSubscription(r.Group, r.Subscription, func(state.OrphanRef) bool { return true })
	return slices.ContainsFunc(all.First(maxSampledOrphans), func(o state.OrphanRef) bool {
		return o.WasCutOff && !cmp.Or(o.ResolvedAt, r.d.Now).Before(r.StoppedAt)
	})
}

func (r *review) runBeforeStop() time.Duration { return r.StoppedAt.Sub(r.ResumedAt) }

// countsFrom returns from when the current stop adds up. The grace after an outage of the service does not.
func (r *review) countsFrom() time.Time { return model.Later(r.StoppedAt, r.d.QuietUntil) }

// shortestCounted returns how long the current stop must last to add up, if the work runs for the given time.
func (r *review) shortestCounted(run time.Duration) time.Duration {
	switch {
	case !r.InOrder:
		return 1
	case r.workload.DismissAfter > 0: // the team has said that its work may come and go
		return longestStop
	}
	return run + 1
}

func (r *review) endStop(at time.Time, run time.Duration) {
	if length := at.Sub(r.countsFrom()); length >= r.shortestCounted(run) && at.Sub(r.StoppedAt) < longestStop {
		r.Count++
		r.Down += length
		r.FirstAt = cmp.Or(r.FirstAt, r.StoppedAt)
	}
	r.StoppedAt, r.ResumedAt = time.Time{}, at.UTC()
}

// recallStop adds the stop before the one that begins at the given time. It has no record but its orphan.
func (r *review) recallStop(next time.Time) {
	isResolved := func(o state.OrphanRef) bool { return o.State == model.OrphanResolved }
	for _, o := range r.d.OrphansOfSubscription(r.Group, r.Subscription, isResolved).First(maxSampledOrphans) {
		hasResumed := o.Resolution == model.ResolvedTakenOver || o.Resolution == model.ResolvedRecovered
		if !hasResumed || o.WasCutOff || next.Sub(o.ResolvedAt) >= model.FlappingWindow {
			return
		}
		resumedAt := o.ResolvedAt
		for _, run := range r.d.Runs.Of(r.Group, r.Subscription) { // the start of placed work does not add up
			if !run.GrantedAt.Before(o.OpenedAt) {
				resumedAt = model.Earlier(resumedAt, run.GrantedAt)
			}
		}
		if resumedAt.After(o.StoppedAt()) && !resumedAt.After(next) {
			r.StoppedAt, r.InOrder = o.StoppedAt().UTC(), isInOrder(&o)
			r.endStop(resumedAt, next.Sub(resumedAt))
			return
		}
	}
}

func isInOrder(o *state.OrphanRef) bool {
	if a := o.Absence(); a != nil && o.Episode.Intent == "" { // its worker is back, and has not resumed the work yet
		return a.Status != model.StatusStale
	}
	return o.Episode.Intent != "" && o.Episode.Intent != model.IntentHealthFailure
}

// keepsStopping reports whether the stops add up to alert_after.
func (r *review) keepsStopping() bool {
	missing := r.workload.AlertAfter - r.Down
	switch {
	case r.Count < enoughStops-1:
		return false
	case r.Count >= enoughStops && missing <= 0, r.Cause == state.KeepsStopping && !r.hasNewSettings():
		return true
	case r.StoppedAt.IsZero(), r.d.Cuts.Explain(r.d.Peers.LookUp(r.Group, r.Worker)):
		return false
	}
	needed := max(missing, r.shortestCounted(r.runBeforeStop()))
	return needed < longestStop && r.hasReached(r.countsFrom().Add(needed))
}

// needsRecord reports whether the stops are more than the orphans can tell.
func (r *review) needsRecord() bool {
	return r.Count > 1 || !r.StoppedAt.IsZero() && (r.Count > 0 || r.Subscription == state.AnyWork)
}
