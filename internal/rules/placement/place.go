package placement

import (
	"iter"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Place gives subscriptions to workers, until the ledger entry is full. It first handles the subscriptions that
// changed, then the workers that have free capacity, and last it rebalances.
func (r Rules) Place(d *state.Draft) {
	e := &evaluator{r: r, d: d}
	defer e.events.emit(d, 0)
	defer e.failures.emit(d)
	d.QueueDrains()
	if !r.reconcileFleets(d) || !e.reconcile() || !retryAfterRecoveries(d) || !clearSuspectsAfterTrials(d) ||
		!e.reconcile() {
		return
	}
	// Workers often share a can_serve list. If no waiting subscription matches a list, remember that here, and skip the
	// other workers with the same list.
	unneeded := map[string]bool{}
	for name := range d.DirtyWorkers() {
		if !fillWorker(d, d.Peers.Get(name), unneeded, e.reconcile) {
			d.EnqueueWorker(name)
			return
		}
	}
	if !storeWeights(d) { // balancing on half of the new weights would make needless moves
		return
	}
	// This map remembers the overloaded workers whose subscriptions no other worker can take.
	immovable := map[string]bool{}
	// This map remembers the full workers that makeRoom can skip: no subscription needs them, or none of theirs can
	// move.
	crowded := map[string]bool{}
	for group := range d.DirtyBalance() {
		endRolloutIfOver(d, group)
		releaseProbe(d, group)
		updateRolloutAlarm(d, group)
		if !makeRoom(d, group, crowded) {
			balance(d, group, immovable)
		}
		if e.budgetExhausted() || !e.reconcile() {
			return
		}
	}
	d.QueueOverdue()
}

// storeWeights writes the queued weights. It returns false if the work must continue in the next ledger entry.
func storeWeights(d *state.Draft) (done bool) {
	for !d.Full() {
		name, weight, found := d.PopWeight()
		if !found {
			return true
		}
		if old := d.Placements.Get(name); old != nil {
			x := *old
			x.StoredWeight = weight
			d.PutPlacement(name, &x)
		}
	}
	return false
}

// fillWorker gives waiting subscriptions to a worker until it has no capacity left. It returns false if the work must
// continue in the next ledger entry.
func fillWorker(d *state.Draft, p *state.Peer, unneeded map[string]bool, reconcile func() bool) (done bool) {
	if !p.Eligible() || d.Fleets.Gathering(p.Group) || unneeded[state.Name(p.Group, p.Placement.OfferID)] {
		return true
	}
	isFull := func() bool { return d.Placements.Count(p.Group, p.ID) >= p.Placement.Capacity }
	if isFull() {
		return true
	}
	needed := false
	for x := range waitingIn(d, p.Group) {
		if isFull() {
			return true
		}
		if !d.Offered(p.Group, p.Placement.OfferID, x.Subscription) {
			continue
		}
		needed = true
		// Skip the subscriptions that p cannot get. Evaluating them again and again would starve the other placement
		// work.
		reserved := x.AwaitsReturn && x.Last != p.ID
		admitted := !reserved && newChoice(d, x, purposeOfWaiting(d, x)).Allows(p)
		if !admitted || (!x.Owned() && runsElsewhere(&d.State, x, p)) {
			continue
		}
		d.EnqueuePlacement(x.Name())
		if !reconcile() {
			return false
		}
	}
	unneeded[state.Name(p.Group, p.Placement.OfferID)] = !needed
	return true
}

// purposeOfWaiting returns the purpose for which a waiting subscription needs a worker.
func purposeOfWaiting(d *state.Draft, x *state.Placement) choice.Purpose {
	switch owner := d.Peers.Get(state.Name(x.Group, x.Owner.ID)); {
	case owner.IsAvailable():
		return choice.ToTry
	case owner.Cordoned() && !owner.Gone():
		return choice.ToMove
	}
	return choice.ToRun
}

// waitingIn yields a group's waiting subscriptions. Those that still run, on a draining or cordoned owner, come last.
func waitingIn(d *state.Draft, group string) iter.Seq[*state.Placement] {
	return func(yield func(*state.Placement) bool) {
		for _, owned := range []bool{false, true} {
			for x := range d.Placements.Waiting(group) {
				if x.Owned() == owned && !yield(x) {
					return
				}
			}
		}
	}
}

// Handover is a handover of one subscription between two workers. From and To are their instance ids, or "" for none.
type Handover struct{ Subscription, From, To string }

// Successors predicts which worker would get each subscription of p if p drained now. It changes d, which must be a
// scratch copy.
func (r Rules) Successors(d *state.Draft, p *state.Peer) (moves []Handover) {
	leaving := *p
	leaving.Stuck = &state.Stuck{} // so that no subscription is given back to it
	d.PutPeer(&leaving)
	for _, x := range d.Placements.OwnedBy(p.Group, p.ID) {
		o := placementUpdate{Placement: new(*x), d: d}
		if x.Next == "" && x.Phase != model.PhaseStopping {
			if to := newChoice(d, x, choice.ToRun).Best(); to != nil {
				o.revoke(to.ID, model.RunDrained, "")
				d.PutPlacement(o.Name(), o.Placement)
			}
		}
		moves = append(moves, Handover{x.Subscription, p.ID, o.Next})
	}
	return moves
}
