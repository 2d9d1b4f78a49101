package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription can fail in two ways, and each has its own wait before the next grant:
//
//   - A worker refuses it, or does not start it in time. The wait doubles from one second.
//   - Its owners crash. It may be the cause, so it rests. Rests double from one minute.
//
// The waits are computed from stored counters, so that they survive a failover.
const (
	// maxRetryWait caps the wait after a failed start.
	maxRetryWait = 5 * time.Minute
	// steadyAfter is how long a subscription must have been served for its next failure to count as the first.
	steadyAfter = time.Minute
	// If restAfter owners of a subscription crash within restWindow, it rests: no worker gets it for a while. After the
	// first rest, a single crash causes the next.
	restAfter  = 3
	restWindow = 10 * time.Minute
	// maxRests is how many pauses after crashes end by themselves. The next one lasts until an operator resumes the
	// subscription.
	maxRests = 5
)

// fail records a refusal or a timed-out start. It revokes the subscription instead of freeing it, because a late
// start may still succeed.
func (o *ownership) fail(reason string) {
	if o.Phase == model.PhaseServing && o.d.Now.Sub(o.Since) >= steadyAfter {
		o.Failures = 0
	}
	o.NotBefore = o.d.Now.Add(min(time.Second<<min(o.Failures, 10), maxRetryWait)).UTC()
	o.Failures++
	o.FailedOn = o.Owner.ID
	o.Failure = reason
	o.revoke("")
}

// forgetFailures resets the counters from which the waits double.
func forgetFailures(x *state.Placement) {
	x.Rests = 0
	x.Failures = 0
	x.FailedOn = ""
	x.Failure = ""
}

// countLoss records that the owner crashed. After repeated crashes, it keeps the subscription from all workers for a
// while.
func (o *ownership) countLoss(p *state.Peer) {
	// A worker that was already dead when it got the subscription cannot have crashed because of it.
	if o.Phase == model.PhaseStarting && p.LastSeen.Before(o.Since.Add(-o.r.Timeout(o.Group)/2)) {
		return
	}
	o.Losses = append(o.recentLosses(), state.OwnerLoss{Process: o.Owner, At: o.d.Now.UTC(), Version: p.Version()})
	o.Losses = o.Losses[max(0, len(o.Losses)-restAfter):]
	if o.Rests == 0 && len(o.Losses) < restAfter {
		return
	}
	o.Resting = true
	o.NotBefore = time.Time{}
	if o.Rests < maxRests {
		o.NotBefore = o.d.Now.Add(time.Minute << o.Rests).UTC()
	}
	o.Rests++
}

// returned reports whether a lost owner sends heartbeats again, which proves that it did not crash.
func (o *ownership) returned(l state.OwnerLoss) bool {
	p := o.peer(l.ID)
	return p.Placed() && p.Process() == l.Process
}

func (o *ownership) recentLosses() (recent []state.OwnerLoss) {
	for _, l := range o.Losses {
		if o.d.Now.Sub(l.At) <= restWindow && !o.returned(l) {
			recent = append(recent, l)
		}
	}
	return recent
}
