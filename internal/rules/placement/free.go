package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// place grants a free subscription to a worker, unless it must wait.
func (o *placementUpdate) place() {
	s := &o.d.State
	o.endBackoffEarly()
	runners := runnersOf(s, o.Placement)
	var to *state.Peer
	switch {
	case o.workload.WatchOnly:
	case len(runners) > 0:
		// A peer is running the subscription without owning it. That peer may become the owner. No other worker may
		// start meanwhile.
		to = workerToAdopt(s, o.d.Now, o.Placement, runners)
		if to != nil && o.resumeRun(to) {
			o.Next = ""
			return
		}
		o.recordChoice(to, state.ForAdoption)
		o.Waiting = runners[0].Placement != nil
	case o.waitsUntil(s.OwnerUnknownUntil(o.Placement), "It is placed, unless a worker reports that it runs it."):
	case o.AwaitsReturn:
		o.Waiting = true
		if choice.Fits(s, o.peer(o.Last), o.Placement) {
			to = o.recordChoice(o.peer(o.Last), state.ForReturn)
		}
	case o.Resting, !o.NotBefore.IsZero(), takeover.HeldByClaim(s, o.Name()):
	case o.awaitsCutOffOwner():
	case o.r.takeover().HeldByAssignment(s, o.d.Now, o.Name()):
		// A peer has an open assignment for this subscription, so do not place it. Poll, because the end of an
		// assignment triggers no evaluation.
		poll := o.d.Now.Truncate(assignmentPoll).Add(assignmentPoll)
		o.waitsUntil(poll, "It is placed, unless a worker still has an assignment for it.")
	case choice.Fits(s, o.peer(o.Next), o.Placement) && !s.Fleets.Gathering(o.Group):
		// Use the successor that was chosen when the subscription was revoked. Choosing again could undo a balancing
		// move.
		to = o.peer(o.Next)
	// The successor has no room until it has stopped another subscription.
	case o.successorIsStopping():
		o.expects(time.Time{}, "Its next owner gets it after stopping another subscription.")
		o.Waiting = true
		return
	default:
		to = o.bestWorker(choice.ToRun)
		o.Waiting = o.d.AnyOffer(o.Group, o.Subscription)
	}
	if to != nil {
		o.countMove()
		o.grant(to)
		o.Waiting = false
	}
	o.Next = ""
}

// successorIsStopping reports whether the subscription should wait for its chosen successor. That is so if the
// successor is full only because it is still stopping a subscription, and no other worker is available.
func (o *placementUpdate) successorIsStopping() bool {
	next := o.peer(o.Next)
	if !choice.Offers(&o.d.State, next, o.Placement) ||
		o.d.Placements.Count(o.Group, o.Next) > next.Placement.Capacity {
		return false
	}
	if owned, _ := o.d.Placements.ListSize(o.Group, o.Next); owned < next.Placement.Capacity {
		return false
	}
	return o.newChoice(choice.ToSwap).Best() == nil
}

// assignmentPoll is how often the rules try again to place a subscription while a peer has an open assignment for it.
const assignmentPoll = 5 * time.Second
