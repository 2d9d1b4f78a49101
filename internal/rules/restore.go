package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A new leader cannot tell whether its store was restored from a backup. If it was, its fencing tokens may be lower
// than ones that workers have used. So a subscription gets a new token before every start after a failover. One that
// keeps running may keep its token.

// needsNewToken reports whether a subscription's fencing token must be replaced. A token from before the last failover
// is unsafe if the owner is about to start with it, or if a restore of the store has been detected.
func needsNewToken(s *state.State, x *state.Placement, p *state.Peer, reported bool) bool {
	if x.Phase == model.PhaseStopping || !s.Terms.Inherited(x.Token) {
		return false
	}
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= f.VoidTokens {
		return true
	}
	// The worker has not seen this grant yet, so it is about to start the subscription. This check needs the worker to
	// report its list version.
	if p.Worker.SeenRevision != 0 && p.Worker.SeenRevision < x.ListRevision {
		return true
	}
	// A subscription that is not running yet needs a new token, unless the worker is already starting it. Workers that
	// stop during an outage always need one.
	return !reported && (s.Workloads.Of(x.Group).StopWhenCutOff || !slices.Contains(p.Pending, x.Subscription))
}

// replaceToken gives the owner a new fencing token for the subscription. If the owner is leaving, or is not the only
// one running it, the owner is told to stop instead.
func (o *ownership) replaceToken(owner *state.Peer) {
	if owner.Gone() || runsElsewhere(&o.d.State, o.Placement, owner) {
		o.revoke("")
		return
	}
	o.grant(owner)
}

// revealedRestore reports whether a heartbeat proves that the store was restored from a backup. The proof is a list
// version that this store never issued. It returns false once the group has handled that restore.
func revealedRestore(s *state.State, hb *model.Heartbeat) (gap state.Gap, revealed bool) {
	gap, lost := s.Terms.GapOf(uint64(hb.Follows))
	if !lost || hb.CanServe == nil {
		return gap, false
	}
	f := s.Fleets.Get(hb.Group)
	return gap, f != nil && f.VoidTokens < gap.LastSkipped
}

// EndInheritedTerm ends a worker's leadership of an election if it began before coordsvc's own last failover. The
// worker then acquires a new, higher epoch.
func EndInheritedTerm(d *state.Draft, k model.ElectionKey, identity string) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e.Active() && e.Identity == identity && d.Terms.Inherited(e.Epoch) {
		endElection(d, e, model.ElectionExpired, time.Time{})
	}
}

// ReplaceInheritedToken gives a claim a new fencing token if its current token is from before the last failover.
func ReplaceInheritedToken(d *state.Draft, c *state.Claim) *state.Claim {
	if !d.Terms.Inherited(c.Token) {
		return c
	}
	renewed := *c
	renewed.Token = d.Number
	d.PutClaim(&renewed)
	return &renewed
}
