package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A new leader cannot tell whether its store was restored from a backup. If it was, the stored fencing tokens may be
// lower than tokens that workers have already used. So after a failover, no subscription may start with an old token. A
// subscription that is already running keeps its token.

// needsNewToken reports whether a subscription's fencing token must be replaced. Only tokens from before the last
// failover are affected. They are replaced if the subscription has not started yet, or if the store is known to be
// restored from a backup.
func needsNewToken(s *state.State, x *state.Placement, p *state.Peer, reported bool) bool {
	if x.Phase == model.PhaseStopping || !s.Terms.Inherited(x.Token) {
		return false
	}
	if f := s.Fleets.Get(x.Group); f != nil && x.Token <= f.VoidTokens {
		return true
	}
	// The worker has not learned of its ownership yet, so its start is still to come. A SeenRevision of 0 means that
	// the worker does not report revisions.
	if p.Worker.SeenRevision != 0 && p.Worker.SeenRevision < x.ListRevision {
		return true
	}
	// If the subscription is not running, it needs a new token, unless its start is already under way. With
	// when_cut_off: stop, it needs one even then.
	return !reported && (s.Workloads.Of(x.Group).StopWhenCutOff || !slices.Contains(p.Pending, x.Subscription))
}

// replaceToken gives the owner a new fencing token for the subscription. If the owner is leaving, or another peer runs
// the subscription too, the owner is ordered to stop instead.
func (o *ownership) replaceToken(owner *state.Peer) {
	const cause = "it needs a new fencing token after a change of leader"
	if owner.Gone() || runsElsewhere(&o.d.State, o.Placement, owner) {
		o.revoke("", model.RunRestarted, cause)
		return
	}
	o.noteEnd(model.RunRestarted, cause)
	o.closeRun()
	o.grant(o.because(owner, state.ForRestart))
}

// revealedRestore reports whether a heartbeat proves that the store was restored from a backup. It does if the worker
// has seen a revision that this store never issued. Once the group has dealt with that restore, the result is false.
func revealedRestore(s *state.State, hb *model.Heartbeat) (gap state.Gap, revealed bool) {
	gap, lost := s.Terms.GapOf(uint64(hb.Follows))
	if !lost || hb.CanServe == nil {
		return gap, false
	}
	f := s.Fleets.Get(hb.Group)
	return gap, f != nil && f.VoidTokens < gap.LastSkipped
}

// EndInheritedTerm expires a worker's lease on an election, if an earlier coordsvc leader granted that lease. The
// worker must then acquire the election again, and gets a higher epoch.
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
