package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// newChoice returns a Choice whose comparisons count towards the ledger entry's budget.
func newChoice(d *state.Draft, x *state.Placement, purpose choice.Purpose) *choice.Choice {
	c := choice.For(&d.State, d.Now, x, purpose)
	c.Comparisons = &d.Comparisons
	return c
}

func (o *placementUpdate) newChoice(purpose choice.Purpose) *choice.Choice {
	return newChoice(o.d, o.Placement, purpose)
}

// bestWorker returns the best worker for the subscription. If there is none, it schedules another evaluation for when
// an objection expires.
func (o *placementUpdate) bestWorker(purpose choice.Purpose) *state.Peer {
	c := o.newChoice(purpose)
	if to := c.Best(); to != nil {
		return o.recordChoice(to, c.Reason)
	}
	o.expects(time.Time{}, "It goes to the next worker that can take it.")
	o.waitsUntil(c.RecheckAt, "An objection to a worker lapses.")
	return nil
}

// recordChoice remembers why a worker is about to get the subscription, and returns that worker. It may be nil.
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

// bestInGroup returns the best worker for a subscription, and schedules a check of the group for when an objection
// expires.
func bestInGroup(d *state.Draft, x *state.Placement, purpose choice.Purpose) *state.Peer {
	c := newChoice(d, x, purpose)
	to := c.Best()
	d.EnqueueGroupAt(x.Group, c.RecheckAt)
	return to
}
