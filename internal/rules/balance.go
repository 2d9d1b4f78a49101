package rules

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// balance moves one subscription from a group's most loaded worker to a worker with at least two subscriptions fewer.
// It does nothing if workers have recently joined or left. It also does nothing while a tenth of the subscriptions are
// starting or stopping.
func (r *Rules) balance(d *state.Draft, group string, immovable map[string]bool) {
	f := d.Fleets.Get(group)
	if f == nil || d.Now.Before(settledAt(f)) {
		return
	}
	if d.Placements.InTransition(group) >= max(1, d.Placements.In(group, "")/10) {
		return
	}
	skipped := len(immovable) > 0
	x, to := r.findMove(&d.State, group, immovable)
	if x == nil {
		clear(immovable)
		if skipped { // the moves since then may have made room for their subscriptions
			x, to = r.findMove(&d.State, group, immovable)
		}
	}
	if x != nil {
		o := ownership{Placement: new(*x), d: d}
		o.revoke(to.ID, model.RunMoved, "balancing")
		d.PutPlacement(o.Name(), o.Placement)
	}
}

// findMove returns a subscription to move and its new worker, or nil. An overloaded worker gives up the subscription
// that it has owned longest.
func (r *Rules) findMove(s *state.State, group string, immovable map[string]bool) (*state.Placement, *state.Peer) {
	for from := range s.Overloaded(group) {
		if immovable[from.Name()] {
			continue
		}
		owned := s.Placements.OwnedBy(group, from.ID)
		slices.SortStableFunc(owned, func(a, b *state.Placement) int { return cmp.Compare(a.Token, b.Token) })
		for _, x := range owned {
			if x.Phase != model.PhaseServing {
				continue
			}
			to := r.bestWorker(s, x, usualCandidates, func(p *state.Peer) rank {
				return rank{avoided: x.Avoids(p), load: s.Placements.Load(group, p.ID)}
			})
			if to != nil && !x.Avoids(to) &&
				s.Placements.Load(group, to.ID) <= s.Placements.Load(group, from.ID)-2 {
				return x, to
			}
		}
		immovable[from.Name()] = true
	}
	return nil, nil
}
