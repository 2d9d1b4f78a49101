package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

func choose(d *state.Draft, x *state.Placement, purpose choice.Purpose) *choice.Choice {
	return choice.For(&d.State, d.Now, x, purpose)
}

func (o *ownership) choose(purpose choice.Purpose) *choice.Choice {
	return choose(o.d, o.Placement, purpose)
}

// search returns the best worker or nil, and counts its effort towards the ledger entry's budget.
func (o *ownership) search(purpose choice.Purpose) (*state.Peer, *choice.Choice) {
	c := o.choose(purpose)
	to := c.Best()
	o.judged += c.Judged
	return to, c
}

// best returns the best worker. If there is none, the subscription is evaluated again when an objection lapses.
func (o *ownership) best(purpose choice.Purpose) *state.Peer {
	to, c := o.search(purpose)
	if to != nil {
		return o.noteChoice(to, c.Reason)
	}
	o.expects(time.Time{}, "It goes to the next worker that can take it.")
	o.waitsUntil(c.Again, "An objection to a worker lapses.")
	return nil
}

// noteChoice notes why a worker, which may be nil, is about to get the subscription.
func (o *ownership) noteChoice(to *state.Peer, reason state.Reason) *state.Peer {
	if to != nil {
		o.chosen = to.ID
		o.chosenFor = reason
	}
	return to
}

func (o *ownership) setNext(id string) {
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
	c := choose(d, x, purpose)
	to := c.Best()
	d.MarkGroupAt(x.Group, c.Again)
	return to
}
