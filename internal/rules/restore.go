package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A leader cannot see whether its store was restored. If so, a token that it inherits may be below one that is in use.
// So work may go on under an inherited token, but no work starts under one.

// needsNewToken reports whether the owner p would start a subscription under an inherited token, or runs it under one
// that a restore has made void. reported: p lists it in subscriptions.
func needsNewToken(s *state.State, x *state.Placement, p *state.Peer, reported bool) bool {
	if x.Phase == model.PhaseStopping || !s.Terms.Inherited(x.Token) {
		return false
	}
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= f.VoidTokens {
		return true
	}
	// With an older list it runs under an older token, and restarts. A worker that sends no follows cannot show that.
	if p.Worker.Follows != 0 && p.Worker.Follows < x.Listed {
		return true
	}
	// A worker that stops when it is cut off lists in pending what it is stopping, and would then start it again.
	return !reported && (s.Workloads.Of(x.Group).StopWhenCutOff || !slices.Contains(p.Pending, x.Subscription))
}

// replaceToken grants a subscription to its owner again. If the owner is leaving, or another worker runs it too, the
// usual handover decides who gets it.
func (o *ownership) replaceToken(owner *state.Peer) {
	shared := slices.ContainsFunc(runnersOf(&o.d.State, o.Placement), func(p *state.Peer) bool { return p != owner })
	if owner.Gone() || shared {
		o.revoke("")
		return
	}
	o.grant(owner)
}

// revealedRestore returns the gap of a restore that a heartbeat proves, and that its group has not acted on yet. The
// proof is a revision that this store never had.
func revealedRestore(s *state.State, hb *model.Heartbeat) (gap state.Gap, revealed bool) {
	gap, lost := s.Terms.GapOf(uint64(hb.Follows))
	if !lost || hb.CanServe == nil {
		return gap, false
	}
	f := s.Fleets.Get(hb.Group)
	return gap, f != nil && f.VoidTokens < gap.Began
}

// EndInheritedTerm ends a candidate's own term if an earlier leader granted it, so that Acquire grants a new epoch.
func (*Rules) EndInheritedTerm(d *state.Draft, k model.ElectionKey, identity string) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e.Active() && e.Identity == identity && d.Terms.Inherited(e.Epoch) {
		endElection(d, e, model.ElectionExpired, time.Time{})
	}
}

// ReplaceInheritedToken gives an active claim a new token if an earlier leader granted it.
func (*Rules) ReplaceInheritedToken(d *state.Draft, c *state.Claim) *state.Claim {
	if !d.Terms.Inherited(c.Token) {
		return c
	}
	renewed := *c
	renewed.Token = d.Number
	d.PutClaim(&renewed)
	return &renewed
}
