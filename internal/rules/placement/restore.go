package placement

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A new leader cannot tell whether its store was restored from a backup. If it was, the stored fencing tokens may be
// lower than tokens that workers have already used. So after a failover, no subscription may start with an old token. A
// subscription that is already running keeps its token.
//
// A restore is known if `coordsvc store restore` made it, or once a heartbeat proves it. The decisions in the backup
// then still hold, but not its observations:
//
//	in the backup               after the restore
//	--------------------------  ------------------------------------------------------------------------------
//	a running peer              is forgotten without an event, but for its cordon; a heartbeat registers it again
//	an owner and its token      are void; a worker that reports the subscription gets it, with a new token
//	any other subscription      waits for workers that may be running it, as on an empty store

// needsNewToken reports whether a subscription's fencing token must be replaced. Only tokens from before the last
// failover are affected. They are replaced if the subscription has not started yet.
func needsNewToken(s *state.State, x *state.Placement, p *state.Peer, reported bool) bool {
	if x.Phase == model.PhaseStopping || !s.Terms.IsFromEarlierTerm(x.Token) {
		return false
	}
	// The worker has not learned of its ownership yet, so its start is still to come. A SeenRevision of 0 means that
	// the worker does not report revisions.
	if p.Placement.SeenRevision != 0 && p.Placement.SeenRevision < x.ListRevision {
		return true
	}
	// If the subscription is not running, it needs a new token, unless its start is already under way. With
	// when_cut_off: stop, it needs one even then.
	return !reported && (s.Workloads.Of(x.Group).StopWhenCutOff || !slices.Contains(p.Pending, x.Subscription))
}

// replaceToken gives the owner a new fencing token for the subscription. If the owner is leaving, or another peer runs
// the subscription too, the owner is ordered to stop instead.
func (o *placementUpdate) replaceToken(owner *state.Peer) {
	const cause = "it needs a new fencing token after a change of leader"
	if owner.Gone() || runsElsewhere(&o.d.State, o.Placement, owner) {
		o.revoke("", model.RunRestarted, cause)
		return
	}
	o.setRunEnd(model.RunRestarted, cause)
	o.closeRun()
	o.grant(o.recordChoice(owner, state.ForRestart))
}

// revealedRestore reports whether a heartbeat proves that the store was restored from a backup. It does if the worker
// has seen a revision that this store never issued. Once the group has dealt with that restore, the result is false.
func revealedRestore(s *state.State, hb *model.Heartbeat) (gap state.SkippedRange, revealed bool) {
	gap, lost := s.Terms.GapOf(uint64(hb.Follows))
	if !lost || hb.CanServe == nil {
		return gap, false
	}
	// If the backup was taken while all workers were cut off, the group has no fleet, but they still hold its tokens.
	p := s.Peers.LookUp(hb.Group, hb.InstanceID)
	hasWorkers := s.Fleets.Get(hb.Group) != nil || p != nil && p.TimedOut()
	return gap, hasWorkers && s.LastVoidToken(hb.Group) < gap.LastSkipped
}

// RevealsRestore reports whether a heartbeat proves a restore that its group has not dealt with yet.
func RevealsRestore(s *state.State, hb *model.Heartbeat) bool {
	_, revealed := revealedRestore(s, hb)
	return revealed
}

// lastVoidTokenFor returns the highest token that a restore has invalidated, including a restore that this worker is
// the first to reveal. Its saves are applied before the heartbeat that reveals it, and accepting them could skip work
// if the users' own data was rolled back too.
func lastVoidTokenFor(s *state.State, who model.Saver) uint64 {
	if gap, lost := s.Terms.GapOf(uint64(max(who.Follows, 0))); lost {
		return max(s.LastVoidToken(who.Group), gap.LastSkipped)
	}
	return s.LastVoidToken(who.Group)
}

// DetectRestore checks whether a heartbeat reveals a restore. If so, it voids the group's tokens from before the gap.
func (r Rules) DetectRestore(d *state.Draft, hb *model.Heartbeat) {
	gap, revealed := revealedRestore(&d.State, hb)
	if !revealed {
		return
	}
	f := *cmp.Or(d.Fleets.Get(hb.Group), &state.Fleet{Group: hb.Group})
	f.VoidTokens = gap.LastSkipped
	r.awaitUnknownWorkers(d, &f, d.Now)
	putFleet(d, f)
	d.MarkRestored(hb.Group)
}

// endVoidRun frees a subscription whose recorded owner comes from a backup, once a heartbeat shows who really runs it,
// or a timeout has passed. Until then it keeps its pin, even if no worker offers it. p is the current record under the
// owner's id, or nil.
func (o *placementUpdate) endVoidRun(p *state.Peer) {
	if o.StoppedBy.IsZero() {
		o.revoke(o.PinnedTo, model.RunRestarted, "the store was restored")
		o.StoppedBy = o.d.Now.Add(o.r.silenceBeforeStop(o.d, o.Group)).UTC()
	}
	heard := p.Placed() || len(runnersOf(&o.d.State, o.Placement)) > 0
	if heard || !o.waitsUntil(o.StoppedBy, "It is placed, unless a worker reports that it runs it.") {
		o.makeFree()
	}
}

// neededAfterRestore reports whether a retired placement must be kept during the wait for unknown workers after a
// restore. Its token shows that this subscription need not wait. Without the record, replacing all workers would stop
// it until that wait ends.
func (o *placementUpdate) neededAfterRestore() bool {
	waitEnds := o.d.Terms.BeganAt().Add(o.r.silenceBeforeStop(o.d, o.Group))
	return o.d.Terms.FollowsRestore() && o.waitsUntil(waitEnds, housekeeping)
}
