package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// scratch returns a draft on a copy of a snapshot. The rules can run on it, but it is never stored.
func (rd *Reader) scratch(v *state.State) *state.Draft {
	rd.copying.Lock()
	defer rd.copying.Unlock()
	d := &state.Draft{State: *v.View()}
	d.Open(rd.now())
	return d
}

// Preview predicts the effect of declaring a workload: the resulting counts, and the subscriptions that would move.
// It runs the rules on a copy of v until they have to wait for workers.
func (rd *Reader) Preview(v *state.State, w *model.Workload) (Workload, []Move, error) {
	d := rd.scratch(v)
	if err := rd.rules.Placement().Declare(d, w); err != nil {
		return Workload{}, nil, err
	}
	rd.rules.Placement().Place(d)
	for d.Full() || d.PlacementsPending() {
		d.Open(d.Now)
		rd.rules.Placement().Place(d)
	}
	var moves []Move
	for name, x := range d.Placements.All(w.Group) {
		from := destination(v.Placements.Get(name))
		to := destination(x)
		if from != to && !w.WatchOnly {
			moves = append(moves, Move{Subscription: x.Subscription, From: from, To: to})
		}
	}
	return rd.DescribeWorkload(&d.State, w.Group), moves, nil
}

// destination returns the id of the worker that has a subscription once its current handover is done, or "".
func destination(x *state.Placement) string {
	switch {
	case !x.Owned():
		return ""
	case x.Phase == model.PhaseStopping:
		return x.Next
	}
	return x.Owner.ID
}

// Successors predicts which worker would take over each subscription of a worker if it drained now.
func (rd *Reader) Successors(k model.PeerKey) []Move {
	v := rd.view()
	if p := v.Peers.Get(state.PeerName(k)); p.Placed() {
		return rd.rules.Placement().Successors(rd.scratch(v), p)
	}
	return nil
}

// MoveTargets returns the workers to which an operator can move a subscription, the least loaded first. It stops at
// the given number.
func (rd *Reader) MoveTargets(k model.SubscriptionKey, limit int) []string {
	return rd.rules.Placement().MoveTargets(rd.scratch(rd.view()), k, limit)
}
