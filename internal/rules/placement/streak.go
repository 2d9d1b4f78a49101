package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// addBadRun adds a run that has just ended to the streak.
func (o *ownership) addBadRun(run *state.Run) {
	bad := failures.BadRun{
		Process: run.Process, At: o.d.Now.UTC(), Version: run.Version, StartedAt: run.StartedAt, Token: run.Token,
		Failed: run.End == model.RunFailed,
	}
	if !run.ReadyAt.IsZero() {
		bad.Lasted = run.EndedAt.Sub(run.ReadyAt)
	}
	if !bad.Failed {
		bad.HeldBefore = o.heldBefore(&bad)
	}
	o.noteSetback(run, o.Reason)
	o.Add(bad)
	o.judgeVersion(o.NewConfig)
}

// checkProof ends the streak, and clears the marks, if the owner's newest heartbeat proves the run healthy.
func (o *ownership) checkProof(owner *state.Peer) {
	succeeded := o.Standing().Unproved() && o.hasSucceeded()
	// A periodic step does nothing between its runs, so lasting proves nothing.
	if o.Standing().Unproved() && !succeeded && slices.Contains(owner.Placement.Unproved, o.Subscription) {
		o.expects(time.Time{}, "Its run can prove healthy only after a step has succeeded.")
		return
	}
	if o.Standing().TriesAgain() {
		o.expects(o.Since.Add(o.Marks.Proof), "Its run clears its marks on the new version, with the next heartbeat.")
	}
	if o.Phase == model.PhaseServing && o.Streak > 0 {
		o.expects(o.Standing().ProofDue(), "Its run proves healthy and ends its streak, with the next heartbeat.")
		o.wakeIfOutageEnded()
	}
	if recovery, ended := o.Standing().Prove(owner.LastSeen, succeeded); ended {
		if recovery.EndsTrial {
			// The cause was shared, so the waiting suspects need no trials of their own.
			o.d.EndTrial(o.Group)
		}
		// Subscriptions that began to fail at the same time can probably work again too.
		o.d.QueueRecovery(o.Group, recovery.Onset)
	}
}

// provesRun reports whether a heartbeat ends the streak or clears the marks of one of its sender's subscriptions.
func provesRun(s *state.State, now time.Time, hb *model.Heartbeat) bool {
	for x := range s.Placements.Unproved(hb.Group, hb.InstanceID) {
		standing := x.Standing()
		if (standing.ProvedBy(now) || standing.ClearedBy(now)) && !slices.Contains(hb.Unproved, x.Subscription) {
			return true
		}
	}
	return false
}

// pardonReturned forgets each crash whose process is sending heartbeats again. That process was only unreachable.
func (o *ownership) pardonReturned() {
	for i, run := range slices.Backward(o.BadRuns) {
		// A process that is back has not crashed.
		if p := o.peer(run.ID); run.Failed || !p.Placed() || p.Process() != run.Process {
			continue
		}
		o.correctCrash(run.Token)
		if restEnded := o.Pardon(i); restEnded {
			o.endBackoff()
		}
	}
}
