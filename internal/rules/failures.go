package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription backs off in two ways:
//
//   - Its handler fails, or does not start in time. It waits, for a time that doubles from one second.
//   - It alone is accused of three crashes. It rests, for a time that doubles from one minute.
//
// Both are computed from stored counters, so that they survive a failover. Both end early if a worker is available on
// which the subscription may do better: see mayDoBetter.
const (
	// maxRetryWait caps the wait after a failure.
	maxRetryWait = 5 * time.Minute
	// steadyAfter is how long a subscription must run so that its next failure has the shortest wait.
	steadyAfter = time.Minute
	// failureWindow is how long a failure stays visible, and keeps balancing away from its worker.
	failureWindow = 10 * time.Minute
	// restAfter is how many crashes a subscription has in its streak before it rests.
	restAfter = 3
	// maxRests is how many rests end by themselves. The next lasts until an operator resumes the subscription.
	maxRests = 5
)

// fail records that the handler failed, or did not start in time. It tells the owner to stop, because a late start
// could still succeed.
func (o *ownership) fail(reason string) {
	if o.Phase == model.PhaseServing && o.d.Now.Sub(o.Since) >= steadyAfter {
		o.Failures = 0
	}
	o.NotBefore = o.d.Now.Add(min(time.Second<<min(o.Failures, 10), maxRetryWait)).UTC()
	o.Failures++
	o.FailedOn = o.Owner.ID
	o.Failure = reason
	o.revoke("", model.RunFailed, reason)
	run := o.recordRun(o.d.Now)
	o.convict(o.addBadRun(&run))
}

// forgetFailures makes the subscription's backoff start from the beginning.
func forgetFailures(x *state.Placement) {
	x.RestCount = 0
	x.Failures = 0
	x.FailedOn = ""
	x.Failure = ""
}

// crash records that the owner crashed. Among its subscriptions, those with the most crashes in their streak are
// accused, from their second crash on.
func (o *ownership) crash(p *state.Peer) {
	o.noteEnd(model.RunCrashed, "")
	run := o.recordRun(p.LastSeen)
	if o.Phase == model.PhaseStarting && p.LastSeen.Before(o.Since.Add(-o.r.Timeout(o.Group)/2)) {
		return // the worker had died before the grant
	}
	bad := o.addBadRun(&run)
	if most, accused := o.d.Placements.Suspects(o.Group, o.Owner); o.Crashes() == most {
		bad.Accused = accused
		o.convict(bad)
	}
	if bad.Accused == 1 && o.Crashes() >= restAfter {
		o.rest()
	}
}

func (o *ownership) rest() {
	o.Resting = true
	o.NotBefore = time.Time{}
	if o.RestCount < maxRests {
		o.NotBefore = o.d.Now.Add(time.Minute << o.RestCount).UTC()
	}
	o.RestCount++
}

func (o *ownership) endBackoff() {
	o.Resting = false
	o.NotBefore = time.Time{}
}

// endBackoffEarly ends a wait or a rest if a worker can take the subscription on which it may do better.
func (o *ownership) endBackoffEarly() {
	if o.Streak == 0 || !o.BacksOff() {
		return
	}
	promising := func(p *state.Peer) bool { return mayDoBetter(o.Placement, p) }
	if o.r.leastLoaded(o.d, o.Placement, promising) != nil {
		o.endBackoff()
	}
}

// mayDoBetter reports whether a worker differs from those of a subscription's bad runs, as after the undo of a rollout.
func mayDoBetter(x *state.Placement, p *state.Peer) bool {
	newProcess := p.StartedAt.After(x.LastOfStreak().At)
	if p.Version() == "" {
		return newProcess && !x.Resting // every crash is followed by a new process
	}
	onVersion := countBadRuns(x, p, time.Time{}).onVersion
	return onVersion == 0 || newProcess && onVersion < badVersionAfter
}

// A worker runs subscriptions that are on trial up to half of the blame for one crash, and at least one. So each
// further crash halves the suspects, also on a lone worker. The others wait until those have proved themselves.

// trialProofs limits a trial: it ends when the group has had no crash for so many times the subscription's proof.
const trialProofs = 3

// trialUntil returns when the rules must next look at a subscription's trial. It returns the zero time if the trial
// does not limit the choice of a worker now.
func trialUntil(d *state.Draft, x *state.Placement) time.Time {
	if !x.OnTrial() {
		return time.Time{}
	}
	calm := trialProofs * x.Proof()
	crashed, found := d.Placements.FirstCrashAfter(x.Group, d.Now.Add(-calm))
	if !found {
		return time.Time{}
	}
	return crashed.Add(calm)
}

// trialAdmits reports whether a worker's other trials leave room for a subscription.
func trialAdmits(d *state.Draft, p *state.Peer, x *state.Placement) bool {
	if trialUntil(d, x).IsZero() {
		return true
	}
	others := d.Placements.TrialOn(p.Group, p.ID)
	if x.Next == p.ID {
		others -= x.Blame()
	}
	return others <= 0 || others+x.Blame() <= state.WholeBlame/2
}
