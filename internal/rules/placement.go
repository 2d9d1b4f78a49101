package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxEvaluations bounds the subscriptions that one ledger entry evaluates. An evaluation that changes nothing does not
// fill the entry, so Draft.Full alone would not end the loop.
const maxEvaluations = 2000

// Place does the queued placement work until the ledger entry is full. It updates the fleets, advances the changed
// subscriptions, fills workers that have room, and then balances. A stage begins only when the previous ones are done.
func (r *Rules) Place(d *state.Draft) {
	var events batch
	defer events.emit(d, 0)
	evaluated := 0
	reconcile := func() (done bool) {
		for name := range d.DirtyPlacements() {
			r.reconcilePlacement(d, name, &events)
			events.emit(d, 1)
			evaluated++
			if evaluated >= maxEvaluations || d.Full() {
				return false
			}
		}
		return true
	}
	if !reconcileFleets(d) || !reconcile() {
		return
	}
	// unneeded remembers the can_serve lists that match no waiting subscription. Other workers with the same list skip
	// the search.
	unneeded := map[string]bool{}
	for name := range d.DirtyWorkers() {
		if !r.fill(d, d.Peers.Get(name), unneeded, reconcile) {
			d.MarkWorker(name)
			return
		}
	}
	// immovable remembers the overloaded workers whose subscriptions fit nowhere else.
	immovable := map[string]bool{}
	for group := range d.DirtyBalance() {
		r.balance(d, group, immovable)
		if d.Full() || !reconcile() {
			return
		}
	}
}

// fill evaluates the waiting subscriptions that a worker could take, until the worker is full. It returns false if the
// ledger entry was full first.
func (r *Rules) fill(d *state.Draft, p *state.Peer, unneeded map[string]bool, reconcile func() bool) (done bool) {
	if !p.Eligible() || gathering(&d.State, p.Group) || unneeded[state.Name(p.Group, p.Worker.Offer)] {
		return true
	}
	needed := false
	for x := d.Placements.NextWaiting(p.Group, ""); x != nil; x = d.Placements.NextWaiting(p.Group, x.Name()) {
		if d.Placements.Load(p.Group, p.ID) >= p.Worker.Capacity {
			return true
		}
		if !d.Offers.Has(p.Group, p.Worker.Offer, x.Subscription) {
			continue
		}
		needed = true
		// Skip a subscription that this worker cannot get. Otherwise a long list of them would use up maxEvaluations in
		// every ledger entry.
		reserved := x.Returns && x.Last != p.ID
		if reserved || !r.fits(&d.State, p, x) || (!x.Owned() && runsElsewhere(&d.State, x, p)) {
			continue
		}
		d.MarkPlacement(x.Name())
		if !reconcile() {
			return false
		}
	}
	unneeded[state.Name(p.Group, p.Worker.Offer)] = !needed
	return true
}

// Move is a handover of one subscription between two workers. From and To are their instance ids, or "" for none.
type Move struct{ Subscription, From, To string }

// Successors predicts which worker would get each subscription of p if p drained now. It changes d, which must be a
// scratch copy.
func (r *Rules) Successors(d *state.Draft, p *state.Peer) (moves []Move) {
	leaving := *p
	leaving.Stuck = &state.Stuck{} // so that no subscription is given back to it
	d.PutPeer(&leaving)
	for _, x := range d.Placements.OwnedBy(p.Group, p.ID) {
		o := ownership{Placement: new(*x), d: d}
		if x.Phase != model.PhaseStopping {
			if to := r.pick(d, x); to != nil {
				o.revoke(to.ID)
				d.PutPlacement(o.Name(), o.Placement)
			}
		}
		moves = append(moves, Move{x.Subscription, p.ID, o.Next})
	}
	return moves
}
