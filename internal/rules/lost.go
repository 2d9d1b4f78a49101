package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// rankReplaced updates p.Yields, which marks the subscriptions that p reports although another peer has taken them
// over. If two peers simply both serve a subscription, neither yields, and they are in conflict. The parameter before
// lists what p served until now.
func (r *Rules) rankReplaced(d *state.Draft, p *state.Peer, before []string) {
	if r.Shared(p.Group) {
		return
	}
	served := state.Set(before)
	ranks := map[string]int{}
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
	p.Yields = nil
	if len(ranks) > 0 {
		p.Yields = ranks
	}
}

// replaced reports whether p must give up a subscription that another peer serves too. It must if p had left the
// subscription behind, or if one of the two has claimed it.
func replaced(d *state.Draft, p, by *state.Peer, sub string) bool {
	c := d.Claims.Get(state.Name(p.Group, sub))
	return p.Episode.Find(sub) != nil || c != nil && (c.Holder == p.ID || c.Holder == by.ID)
}

// owner returns the healthy peer that rightfully serves a subscription, or nil. That is the one with the lowest rank in
// Yields. One instance id can be excluded.
func owner(s *state.State, group, sub, except string) (best *state.Peer) {
	for name := range s.Peers.ServedBy(group, sub) {
		if p := s.Peers.Get(name); p.ID != except && (best == nil || p.Yields[sub] < best.Yields[sub]) {
			best = p
			if p.Yields[sub] == 0 {
				break
			}
		}
	}
	return best
}

// stillDraining returns the id of a draining peer other than p that may still run a subscription, or "".
func stillDraining(s *state.State, p *state.Peer, sub string) string {
	if by := s.Peers.LastToLeave(p.Group, sub, model.StatusDraining); by != nil && by.ID != p.ID {
		return by.ID
	}
	return ""
}

// placedElsewhere returns a subscription's placement if a worker other than p is starting or serving it, and nil
// otherwise.
func placedElsewhere(s *state.State, p *state.Peer, sub string) *state.Placement {
	x := s.Placements.Get(state.Name(p.Group, sub))
	if !x.Owned() || x.Phase == model.PhaseStopping || x.Owner.ID == p.ID {
		return nil
	}
	return x
}

// tokenOf returns a claim's fencing token if the given peer holds the claim and may start. Otherwise it returns 0.
func tokenOf(c *state.Claim, id string) uint64 {
	if c == nil || c.Holder != id || !c.Ready && c.State != model.ClaimDone {
		return 0
	}
	return c.Token
}

// Lost returns the subscriptions that a heartbeat reports although another process has taken them over. For a healthy
// peer that was never replaced, it takes constant time.
func (r *Rules) Lost(s *state.State, p *state.Peer, hb *model.Heartbeat) (lost []model.Loss) {
	earlier := IsEarlierIncarnation(p, hb.Incarnation)
	if p == nil || !earlier && !p.Gone() && len(p.Yields) == 0 || r.Shared(p.Group) {
		return nil
	}
	for _, sub := range hb.Subscriptions {
		c := s.Claims.Get(state.Name(p.Group, sub))
		holder := ""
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
			holder = x.Owner.ID
			token = x.Token
		}
		switch {
		case holder == "":
		case earlier, p.Yields[sub] > 0, p.Status == model.StatusTerminated, p.Gone() && token > 0:
			lost = append(lost, model.Loss{Subscription: sub, Holder: holder, FencingToken: token})
		}
	}
	return lost
}
