package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A new leader cannot tell whether its store was restored from a backup. If it was, a stored fencing token may be lower
// than one that is in use. So running work may keep a token from an earlier leader, but work never starts with one.

// needsNewToken reports whether the owner p would start a subscription with an earlier leader's token, or runs it with
// a token that a restore has invalidated. reported is true if p lists it as running.
func needsNewToken(s *state.State, x *state.Placement, p *state.Peer, reported bool) bool {
	if x.Phase == model.PhaseStopping || !s.Terms.Inherited(x.Token) {
		return false
	}
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= f.VoidTokens {
		return true
	}
	// If the worker has not applied this grant yet, it will restart the subscription with this token. Follows is 0 if
	// the worker sends no revision.
	if p.Worker.Follows != 0 && p.Worker.Follows < x.Listed {
		return true
	}
	// With when_cut_off: stop, a pending subscription may be stopping after an outage. The worker would then start it
	// again with this token.
	return !reported && (s.Workloads.Of(x.Group).StopWhenCutOff || !slices.Contains(p.Pending, x.Subscription))
}

// replaceToken grants a subscription to its owner again, with a new token. If the owner is leaving, or another worker
// also runs it, replaceToken revokes it instead.
func (o *ownership) replaceToken(owner *state.Peer) {
	if owner.Gone() || runsElsewhere(&o.d.State, o.Placement, owner) {
		o.revoke("")
		return
	}
	o.grant(owner)
}

// revealedRestore reports whether a heartbeat proves a restore that its group has not handled yet. The proof is a
// revision that this store never had.
func revealedRestore(s *state.State, hb *model.Heartbeat) (gap state.Gap, revealed bool) {
	gap, lost := s.Terms.GapOf(uint64(hb.Follows))
	if !lost || hb.CanServe == nil {
		return gap, false
	}
	f := s.Fleets.Get(hb.Group)
	return gap, f != nil && f.VoidTokens < gap.Began
}

// EndInheritedTerm ends a candidate's term in an election if it dates from before the service's last failover. Acquire
// then issues a new epoch.
func EndInheritedTerm(d *state.Draft, k model.ElectionKey, identity string) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e.Active() && e.Identity == identity && d.Terms.Inherited(e.Epoch) {
		endElection(d, e, model.ElectionExpired, time.Time{})
	}
}

// ReplaceInheritedToken gives an active claim a new token if an earlier leader granted it.
func ReplaceInheritedToken(d *state.Draft, c *state.Claim) *state.Claim {
	if !d.Terms.Inherited(c.Token) {
		return c
	}
	renewed := *c
	renewed.Token = d.Number
	d.PutClaim(&renewed)
	return &renewed
}
