package rules

import (
	"github.com/coordsvc/coordsvc/internal/state"
)

// findRoom returns a subscription to move and its new worker, or nil. Its owner is full, and offers a subscription that
// fits nowhere. That happens only if the workers offer different subscriptions, as when a new version adds one.
func (r *Rules) findRoom(d *state.Draft, group string, crowded map[string]bool) (*state.Placement, *state.Peer) {
	if d.Placements.NextWaiting(group, "") == nil || d.Peers.DifferentOffers(group) < 2 {
		return nil, nil
	}
	for full := range d.FullWorkers(group) {
		if crowded[full.Name()] || !isNeeded(d, full) {
			crowded[full.Name()] = true
			continue
		}
		for _, x := range d.Placements.OwnedBy(group, full.ID) {
			if !movable(x) {
				continue
			}
			admits := func(p *state.Peer) bool { return safeMove(d, x, full, p) }
			if to := r.leastLoaded(d, x, admits); to != nil {
				return x, to
			}
		}
		crowded[full.Name()] = true
	}
	return nil, nil
}

// isNeeded reports whether a subscription waits that a full worker would get if it had room.
func isNeeded(d *state.Draft, full *state.Peer) bool {
	group := full.Group
	for x := d.Placements.NextWaiting(group, ""); x != nil; x = d.Placements.NextWaiting(group, x.Name()) {
		held := x.AwaitsReturn || x.OnTrial() || !x.Owned() && runsElsewhere(&d.State, x, full)
		if !held && offers(&d.State, full, x) {
			return true
		}
	}
	return false
}
