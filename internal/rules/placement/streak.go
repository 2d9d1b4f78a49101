package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription's streak is its bad runs since a run last proved healthy. This table shows how the streak changes.
//
//	when                                                        the streak
//	----------------------------------------------------------  -------------------------------------------
//	the handler fails, or does not start in time                grows
//	the owner crashes                                           grows, unless it had died before the grant
//	a process that seemed to have crashed is back               loses that crash
//	a heartbeat reports a run that has lasted long enough       ends: see state.Placement.ProvedBy
//	a step succeeds after a failed run                          ends: see provedByStep
//	an operator resumes the subscription                        ends, and all bad runs are forgotten
//
// Time alone ends no streak, because the owner may be dead.

// addBadRun adds a run that has just ended to the streak.
func (o *ownership) addBadRun(run *state.Run) *state.BadRun {
	bad := state.BadRun{
		Process: run.Process, At: o.d.Now.UTC(), Version: run.Version, StartedAt: run.StartedAt, Token: run.Token,
		Failed: run.End == model.RunFailed,
	}
	if !run.ReadyAt.IsZero() {
		bad.Lasted = run.EndedAt.Sub(run.ReadyAt)
	}
	o.noteSetback(run, o.Reason)
	o.keepBadRun(bad)
	o.Streak = min(o.Streak+1, len(o.BadRuns))
	o.judgeVersion(o.NewConfig)
	return o.LastOfStreak()
}

// keepBadRun drops the oldest bad run if there are too many, but never the first of the streak.
func (o *ownership) keepBadRun(bad state.BadRun) {
	o.BadRuns = append(slices.Clone(o.BadRuns), bad)
	switch {
	case o.Streak >= state.MaxBadRuns:
		o.BadRuns = slices.Delete(o.BadRuns, 1, 2)
	case len(o.BadRuns) > state.MaxBadRuns:
		o.BadRuns = o.BadRuns[1:]
	}
}

// checkProof ends the streak, and clears the marks, if the owner's newest heartbeat proves the run healthy.
func (o *ownership) checkProof(owner *state.Peer) {
	succeeded := o.Unproved() && o.hasSucceeded()
	if o.Unproved() && !succeeded && slices.Contains(owner.Worker.Unproved, o.Subscription) {
		o.expects(time.Time{}, "Its run can prove healthy only after a step has succeeded.")
		return
	}
	if o.TriesAgain() {
		o.expects(o.Since.Add(o.Marks.Proof), "Its run clears its marks on the new version, with the next heartbeat.")
	}
	if o.Phase == model.PhaseServing && o.Streak > 0 {
		o.expects(o.ProofDue(), "Its run proves healthy and ends its streak, with the next heartbeat.")
		o.wakeIfOutageEnded()
	}
	if o.ClearedBy(owner.LastSeen) || succeeded && o.Marks != nil && o.Marks.Reshaped {
		o.Marks = nil
	}
	if proved := o.ProvedBy(owner.LastSeen) || succeeded && o.provedByStep(); !proved {
		return
	}
	if o.Blame() == state.WholeBlame { // so its crash had another cause, which has ended
		o.d.EndTrial(o.Group)
	}
	o.d.QueueRecovery(o.Group, o.StreakRuns()[0].At)
	o.Streak = 0
	o.SignAt = time.Time{}
	o.Failures = 0
	o.RetryingSince = time.Time{}
	o.RestCount = 0
}

// provedByStep reports whether a success ends the streak, also one that began with a lost node. One success does not
// show that an old version does better than the one with the marks.
func (o *ownership) provedByStep() bool {
	return o.Streak > 0 && o.LastOfStreak().Failed && !o.BackOnOld()
}

// provesRun reports whether a heartbeat ends the streak or clears the marks of one of its sender's subscriptions.
func provesRun(s *state.State, now time.Time, hb *model.Heartbeat) bool {
	for x := range s.Placements.Unproved(hb.Group, hb.InstanceID) {
		if (x.ProvedBy(now) || x.ClearedBy(now)) && !slices.Contains(hb.Unproved, x.Subscription) {
			return true
		}
	}
	return false
}

// pardonReturned forgets each crash whose process is sending heartbeats again. That process was only unreachable.
func (o *ownership) pardonReturned() {
	for i, run := range slices.Backward(o.BadRuns) {
		if p := o.peer(run.ID); run.Failed || !p.Placed() || p.Process() != run.Process {
			continue
		}
		if i >= len(o.BadRuns)-o.Streak {
			o.Streak--
		}
		o.keepMarks(func(at time.Time) bool { return !at.Equal(run.At) })
		o.BadRuns = slices.Concat(o.BadRuns[:i], o.BadRuns[i+1:])
		o.correctCrash(run.Token)
		if o.Resting {
			o.RestCount--
			o.endBackoff()
		}
	}
}

// forgetOldRuns drops the bad runs that no longer lengthen a proof. It keeps them all during a streak.
func (o *ownership) forgetOldRuns() {
	if o.Streak > 0 {
		return
	}
	o.Exempt = false
	for len(o.BadRuns) > 0 && !o.waitsUntil(o.BadRuns[0].At.Add(state.LoopWindow), housekeeping) {
		o.BadRuns = o.BadRuns[1:]
	}
	if len(o.BadRuns) == 0 {
		o.BadRuns = nil
		o.ReportedAt = time.Time{}
	}
}
