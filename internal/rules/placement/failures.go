package placement

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// failureWindow is how long a subscription must serve until the rules clear its FailedOn and Failure.
const failureWindow = 10 * time.Minute

// fail records that the handler failed, or did not start in time. It tells the owner to stop, because a late start
// could still succeed.
func (o *placementUpdate) fail(reason string) {
	o.NotBefore = o.d.Now.Add(o.FailureStatus().RecordFailure(o.d.Now, o.Owner.ID, reason)).UTC()
	o.revoke("", model.RunFailed, reason)
	run := o.recordRun(o.d.Now)
	o.addBadRun(&run)
}

// crash records that the owner crashed.
func (o *placementUpdate) crash(p *state.Peer) {
	cause := ""
	if p.Placement != nil && p.Process() != o.Owner {
		cause = p.Placement.CrashCause
	}
	o.setRunEnd(model.RunCrashed, cause)
	run := o.recordRun(cmp.Or(o.d.LastSignsOfReplaced[p.Name()], model.Later(p.LastSeen, p.DisconnectedAt)))
	if o.Phase == model.PhaseStarting && o.r.diedBy(o.d, p).Before(o.Since) {
		// It was already dead at the grant: workers that die together time out one by one, and meanwhile get each
		// other's work.
		return
	}
	o.addBadRun(&run)
	o.AssignBlame(o.d.Placements.Suspects(o.Group, o.Owner))
	if o.IsPoison(o.neighbours(run.EndedAt)) {
		o.NotBefore = o.Quarantine()
	}
}

func (o *placementUpdate) neighbours(at time.Time) iter.Seq[failures.Neighbour] {
	return func(yield func(failures.Neighbour) bool) {
		for _, x := range o.d.Placements.All(o.Group) {
			n := failures.Neighbour{History: &x.History, Owner: x.Owner}
			if x.ServingOn() != "" {
				n.Served = at.Sub(x.Since)
			}
			if x.Subscription != o.Subscription && !yield(n) {
				return
			}
		}
	}
}

// loadBeforeCrashes returns the most subscriptions that a worker ran at the first of a series of crashes. Later crashes
// reuse that number.
func (o *placementUpdate) loadBeforeCrashes(crash *failures.BadRun) int {
	held, found := o.d.Placements.HeldBefore(o.Group, o.d.Now.Add(-failures.LoopWindow))
	if found || crash.Lasted < failures.MinHealthyRun {
		return held
	}
	held = o.d.Placements.Count(o.Group, o.Owner.ID)
	for busiest := range o.d.WorkersByLoad(o.Group) {
		return max(held, o.d.Placements.Count(o.Group, busiest.ID))
	}
	return held
}

// diedBy returns the latest time at which a crashed worker can have died: when its connection closed, or when its next
// heartbeat was overdue.
func (r Rules) diedBy(d *state.Draft, p *state.Peer) time.Time {
	overdue := p.LastSeen.Add(r.Timeout(d, p.Group) / 2)
	if p.DisconnectedAt.Before(p.LastSeen) {
		return overdue
	}
	return model.Earlier(overdue, p.DisconnectedAt)
}

func (o *placementUpdate) endBackoff() {
	o.Resting = false
	o.NotBefore = time.Time{}
}

// endBackoffEarly ends a retry delay or a quarantine if the subscription can move to a version on which it has not
// failed, as after a rollback.
func (o *placementUpdate) endBackoffEarly() {
	if o.Streak == 0 || !o.BacksOff() {
		return
	}
	// Another worker can take the retry, so the backoff would only delay it.
	if o.newChoice(choice.ToRetry).Best() != nil {
		o.endBackoff()
	}
}

// retryOthersIfOutageEnded lets other failing subscriptions retry early once this one's retry has run for a moment.
// Among many retries, some last by chance, so this counts only if nothing in the group has failed since the retry
// began.
func (o *placementUpdate) retryOthersIfOutageEnded() {
	if o.SignAt.IsZero() || o.waitsUntil(o.SignAt, housekeeping) {
		return
	}
	o.SignAt = time.Time{}
	// If another subscription has failed meanwhile, the outage may not be over.
	if !o.d.Placements.AnyFailedAfter(o.Group, o.Since) {
		// After a long outage, the others would otherwise wait out their long backoffs.
		o.d.QueueRecovery(o.Group, o.StreakRuns()[0].At)
	}
}

// retryAfterRecoveries shortens the retry delays of the subscriptions that began to fail together with one that works
// again. It returns false if the work must continue in the next ledger entry.
func retryAfterRecoveries(d *state.Draft) (done bool) {
	for group, onset := range d.Recoveries() {
		from, to := onset.Add(-failures.SameCauseWindow), onset.Add(failures.SameCauseWindow)
		for old := range d.Placements.RetryingFrom(group, from, to) {
			if d.Full() {
				d.QueueRecovery(group, onset)
				return false
			}
			x := *old
			x.NotBefore = model.Earlier(x.NotBefore, d.Now.Add(x.FailureStatus().RetrySoon()).UTC())
			d.PutPlacement(x.Name(), &x)
		}
	}
	return true
}

// clearSuspectsAfterTrials lets the waiting crash suspects run again, in each group whose search for a culprit has
// ended. It returns false if the work must continue in the next ledger entry.
func clearSuspectsAfterTrials(d *state.Draft) (done bool) {
	for group := range d.EndedTrials() {
		for old := d.Placements.NextToAcquit(group); old != nil; old = d.Placements.NextToAcquit(group) {
			if d.Full() {
				d.EndTrial(group)
				return false
			}
			x := *old
			x.ClearBlame()
			d.PutPlacement(x.Name(), &x)
		}
	}
	return true
}
