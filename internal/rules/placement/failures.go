package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/choice"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription backs off in two ways:
//
//   - If its handler fails or does not start in time, it waits: see choice.RetryWait.
//   - If its streak has three crashes or more, and it is the only suspect in the last one, it may rest: see
//     choice.IsKiller and choice.WasOutlived.
//
// The rules compute both delays from stored counters, so they survive a failover. A worker of a version that the streak
// has not tried ends either delay.
const (
	// failureWindow is how long a subscription must serve until the rules clear its FailedOn and Failure.
	failureWindow = 10 * time.Minute
)

// fail records that the handler failed, or did not start in time. It tells the owner to stop, because a late start
// could still succeed.
func (o *ownership) fail(reason string) {
	steady := o.Phase == model.PhaseServing && o.d.Now.Sub(o.Since) >= choice.SteadyAfter
	if steady {
		o.Failures = 0
	}
	if steady || o.RetryingSince.IsZero() {
		o.RetryingSince = o.d.Now.UTC()
	}
	o.NotBefore = o.d.Now.Add(choice.RetryWait(o.Placement, o.Failures, o.d.Now.Sub(o.RetryingSince))).UTC()
	o.Failures++
	o.FailedOn = o.Owner.ID
	o.Failure = reason
	o.revoke("", model.RunFailed, reason)
	run := o.recordRun(o.d.Now)
	o.addBadRun(&run)
}

// forgetFailures makes the subscription's backoff start from the beginning.
func forgetFailures(x *state.Placement) {
	x.RestCount = 0
	x.Failures = 0
	x.RetryingSince = time.Time{}
	x.FailedOn = ""
	x.Failure = ""
}

// crash records that the owner crashed. The owner's subscriptions with the most crashes in their streaks become the
// suspects. The first crash in a streak does not make a subscription a suspect.
func (o *ownership) crash(p *state.Peer) {
	cause := ""
	if p.Worker != nil && p.Process() != o.Owner {
		cause = p.Worker.CrashCause
	}
	o.noteEnd(model.RunCrashed, cause)
	run := o.recordRun(model.Later(p.LastSeen, p.DisconnectedAt))
	if o.Phase == model.PhaseStarting && o.r.diedBy(p).Before(o.Since) {
		return // workers that die together turn stale one by one, and meanwhile get each other's work
	}
	bad := o.addBadRun(&run)
	bad.HeldBefore = o.heldBefore(bad)
	switch most, suspects := o.d.Placements.Suspects(o.Group, o.Owner); {
	case o.Crashes() == most:
		bad.Suspects = suspects
	case suspects == 1 && most >= choice.RestAfter:
		// The least blame keeps it apart from the suspect until it has proved healthy. Otherwise the two could crash
		// together for ever, and no run would last to show the contrast.
		bad.Suspects = state.Bystander
	}
	if choice.IsKiller(&o.d.State, o.Placement, run.EndedAt) {
		o.rest()
	}
}

// heldBefore looks at the workers at the first crash of a series. Later crashes inherit its number.
func (o *ownership) heldBefore(crash *state.BadRun) int {
	held, found := o.d.Placements.HeldBefore(o.Group, o.d.Now.Add(-state.LoopWindow))
	if found || crash.Lasted < state.LeastProof {
		return held
	}
	held = o.d.Placements.Count(o.Group, o.Owner.ID)
	for busiest := range o.d.WorkersByLoad(o.Group) {
		return max(held, o.d.Placements.Count(o.Group, busiest.ID))
	}
	return held
}

// rest counts from the last crash.
func (o *ownership) rest() {
	o.Resting = true
	o.NotBefore = o.LastOfStreak().At.Add(choice.Rest(o.RestCount))
	o.RestCount++
	o.markRest()
}

// diedBy returns by when a crashed worker was dead: its connection had closed, or its next heartbeat was overdue.
func (r Rules) diedBy(p *state.Peer) time.Time {
	overdue := p.LastSeen.Add(r.Timeout(p.Group) / 2)
	if p.DisconnectedAt.Before(p.LastSeen) {
		return overdue
	}
	return model.Earlier(overdue, p.DisconnectedAt)
}

func (o *ownership) endBackoff() {
	o.Resting = false
	o.NotBefore = time.Time{}
}

// endBackoffEarly ends a wait or a rest if a worker of an untried version can take the subscription, as after an undo.
func (o *ownership) endBackoffEarly() {
	if o.Streak == 0 || !o.BacksOff() {
		return
	}
	if o.choose(choice.ToRetry).Best() != nil {
		o.endBackoff()
	}
}

// wakeIfOutageEnded spares the others the wait for a serving retry's proof. Among many retries some last by chance, so
// this one counts only if nothing in the group has failed since its start.
func (o *ownership) wakeIfOutageEnded() {
	if o.SignAt.IsZero() || o.waitsUntil(o.SignAt, housekeeping) {
		return
	}
	o.SignAt = time.Time{}
	if !o.d.Placements.StreakGrewAfter(o.Group, o.Since) {
		o.d.QueueRecovery(o.Group, o.StreakRuns()[0].At)
	}
}

// wakeAfterRecoveries shortens the waits of the subscriptions whose streaks began together with one that works again.
// It returns false if the work must continue in the next ledger entry.
func wakeAfterRecoveries(d *state.Draft) (done bool) {
	for group, onset := range d.Recoveries() {
		for old := range d.Placements.RetryingFrom(group, onset.Add(-choice.SameCause), onset.Add(choice.SameCause)) {
			if d.Full() {
				d.QueueRecovery(group, onset)
				return false
			}
			x := *old
			x.Failures = 0
			x.NotBefore = model.Earlier(x.NotBefore, d.Now.Add(choice.WakeWait(old)).UTC())
			d.PutPlacement(x.Name(), &x)
		}
	}
	return true
}

// acquitAfterTrials lets the waiting suspects of each ended trial run. They keep their streaks, so the next crash
// continues the search. It returns false if the work must continue in the next ledger entry.
func acquitAfterTrials(d *state.Draft) (done bool) {
	for group := range d.EndedTrials() {
		for old := d.Placements.NextToAcquit(group); old != nil; old = d.Placements.NextToAcquit(group) {
			if d.Full() {
				d.EndTrial(group)
				return false
			}
			x := *old
			x.BadRuns = slices.Clone(x.BadRuns)
			x.LastOfStreak().Suspects = 0
			d.PutPlacement(x.Name(), &x)
		}
	}
	return true
}
