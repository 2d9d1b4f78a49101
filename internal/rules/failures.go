package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription can fail in two ways, and each has its own wait before the next grant:
//
//   - A worker refuses it, or does not start it in time. The wait doubles from one second.
//   - Its owners crash. The subscription may be the cause, so no worker gets it for a while. This wait is called
//     a rest, and doubles from one minute.
//
// The waits are computed from stored counters, so that they survive a failover.
const (
	// maxRetryWait caps the wait after a failed start.
	maxRetryWait = 5 * time.Minute
	// steadyAfter is how long a subscription must run without failing before its backoff is reset.
	steadyAfter = time.Minute
	// If restAfter owners of a subscription crash within restWindow, no worker gets the subscription for a while. After
	// that, each further crash causes another wait.
	restAfter  = 3
	restWindow = 10 * time.Minute
	// maxRests is how many times a subscription that crashes its owners is retried automatically. After that, an
	// operator must resume it.
	maxRests = 5
)

// failStart records that the owner refused the subscription, or did not start it in time. It tells the owner to stop,
// because a late start could still succeed.
func (o *ownership) failStart(reason string) {
	if o.Phase == model.PhaseServing && o.d.Now.Sub(o.Since) >= steadyAfter {
		o.Failures = 0
	}
	o.NotBefore = o.d.Now.Add(min(time.Second<<min(o.Failures, 10), maxRetryWait)).UTC()
	o.Failures++
	o.FailedOn = o.Owner.ID
	o.Failure = reason
	o.revoke("", model.RunFailed, reason)
	o.recordRun(o.d.Now)
}

// forgetFailures clears a subscription's history of failed starts and crashes, so that its backoff starts from the
// beginning.
func forgetFailures(x *state.Placement) {
	x.RestCount = 0
	x.Failures = 0
	x.FailedOn = ""
	x.Failure = ""
}

// crash records that the owner crashed. After repeated crashes, it puts the subscription on hold for a while.
func (o *ownership) crash(p *state.Peer) {
	o.noteEnd(model.RunCrashed, "")
	o.recordRun(p.LastSeen)
	// Do not blame the subscription if the worker had died before the subscription was given to it.
	if o.Phase == model.PhaseStarting && p.LastSeen.Before(o.Since.Add(-o.r.Timeout(o.Group)/2)) {
		return
	}
	loss := state.OwnerLoss{Process: o.Owner, At: o.d.Now.UTC(), Version: p.Version(), Token: o.Token}
	o.CrashedOwners = append(o.recentLosses(), loss)
	o.CrashedOwners = o.CrashedOwners[max(0, len(o.CrashedOwners)-restAfter):]
	if o.RestCount == 0 && len(o.CrashedOwners) < restAfter {
		return
	}
	o.Resting = true
	o.NotBefore = time.Time{}
	if o.RestCount < maxRests {
		o.NotBefore = o.d.Now.Add(time.Minute << o.RestCount).UTC()
	}
	o.RestCount++
}

// ownerReturned reports whether a process that seemed to have crashed is sending heartbeats again.
func (o *ownership) ownerReturned(l state.OwnerLoss) bool {
	p := o.peer(l.ID)
	return p.Placed() && p.Process() == l.Process
}

func (o *ownership) recentLosses() (recent []state.OwnerLoss) {
	for _, l := range o.CrashedOwners {
		if o.d.Now.Sub(l.At) <= restWindow && !o.ownerReturned(l) {
			recent = append(recent, l)
		}
	}
	return recent
}
