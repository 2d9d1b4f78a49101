package peers

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// closeEpisode resolves all of a peer's unresolved orphans, and moves them to the history.
func closeEpisode(d *state.Draft, p *state.Peer, how model.Resolution) {
	if p.Episode == nil {
		return
	}
	resolve(d, p, how, "", func(*state.Orphan) bool { return true })
	if len(p.Episode.Orphans) > 0 {
		d.PutPast(&state.PastEpisode{Group: p.Group, ID: p.ID, ClosedAt: d.Now.UTC(), Episode: *p.Episode})
	}
	p.Episode = nil
}

// resolve ends the peer's orphans that a filter selects, and emits one event for all of them. It reports
// whether there were any.
func resolve(
	d *state.Draft, p *state.Peer, how model.Resolution, claimant string, which func(*state.Orphan) bool,
) bool {
	var subs, emitted []string
	a := cloneEpisode(p.Episode)
	for o := range a.Open() {
		if !which(o) {
			continue
		}
		if o.State == model.OrphanOpen { // a delayed orphan was never announced, so its end needs no event
			emitted = append(emitted, o.Subscription)
		}
		o.State = model.OrphanResolved
		o.Resolution = how
		o.ResolvedAt = d.Now.UTC()
		subs = append(subs, o.Subscription)
		if how == model.ResolvedDismissed || how == model.ResolvedRemoved {
			d.EnqueueAssigned(p.Group, o.Subscription)
		}
	}
	if len(subs) == 0 {
		return false
	}
	p.Episode = a
	if len(emitted) == 0 {
		return true
	}
	data := OrphanData(d, p, emitted)
	data.Resolution = how
	data.Claimant = claimant
	d.Emit(model.EventOrphanResolved, data)
	return true
}

// DismissOrphan resolves one orphan at an operator's request.
func DismissOrphan(d *state.Draft, name, id, reason string) error {
	old := d.Peers.Get(name)
	if old == nil || old.Episode == nil {
		return model.ErrNotFound
	}
	p := *old
	found := resolve(d, &p, model.ResolvedDismissed, "", func(o *state.Orphan) bool {
		// A worker may have taken the work earlier in this ledger entry, and the dismissal would not stop it.
		if o.ID != id || d.Peers.Served(p.Group, o.Subscription, name) {
			return false
		}
		o.Reason = reason
		o.By = d.Actor
		return true
	})
	if !found {
		return model.ErrEnded
	}
	putPeer(d, &p)
	return nil
}

// ExpireOrphans dismisses those orphans of a peer that the workload's dismiss_after has ended.
func ExpireOrphans(d *state.Draft, old *state.Peer, hasExpired func(state.OrphanRef) bool) {
	p := *old
	if resolve(d, &p, model.ResolvedDismissed, "", func(o *state.Orphan) bool {
		if hasExpired(old.RefTo(o)) {
			o.Reason = "the workload's dismiss_after has passed"
			o.Expired = true
		}
		return o.Expired
	}) {
		putPeer(d, &p)
	}
}

// ReconcileOrphans resolves the orphans that have found a new owner, and those that should no longer run. It looks only
// at orphans that were marked as dirty.
func (r Rules) ReconcileOrphans(d *state.Draft) {
	for name, dirty := range d.DirtyOrphans() {
		if old := d.Peers.Get(name); old != nil {
			p := *old
			served := forgetDrops(&p, func(drop state.Drop) bool {
				return d.Peers.Served(p.Group, drop.Subscription, "") || whyNotWanted(d, &p, drop.Subscription) != ""
			})
			taken := r.resolveTakenOver(d, &p, dirty)
			withdrawn := resolveWithdrawn(d, &p, dirty)
			reduced := false
			if !p.Gone() {
				reduced = archiveResolvedOrphans(d, &p)
			}
			if len(served) > 0 || taken || withdrawn || reduced {
				putPeer(d, &p)
			}
		}
		if d.Full() {
			return
		}
	}
}

// resolveTakenOver resolves a peer's orphans that another peer now serves. Orphans with the same claimant share one
// event.
func (r Rules) resolveTakenOver(d *state.Draft, p *state.Peer, dirty func(string) bool) (taken bool) {
	by := map[string]string{}
	for o := range p.Episode.Open() {
		if dirty(o.Subscription) && d.Peers.Served(p.Group, o.Subscription, p.Name()) {
			by[o.Subscription] = claimant(d, model.SubscriptionKey{Group: p.Group, Subscription: o.Subscription})
		}
	}
	queueCrash(d, p, r.endOfStale(d, p), slices.Sorted(maps.Keys(by)))
	claimants := slices.Compact(slices.Sorted(maps.Values(by)))
	for _, who := range claimants {
		takenByThem := func(o *state.Orphan) bool {
			claimed, is := by[o.Subscription]
			return is && claimed == who
		}
		if resolve(d, p, model.ResolvedTakenOver, who, takenByThem) {
			taken = true
		}
	}
	return taken
}

// whyNotWanted returns why a subscription should not run: it is paused, or no longer needed. It returns "" if it should
// run.
func whyNotWanted(d *state.Draft, former *state.Peer, sub string) model.Resolution {
	switch x := d.Placements.Get(state.Name(former.Group, sub)); {
	case x == nil && former.Placement != nil && wasMember(&d.State, former.Group, sub):
		return model.ResolvedRetired // a worker that was frozen or cut off reports it after its removal
	case x == nil || x.Owned():
	case x.Pause != nil:
		return model.ResolvedPaused
	case x.Retired:
		return model.ResolvedRetired
	}
	return ""
}

// wasMember reports whether a subscription without a placement is a member that was removed on purpose. It is false for
// a member that a restore has lost, which has no runs, so that its orphan alerts the operator.
func wasMember(s *state.State, group, sub string) bool {
	removed := s.FormerValues.Of(state.Name(group, sub), model.LostByRemoval) != nil
	return s.InOpenRange(group, sub) && (removed || len(s.Runs.Of(group, sub)) > 0)
}

// resolveWithdrawn resolves a peer's orphans whose subscriptions are paused or no longer needed.
func resolveWithdrawn(d *state.Draft, p *state.Peer, dirty func(string) bool) (changed bool) {
	if p.Episode == nil || p.Placement == nil && d.Placements.CountIn(p.Group, "") == 0 {
		return false
	}
	for _, how := range []model.Resolution{model.ResolvedPaused, model.ResolvedRetired} {
		withdrawn := func(o *state.Orphan) bool {
			return dirty(o.Subscription) && whyNotWanted(d, p, o.Subscription) == how
		}
		if resolve(d, p, how, "", withdrawn) {
			changed = true
		}
	}
	return changed
}

// Serves reports whether a peer is healthy and serves a subscription.
func Serves(p *state.Peer, subscription string) bool {
	return p != nil && p.Status == model.StatusHealthy && slices.Contains(p.Serves, subscription)
}

// PeerWithOrphan returns the peer that has an unresolved orphan of a subscription, or nil.
func PeerWithOrphan(d *state.Draft, k model.SubscriptionKey) *state.Peer {
	p := d.Peers.OrphanOwner(k.Group, k.Subscription)
	if p == nil || p.Episode.Find(k.Subscription).State == model.OrphanResolved {
		return nil
	}
	return p
}

// claimant returns the id of the peer that has claimed a subscription and now serves it, or "".
func claimant(d *state.Draft, k model.SubscriptionKey) string {
	c := d.Claims.Get(state.Name(k.Group, k.Subscription))
	if c.Active() && Serves(d.Peers.Get(state.Name(k.Group, c.Holder)), k.Subscription) {
		return c.Holder
	}
	return ""
}
