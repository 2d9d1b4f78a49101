package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// addBadRun adds a run that has just ended to the streak.
func (o *placementUpdate) addBadRun(run *state.Run) {
	bad := failures.BadRun{
		Process: run.Process, At: o.d.Now.UTC(), Version: run.Version, StartedAt: run.StartedAt, Token: run.Token,
		Failed: run.End == model.RunFailed,
	}
	if !run.ReadyAt.IsZero() {
		bad.Lasted = run.EndedAt.Sub(run.ReadyAt)
	}
	if !bad.Failed {
		bad.HeldBefore = o.loadBeforeCrashes(&bad)
	}
	o.recordSetback(run, o.Reason)
	o.Add(bad)
	o.judgeVersion(o.NewConfig)
}

// checkRunHealthy ends the failure streak, and clears the failures on the new version, if the owner's newest heartbeat
// shows that the run is healthy.
func (o *placementUpdate) checkRunHealthy(owner *state.Peer) {
	succeeded := o.FailureStatus().Unproved() && o.hasSucceeded()
	// A periodic step does nothing between its runs, so merely staying up does not show that it is healthy.
	if o.FailureStatus().Unproved() && !succeeded && slices.Contains(owner.Placement.Unproved, o.Subscription) {
		o.expects(time.Time{}, "Its run can prove healthy only after a step has succeeded.")
		return
	}
	if o.FailureStatus().RetriesNewVersion() {
		o.expects(o.Since.Add(o.VersionFailures.Proof), "Its run clears its marks on the new version, with the next heartbeat.")
	}
	if o.Phase == model.PhaseServing && o.Streak > 0 {
		o.expects(o.FailureStatus().HealthyAt(), "Its run proves healthy and ends its streak, with the next heartbeat.")
		o.retryOthersIfOutageEnded()
	}
	if recovery, ended := o.FailureStatus().ApplyHeartbeat(owner.LastSeen, succeeded); ended {
		if recovery.EndsTrial {
			// The crash had another cause, so the other suspects need not be tested.
			o.d.EndTrial(o.Group)
		}
		// Subscriptions that began to fail at the same time can probably work again too.
		o.d.QueueRecovery(o.Group, recovery.Onset)
	}
}

// provesRunHealthy reports whether a heartbeat shows that one of its sender's recently failed subscriptions is healthy
// again.
func provesRunHealthy(s *state.State, now time.Time, hb *model.Heartbeat) bool {
	unproved := hb.Unproved // the loop's body is a closure, and would move each heartbeat to the heap
	for x := range s.Placements.Unproved(hb.Group, hb.InstanceID) {
		standing := x.FailureStatus()
		if (standing.ProvedHealthyBy(now) || standing.NewVersionClearedBy(now)) &&
			!slices.Contains(unproved, x.Subscription) {
			return true
		}
	}
	return false
}

// withdrawFalseCrashes forgets each crash whose process is sending heartbeats again. That process was only unreachable.
func (o *placementUpdate) withdrawFalseCrashes() {
	for i, run := range slices.Backward(o.BadRuns) {
		// A process that is back has not crashed.
		if p := o.peer(run.ID); run.Failed || !p.Placed() || p.Process() != run.Process {
			continue
		}
		o.correctCrash(run.Token)
		if restEnded := o.WithdrawCrash(i); restEnded {
			o.endBackoff()
		}
	}
}
