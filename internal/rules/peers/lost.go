package peers

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// updateYieldRanks updates p.YieldRanks, which marks the subscriptions that p must give up because another peer has
// taken them over. Pass in before the subscriptions that p served before this heartbeat.
func (r Rules) updateYieldRanks(d *state.Draft, p *state.Peer, before []string) {
	if r.Settings(d, p.Group).Shared || p.IsReplacement() {
		return
	}
	served := state.Set(before)
	ranks := map[string]int{}
	for _, sub := range p.Serves {
		rank := 0
		if served[sub] {
			rank = p.YieldRanks[sub]
		} else if by := rightfulOwner(&d.State, p.Group, sub, p.ID); by != nil && mustYield(d, p, by, sub) {
			rank = by.YieldRanks[sub] + 1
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
	p.YieldRanks = nil
	if len(ranks) > 0 {
		p.YieldRanks = ranks
	}
}

// mustYield decides a conflict in which p starts a subscription that another peer already serves. p must stop if it had
// orphaned the subscription, or if either peer has claimed it.
func mustYield(d *state.Draft, p, by *state.Peer, sub string) bool {
	c := d.Claims.Get(state.Name(p.Group, sub))
	return p.Episode.Find(sub) != nil || c != nil && (c.Holder == p.ID || c.Holder == by.ID)
}

// rightfulOwner returns the healthy peer that should keep a subscription which several peers may be serving. It returns
// nil if no healthy peer serves it. It ignores replacements, and the peer whose id is except.
func rightfulOwner(s *state.State, group, sub, except string) (best *state.Peer) {
	for name := range s.Peers.ServedBy(group, sub) {
		p := s.Peers.Get(name)
		if p.ID != except && !p.IsReplacement() && (best == nil || p.YieldRanks[sub] < best.YieldRanks[sub]) {
			best = p
			if p.YieldRanks[sub] == 0 {
				break
			}
		}
	}
	return best
}

// stillDraining returns the id of an ordinary draining peer other than p that may still run a subscription, or "".
func stillDraining(s *state.State, p *state.Peer, sub string) string {
	by := s.Peers.LastToLeave(p.Group, sub, model.StatusDraining)
	if by != nil && by.ID != p.ID && !by.IsReplacement() {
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

// LostSubscriptions returns the subscriptions that a worker is still running, but that another process has taken over.
// In the usual case, where there are none, it takes constant time.
func (r Rules) LostSubscriptions(s *state.State, p *state.Peer, hb *model.Heartbeat) (lost []model.Loss) {
	if p.IsReplacement() && hb.Replacement {
		return lostByReplacement(s, p, hb)
	}
	earlier := IsEarlierIncarnation(p, hb.Incarnation)
	if p == nil || !earlier && !p.Gone() && len(p.YieldRanks) == 0 || r.Settings(s, p.Group).Shared {
		return nil
	}
	onlyDrains := !earlier && len(p.YieldRanks) == 0 && p.Status != model.StatusTerminated
	for _, sub := range hb.Subscriptions {
		c := s.Claims.Get(state.Name(p.Group, sub))
		x := placedElsewhere(s, p, sub)
		// A draining peer loses a subscription only to a holder with a fencing token.
		if onlyDrains && c == nil && x == nil || isJobWork(s, p, sub) {
			continue
		}
		holder := ""
		if by := rightfulOwner(s, p.Group, sub, ""); by != nil {
			holder = by.ID
		} else if c.Active() && c.Ready {
			holder = c.Holder
		}
		if holder == p.ID && !earlier {
			holder = stillDraining(s, p, sub)
		}
		token := tokenOf(c, holder)
		if x != nil {
			holder = x.Owner.ID
			token = x.Token
		}
		switch {
		case holder == "":
		case earlier, p.YieldRanks[sub] > 0, p.Status == model.StatusTerminated, p.Gone() && token > 0:
			lost = append(lost, model.Loss{Subscription: sub, Holder: holder, FencingToken: token})
		}
	}
	return lost
}
