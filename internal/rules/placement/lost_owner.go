package placement

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// silenceBeforeStop returns how long a worker that sends no heartbeat counts as running.
func (r Rules) silenceBeforeStop(d *state.Draft, group string) time.Duration {
	if d.Workloads.Of(group).StopWhenCutOff {
		return r.Timeout(d, group) + cutOffMargin
	}
	return r.Timeout(d, group)
}

// cutOffMargin is extra time for a worker that has lost its connection to stop its subscriptions. It is added to the
// heartbeat timeout.
const cutOffMargin = 2 * time.Second

// loseOwner handles an owner that finished, turned stale, restarted, was removed or no longer sends can_serve.
// p is the current record under the owner's instance id, or nil.
func (o *placementUpdate) loseOwner(p *state.Peer) {
	same := p != nil && p.Process() == o.Owner
	var drain *state.Drain
	if p != nil {
		drain = cmp.Or(p.Drain, p.UndoneDrain)
	}
	drained := drain != nil && drain.Incarnation == o.Owner.Incarnation && (!same || p.Drain != nil)
	finished := drained && !drain.FinishedAt.IsZero()
	optedOut := same && !p.Gone()
	if o.StoppedBy.IsZero() { // this is the first evaluation since the loss
		o.Crashed = !drained && !optedOut
		if o.Crashed && o.RemovedToken != o.Token {
			o.CutOff = cmp.Or(o.CutOff, state.RunHolder{ID: o.Owner.ID, Token: o.Token})
			o.LostIn = o.d.Number
		}
		switch {
		case o.Phase == model.PhaseStopping: // the run was ending anyway
		case drained:
			o.setRunEnd(model.RunDrained, "")
		case optedOut:
			o.setRunEnd(model.RunRemoved, "the worker no longer sends can_serve")
		case p == nil:
			o.setRunEnd(model.RunRemoved, "the worker was forgotten")
		default:
			o.crash(p)
		}
		if mayRun := p == nil || o.workload.StopWhenCutOff; mayRun && !optedOut && !finished {
			o.revoke(o.Next, o.Run.End, o.Run.Detail)
			o.StoppedBy = o.lostOwnerStopsBy(same).UTC()
		}
	}
	if !finished && o.waitsUntil(o.StoppedBy, "Its cut-off owner counts as stopped.") {
		return
	}
	if !optedOut {
		o.awaitReturn()
	}
	o.makeFree()
}

// detectCrashBetweenRuns marks a subscription as crashed if the last worker that offered it crashed while it was
// waiting for a retry. That is common in an outage, where handlers fail before their processes exit.
func (o *placementUpdate) detectCrashBetweenRuns() {
	if o.Owned() || o.wanted || o.OfMember {
		return
	}
	// Without this flag, the subscription would be retired, and its alarm would end.
	if last := o.peer(o.Last); last != nil && last.Status == model.StatusStale && last.Drain == nil {
		o.Crashed = true
	}
}

// isOrphaned reports whether the subscription has an unresolved orphan, or was dropped and is about to get one.
func (o *placementUpdate) isOrphaned() bool {
	return peers.PeerWithOrphan(o.d, o.key()) != nil || o.d.Peers.Dropped(o.Group, o.Subscription)
}

// lostOwnerStopsBy returns when a lost owner that may still run counts as stopped. It has not timed out if its record
// was removed, or if a new process has its id.
func (o *placementUpdate) lostOwnerStopsBy(timedOut bool) time.Time {
	if timedOut {
		return o.d.Now.Add(cutOffMargin)
	}
	timesOut, known := o.d.TimeoutsOfRemoved[state.Name(o.Group, o.Owner.ID)]
	switch {
	case !known:
		silence := o.r.silenceBeforeStop(o.d, o.Group)
		if p := o.peer(o.Owner.ID); p != nil { // the old process may not know that the timeout is shorter now
			silence += peers.Rules{Config: o.r.Config}.TimeoutOf(o.d, p) - o.r.Timeout(o.d, o.Group)
		}
		return o.d.Now.Add(silence)
	case o.workload.StopWhenCutOff:
		return timesOut.Add(cutOffMargin)
	}
	return timesOut
}

// mayAwaitReturn reports whether the subscription should wait for its last owner to restart. A failing subscription
// does not, because that worker may be the cause, and neither does one that an operator wants elsewhere.
func (o *placementUpdate) mayAwaitReturn() bool {
	sentAway := o.peer(o.Last).Cordoned() || o.PinnedTo != "" && o.PinnedTo != o.Last
	// A failing subscription may be what keeps its worker from returning.
	return o.workload.ReturnWithin > 0 && !o.Failing() && !sentAway
}

// awaitReturn keeps the subscription free for return_within, so that its departed owner can restart and get it back.
func (o *placementUpdate) awaitReturn() {
	if o.mayAwaitReturn() && !o.Resting && o.NotBefore.IsZero() {
		o.NotBefore = o.d.Now.Add(o.workload.ReturnWithin).UTC()
		o.AwaitsReturn = true
	}
}

// handleReplacedOwner applies the transitions of a subscription whose owner was replaced while it was reachable.
func (o *placementUpdate) handleReplacedOwner(p *state.Peer, replaced *state.ReplacedProcess) {
	const cause = "a new process has the worker's id"
	switch {
	case replaced.Stopped:
		o.setRunEnd(model.RunRestarted, cause)
		o.awaitReturn()
		o.makeFree()
	case !o.waitsUntil(peers.ReplacedDeadline(o.d, replaced),
		"Its replaced owner counts as crashed, unless it answers."):
		o.loseOwner(p)
	case replaced.Stopping && o.Phase != model.PhaseStopping:
		o.revoke("", model.RunRestarted, cause)
	case replaced.Stopping:
		o.StoppedBy = time.Time{} // the process is reachable, so it will report its stop
	}
}
