package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// rankReplaced updates Yields of a peer that is about to be stored as healthy; before is what it served as a healthy
// peer until now. Peers that merely serve the same subscription keep equal ranks: that is a conflict, without a loser.
func (r *Rules) rankReplaced(d *state.Draft, p *state.Peer, before []string) {
	if r.Shared(p.Group) {
		return
	}
	served, ranks := state.Set(before), map[string]int{}
	for _, sub := range p.Serves {
		rank := 0
		if served[sub] {
			rank = p.Yields[sub]
		} else if by := owner(&d.State, p.Group, sub, p.ID); by != nil && replaced(d, p, by, sub) {
			rank = by.Yields[sub] + 1
		} else if o := p.Episode.Find(sub); o != nil && o.Resolution == model.ResolvedTakenOver &&
			stillDraining(&d.State, p, sub) != "" {
			rank = 1
		} else if o != nil && placedElsewhere(&d.State, p, sub) != nil {
			rank = 1
		}
		if rank > 0 {
			ranks[sub] = rank
		}
	}
	if p.Yields = nil; len(ranks) > 0 {
		p.Yields = ranks
	}
}

// replaced reports whether p comes too late for a subscription that another peer serves: p had left it behind, p's
// claim has ended, or the other peer has claimed it.
func replaced(d *state.Draft, p, by *state.Peer, sub string) bool {
	c := d.Claims.Get(state.Name(p.Group, sub))
	return p.Episode.Find(sub) != nil || c != nil && (c.Holder == p.ID || c.Holder == by.ID)
}

// owner is the healthy peer with the lowest rank that serves a subscription, leaving one id out; nil for none.
func owner(s *state.State, group, sub, but string) (best *state.Peer) {
	for name := range s.Peers.ServedBy(group, sub) {
		if p := s.Peers.Get(name); p.ID != but && (best == nil || p.Yields[sub] < best.Yields[sub]) {
			if best = p; p.Yields[sub] == 0 {
				break
			}
		}
	}
	return best
}

// stillDraining is the id of another peer that may still run a subscription in its drain; "" for none.
func stillDraining(s *state.State, p *state.Peer, sub string) string {
	if by := s.Peers.LastToLeave(p.Group, sub, model.StatusDraining); by != nil && by.ID != p.ID {
		return by.ID
	}
	return ""
}

// placedElsewhere is the record of a subscription that the service gave to another worker; nil for none.
func placedElsewhere(s *state.State, p *state.Peer, sub string) *state.Placement {
	x := s.Placements.Get(state.Name(p.Group, sub))
	if !x.Owned() || x.Phase == model.PhaseStopping || x.Owner.ID == p.ID {
		return nil
	}
	return x
}

// tokenOf is the fencing token that a peer may work with by a claim; 0 for none.
func tokenOf(c *state.Claim, id string) uint64 {
	if c == nil || c.Holder != id || !c.Ready && c.State != model.ClaimDone {
		return 0
	}
	return c.Token
}

// Lost lists the subscriptions of a heartbeat that belong to another process now. It takes constant time for a healthy
// peer that was not replaced.
func (r *Rules) Lost(s *state.State, p *state.Peer, hb *model.Heartbeat) (lost []model.Loss) {
	earlier := Earlier(p, hb.Incarnation)
	if p == nil || !earlier && !p.Gone() && len(p.Yields) == 0 || r.Shared(p.Group) {
		return nil
	}
	for _, sub := range hb.Subscriptions {
		c, holder := s.Claims.Get(state.Name(p.Group, sub)), ""
		if by := owner(s, p.Group, sub, ""); by != nil {
			holder = by.ID
		} else if c.Active() && c.Ready {
			holder = c.Holder
		}
		if holder == p.ID && !earlier {
			holder = stillDraining(s, p, sub)
		}
		token := tokenOf(c, holder)
		if x := placedElsewhere(s, p, sub); x != nil {
			holder, token = x.Owner.ID, x.Token
		}
		switch {
		case holder == "":
		case earlier, p.Yields[sub] > 0, p.Status == model.StatusTerminated, p.Gone() && token > 0:
			lost = append(lost, model.Loss{Subscription: sub, Holder: holder, FencingToken: token})
		}
	}
	return lost
}
