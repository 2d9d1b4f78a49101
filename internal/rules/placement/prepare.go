package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// In a planned move to a worker that can prepare, that worker loads the subscription while the owner still serves it.
// The phases and the tokens are those of every other move: only the revocation comes later.
//
//	when                                                       the preparation
//	---------------------------------------------------------  -----------------------------------------------
//	balancing, a drain, a cordon or an operator moves it       begins, and the owner serves on
//	the successor lists it in prepared                         continues, and the owner is told to stop
//	the owner no longer serves it, or is halfway in a drain    the same
//	the owner crashes                                          continues: the successor keeps its head start
//	the successor gets the grant                               ends
//	the successor drains, or no longer offers it               is cancelled
//	the subscription is paused, removed or gets a new config   is cancelled
//	the cordon that began it is withdrawn                      is cancelled
//	the successor refuses it, crashes or exceeds start_within  fails, and the next move waits

// moveTo begins a planned move. cause is "" for a drain.
func (o *placementUpdate) moveTo(to *state.Peer, cause string) {
	// A subscription that has recently failed is moved at once, because its run is not worth keeping while the
	// successor preloads.
	if !to.Placement.Prepares || o.Phase != model.PhaseServing || o.Streak > 0 {
		o.revokeFor(to.ID, cause)
		return
	}
	o.setNext(to.ID)
	o.Preparation = &state.Preparation{
		By: to.Process(), Version: to.Version(), StartedAt: to.UnlabelledStart(), Revision: o.d.Number,
		Since: o.d.Now.UTC(), Cause: cause,
	}
}

func (o *placementUpdate) revokeFor(next, cause string) {
	end := model.RunMoved
	if cause == "" {
		end = model.RunDrained
	}
	o.revoke(next, end, cause)
}

// checkPreparer ends a preparation whose worker can no longer take the subscription.
func (o *placementUpdate) checkPreparer() {
	if !o.waitsUntil(o.PrepareAfter, "The wait after a failed preparation ends.") {
		o.PrepareAfter = time.Time{}
	}
	if o.Preparation == nil {
		return
	}
	p := o.peer(o.Preparer())
	switch {
	case p != nil && (p.Status == model.StatusStale || p.Process() != o.Preparation.By):
		o.failPreparation(model.RunCrashed, "its worker was lost")
	case !p.Eligible() || !p.Placement.Prepares || !o.d.Offered(o.Group, p.Placement.OfferID, o.Subscription):
		o.cancelPreparation()
	default:
		if reason, refuses := p.Placement.Refusals[o.Subscription]; refuses {
			o.failPreparation(model.RunFailed, reason)
		}
	}
}

func (o *placementUpdate) cancelPreparation() {
	if o.Preparation != nil {
		o.Preparation = nil
		o.Next = ""
	}
}

// advancePreparation tells the owner to stop once its successor has prepared, or waiting no longer helps.
func (o *placementUpdate) advancePreparation(owner *state.Peer) {
	if o.Preparation == nil {
		return
	}
	prepared := slices.Contains(o.peer(o.Next).Placement.Prepared, o.Subscription)
	timeout := model.Later(o.Preparation.Since.Add(o.workload.StartWithin), o.d.QuietUntil)
	switch {
	case o.Preparation.ForCordon && owner.Eligible():
		o.cancelPreparation()
	case prepared, o.Phase != model.PhaseServing, o.mustLeave(owner):
		o.revokeFor(o.Next, o.Preparation.Cause)
	case !o.waitsUntil(timeout, "The preparation times out."):
		o.failPreparation(model.RunFailed, "it took longer than start_within")
	}
}

// mustLeave reports whether an owner has used half of its drain time. The client packages stop their handlers by
// themselves at that point.
func (o *placementUpdate) mustLeave(owner *state.Peer) bool {
	if owner.Status != model.StatusDraining {
		return owner.Gone()
	}
	// The second half of the drain is for the owner's own stop.
	halfway := owner.Since.Add(owner.Drain.Deadline.Sub(owner.Since) / 2)
	return !o.waitsUntil(halfway, "Its draining owner stops it, even if no successor has prepared.")
}

// failPreparation records a failed preload against the next owner and its version. It starts no failure streak, because
// the current owner keeps serving.
func (o *placementUpdate) failPreparation(end model.RunEnd, reason string) {
	failed := o.Preparation
	o.cancelPreparation()
	now := o.d.Now.UTC()
	run := state.Run{
		Group: o.Group, Subscription: o.Subscription, Process: failed.By, Token: failed.Revision, EndedAt: now,
		Preparation: true,
		RunState: state.RunState{
			Version: failed.Version, GrantedAt: failed.Since, End: end,
			Detail: model.TruncateDetail("while preparing: " + reason),
		},
	}
	o.store(run)
	o.recordSetback(&run, o.NextReason)
	if o.Streak > 0 { // the streak's runs must remain the last elements of BadRuns
		return
	}
	o.PrepareAfter = now.Add(o.FailureStatus().RetryWait(len(o.FailureStatus().FailedAttempts()), 0))
	o.Add(failures.BadRun{
		Process: failed.By, At: now, Version: failed.Version, StartedAt: failed.StartedAt, Token: failed.Revision,
		Failed: end == model.RunFailed, Preparing: true,
	})
	o.judgeVersion(o.NewConfig && now.Sub(o.Run.ReadyAt) < failures.MinHealthyRun)
}
