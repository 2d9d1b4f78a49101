package placement

import (
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// placementUpdate applies the phase transitions to one subscription. Its methods change a copy of the record, which
// the caller then stores.
type placementUpdate struct {
	*state.Placement

	r        Rules
	d        *state.Draft
	workload model.Workload
	// wanted is true if the subscription is declared, or offered by a healthy worker.
	wanted bool
	// chosen is the id of the worker that was selected as the next owner, and chosenFor is the reason.
	chosen    string
	chosenFor state.Reason
	// next collects what will happen to the subscription. It is nil unless Explain is running.
	next *[]UpcomingStep
}

// placementOf returns a subscription's stored placement. If there is none, but the subscription should run, it returns
// a new placement without an owner. If the subscription is unknown, it returns nil.
func placementOf(d *state.Draft, group, sub string) *state.Placement {
	if x := d.Placements.Get(state.Name(group, sub)); x != nil || !d.Wanted(group, sub) {
		return x
	}
	x := newPlacement(d, group, sub)
	x.AwaitsDeploy = d.Workloads.Declares(group, sub) && !d.AnyOffer(group, sub) &&
		d.Peers.CountWithStatus(group, model.StatusHealthy) > 0 &&
		len(d.Runs.Of(group, sub)) == 0 && len(d.WatchedSetsOf(group, sub)) == 0
	return x
}

func newPlacement(d *state.Draft, group, sub string) *state.Placement {
	return &state.Placement{Group: group, Subscription: sub, Phase: model.PhaseFree, Since: d.Now.UTC()}
}

func (r Rules) newPlacementUpdate(d *state.Draft, x *state.Placement) *placementUpdate {
	return &placementUpdate{
		Placement: new(*x), r: r, d: d, workload: d.Workloads.Of(x.Group), wanted: d.Wanted(x.Group, x.Subscription),
	}
}

// reconcile advances a subscription by at most one phase. If the record changes, it is queued to be evaluated again.
func (o *placementUpdate) reconcile(events *eventBatch, badRuns *failureBatch) {
	d := o.d
	name := o.Name()
	knownRuns := len(d.EndedRuns())
	// Clear the fields that the steps below compute from scratch.
	o.Waiting = false
	o.Retired = false
	o.Due = time.Time{}
	if o.VersionFailures != nil {
		o.DropVersionFailures(d.Rollouts.Current(o.Group).ForFailureRules())
	}
	o.withdrawFalseCrashes()
	o.endWaits(events)
	o.applyMemberChange()
	o.updateUnsavedAlarm()
	o.checkPreparer()
	o.detectCrashBetweenRuns()
	switch {
	case o.Owned():
		o.checkOwner()
	case o.Pause != nil:
		o.Next = ""
		d.EnqueueOrphans(o.Group, o.Subscription)
	case o.wanted, (o.Crashed || o.awaitsAnyWorker()) && o.isOrphaned():
		o.place()
	default:
		o.retire()
		if !o.Retired {
			d.PutPlacement(name, nil)
			return
		}
	}
	o.reportBadRuns(d.EndedRuns()[knownRuns:], badRuns)
	o.checkPin()
	o.waitsUntil(o.Expire(d.Now), housekeeping)
	o.updateDowntime()
	o.updatePostponedStall()
	if !reflect.DeepEqual(o.Placement, d.Placements.Get(name)) {
		d.PutPlacement(name, o.Placement)
	}
}

func (o *placementUpdate) key() model.SubscriptionKey {
	return model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
}

func (o *placementUpdate) peer(id string) *state.Peer { return o.d.Peers.Get(state.Name(o.Group, id)) }

// awaitsAnyWorker reports whether nobody offers the subscription only because the group has no worker. That is no sign
// that it should end, because a deploy may have stopped the old workers and failed to start the new ones.
func (o *placementUpdate) awaitsAnyWorker() bool {
	return !o.OfMember && !o.workload.ScalesToZero() && o.d.Peers.CountWithStatus(o.Group, model.StatusHealthy) == 0
}

// retire prepares the deletion of a subscription that has no owner and should no longer run. If the record is still
// needed, as to resolve its orphans, it is kept for now, and marked as Retired.
func (o *placementUpdate) retire() {
	o.Next = ""
	// A peer that picks its own subscriptions could still claim this subscription. So leave the orphans unresolved if
	// the group has such peers.
	if o.OfMember || !o.Crashed && o.d.Peers.CountHealthyWatched(o.Group) == 0 {
		o.Retired = o.d.EnqueueOrphans(o.Group, o.Subscription) || o.neededAfterRestore()
	}
	// Keep the record, because a peer that still runs it may leave an orphan.
	if o.OfMember && len(o.d.Peers.Runners(o.Group, o.Subscription, 1)) > 0 {
		o.Retired = true
	}
}

// checkOwner applies the transitions of a subscription that has an owner.
func (o *placementUpdate) checkOwner() {
	p := o.peer(o.Owner.ID)
	switch replaced := p.FindReplaced(o.Owner.Incarnation); {
	case o.workload.WatchOnly:
		o.setRunEnd(model.RunRemoved, "the workload has turned placement off")
		o.makeFree()
		return
	case o.d.HasVoidOwner(o.Placement):
		o.endVoidRun(p)
		return
	case replaced != nil:
		o.handleReplacedOwner(p, replaced)
		return
	case !p.Placed() || p.Process() != o.Owner:
		o.loseOwner(p)
		return
	}
	o.StoppedBy = time.Time{} // the owner is reachable, so it will report its stop
	informed := p.Placement.SeenRevision >= o.ListRevision
	if informed {
		o.CutOff = state.RunHolder{}
		o.LostIn = 0
	}
	reported := slices.Contains(p.Reported, o.Subscription)
	reason, refuses := p.Placement.Refusals[o.Subscription]
	unfit, why := o.whyOwnerMustStop(p)
	o.dropExtraStep()
	switch {
	case o.Phase == model.PhaseStopping:
		// The owner counts as stopped only if it has seen the order to stop, and no longer reports the subscription. An
		// owner that has not seen that order may be about to start.
		o.expects(time.Time{}, "It is free when its owner reports that it has stopped.")
		if informed && !p.Runs(o.Subscription) {
			if p.Gone() {
				o.awaitReturn()
			}
			o.makeFree()
		}
	case refuses && informed:
		o.fail(reason)
	case o.Pause != nil:
		o.revoke("", model.RunPaused, o.Pause.Reason)
	case unfit != "":
		o.revoke(o.Preparer(), unfit, why)
	case p.Gone() && o.Phase == model.PhaseServing && !reported:
		o.revoke(o.Preparer(), model.RunDrained, "")
	case needsNewToken(&o.d.State, o.Placement, p, reported):
		o.replaceToken(p)
	default:
		o.advancePreparation(p)
		switch {
		case o.Preparation != nil:
		case p.Gone():
			o.handOver(p)
		case p.Cordon != nil:
			o.leaveCordoned()
		case o.VersionFailures != nil:
			o.tryNewVersion()
		}
		o.updatePhaseFromHeartbeat(informed, reported)
		o.checkRunHealthy(p)
	}
}

// updatePhaseFromHeartbeat switches a subscription between starting and serving, according to its owner's newest
// heartbeat. If informed is true, the owner knows that it owns the subscription. If reported is true, the owner is
// running it.
func (o *placementUpdate) updatePhaseFromHeartbeat(informed, reported bool) {
	starting := o.Phase == model.PhaseStarting
	serving := o.Phase == model.PhaseServing
	switch {
	case starting && informed && reported:
		o.enterPhase(model.PhaseServing)
		if o.Streak > 0 {
			o.SignAt = o.Since.Add(failures.RecoverySignAfter)
		}
		if o.Run.ReadyAt.IsZero() {
			o.Run.ReadyAt = o.Since
			o.countGap()
		}
	case starting && !o.waitsUntil(o.Since.Add(o.workload.StartWithin), "The start times out."):
		o.fail("the start took longer than start_within")
	case serving && !reported:
		o.enterPhase(model.PhaseStarting)
	case serving && (o.RestCount > 0 || o.FailedOn != "") &&
		!o.waitsUntil(o.Since.Add(failureWindow), housekeeping):
		o.ResetBackoff()
	}
}

// whyOwnerMustStop returns why the owner must give up the subscription. The end is "" if the owner may keep it.
func (o *placementUpdate) whyOwnerMustStop(p *state.Peer) (end model.RunEnd, detail string) {
	if o.isRemovedMember() {
		return model.RunRemoved, memberRemoved
	}
	offerKnown := !p.Gone() && o.d.Offers.Get(state.Name(o.Group, p.Placement.OfferID)) != nil
	if offerKnown && !o.d.Offered(o.Group, p.Placement.OfferID, o.Subscription) {
		return model.RunRemoved, "the worker no longer offers it"
	}
	if o.d.Placements.Count(o.Group, p.ID) > p.Placement.Capacity {
		return model.RunMoved, "the worker is over its capacity"
	}
	servesByRight := func(by *state.Peer) bool {
		return by.Placement == nil && peers.Serves(by, o.Subscription) && by.YieldRanks[o.Subscription] == 0
	}
	if o.d.Peers.CountHealthyWatched(o.Group) > 0 &&
		slices.ContainsFunc(runnersOf(&o.d.State, o.Placement), servesByRight) {
		return model.RunMoved, "a worker without can_serve runs it"
	}
	return "", ""
}

// lastWorkerWait is how long a draining owner keeps a subscription that no healthy worker can serve. Docker and
// supervisord send SIGKILL after 10 s, so the owner still has most of that time to stop.
const lastWorkerWait = 3 * time.Second

// handOver tells a draining owner to stop a subscription. If the other workers that can serve it have no room, the
// owner keeps serving it for now.
func (o *placementUpdate) handOver(owner *state.Peer) {
	if o.mayAwaitReturn() || !o.wanted || takeover.HeldByClaim(&o.d.State, o.Name()) {
		o.revoke("", model.RunDrained, "")
		return
	}
	to := o.bestWorker(choice.ToRun)
	switch {
	case to != nil && (!to.Placement.Prepares || o.mustLeave(owner)):
		o.revoke(to.ID, model.RunDrained, "")
	case to != nil && o.PrepareAfter.IsZero():
		o.moveTo(to, "")
	case to != nil: // the move waits after a failed preparation
	// With no successor in sight, the last worker must still stop before its supervisor's SIGKILL.
	case o.d.AnyOffer(o.Group, o.Subscription) && o.d.Peers.TotalCapacity(o.Group) > 0,
		o.waitsUntil(owner.Since.Add(lastWorkerWait), "Its draining owner stops it without a successor."):
		o.Waiting = true
	default:
		o.revoke("", model.RunDrained, "")
	}
}

func (o *placementUpdate) enterPhase(phase model.Phase) {
	if o.Owned() {
		o.Run = o.CurrentRun().RunState // copy it first, because CurrentRun may derive times from Since
	}
	if o.Phase == model.PhaseStarting {
		o.StartEndedAt = o.d.Now.UTC()
	}
	o.Phase = phase
	o.SignAt = time.Time{}
	o.Since = o.d.Now.UTC()
}

// grant makes a worker the subscription's owner, with a fencing token above all earlier ones.
func (o *placementUpdate) grant(to *state.Peer) {
	o.enterPhase(model.PhaseStarting)
	o.Owner = to.Process()
	o.Run = state.RunState{Version: to.Version(), StartedAt: to.UnlabelledStart(), GrantedAt: o.Since}
	o.Last = to.ID
	o.setNext(to.ID)
	o.Reason = o.NextReason
	o.ListRevision = o.d.Number
	o.Token = max(o.d.Number, takeover.HighestToken(&o.d.State, o.Name())+1)
	o.Abandoned = slices.DeleteFunc(slices.Clone(o.Abandoned), func(a state.Process) bool { return a == o.Owner })
	o.NotBefore = time.Time{}
	o.AwaitsReturn = false
	o.Next = ""
	o.Preparation = nil
	o.PrepareAfter = time.Time{}
	o.Crashed = false
}

// revoke orders the owner to stop the subscription. next is the id of the chosen successor, or "".
func (o *placementUpdate) revoke(next string, end model.RunEnd, detail string) {
	o.setRunEnd(end, detail)
	o.enterPhase(model.PhaseStopping)
	o.ListRevision = o.d.Number
	o.setNext(next)
	o.Patient = o.canWaitForStep(end)
}

// makeFree removes the subscription's owner. The owner has stopped, or the rules no longer wait for it.
func (o *placementUpdate) makeFree() {
	o.excludeStopFromDowntime()
	o.enterPhase(model.PhaseFree)
	o.closeRun()
	o.Owner = state.Process{}
	o.Patient = false
	o.StoppedBy = time.Time{}
}
