package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// choose begins a choice whose effort counts towards the ledger entry's budget.
func newChoice(d *state.Draft, x *state.Placement, purpose choice.Purpose) *choice.Choice {
	c := choice.For(&d.State, d.Now, x, purpose)
	c.Comparisons = &d.Comparisons
	return c
}

func (o *placementUpdate) newChoice(purpose choice.Purpose) *choice.Choice {
	return newChoice(o.d, o.Placement, purpose)
}

// best returns the best worker. If there is none, the subscription is evaluated again when an objection lapses.
func (o *placementUpdate) bestWorker(purpose choice.Purpose) *state.Peer {
	c := o.newChoice(purpose)
	if to := c.Best(); to != nil {
		return o.recordChoice(to, c.Reason)
	}
	o.expects(time.Time{}, "It goes to the next worker that can take it.")
	o.waitsUntil(c.RecheckAt, "An objection to a worker lapses.")
	return nil
}

// noteChoice notes why a worker, which may be nil, is about to get the subscription.
func (o *placementUpdate) recordChoice(to *state.Peer, reason state.Reason) *state.Peer {
	if to != nil {
		o.chosen = to.ID
		o.chosenFor = reason
	}
	return to
}

func (o *placementUpdate) setNext(id string) {
	switch {
	case id == o.chosen:
		o.NextReason = o.chosenFor
	case id != o.Next:
		o.NextReason = ""
	}
	o.Next = id
}

// bestInGroup returns the best worker, and checks the group again when an objection lapses.
func bestInGroup(d *state.Draft, x *state.Placement, purpose choice.Purpose) *state.Peer {
	c := newChoice(d, x, purpose)
	to := c.Best()
	d.EnqueueGroupAt(x.Group, c.RecheckAt)
	return to
}
