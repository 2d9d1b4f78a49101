package rules

import (
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// leave moves a peer on to a status in which it serves no more, tells of it, and writes down what it leaves behind.
func (r *Rules) leave(d *state.Draft, p *state.Peer, as model.Status, event model.EventType) {
	from := p.Status
	p.Status, p.Since = as, d.Now.UTC()
	emitStatus(d, event, p, from)
	if as != model.StatusDraining {
		endStuck(d, p, nil)
	}
	a := &state.Episode{Number: p.Episodes + 1, OpenedAt: p.Since}
	if p.Episode != nil {
		a = clone(p.Episode)
	}
	if a.Cause == model.CauseDropped { // its orphans move into the episode that begins now
		a.Number, a.Cause, a.OpenedAt = p.Episodes+1, "", p.Since
	}
	a.HeldUntil = time.Time{}
	if as == model.StatusStale {
		a.HeldUntil = r.hold(d, p)
	}
	escalates := as == model.StatusTerminated && a.Cause != "" && a.Cause != as
	a.Cause, a.LastSeen = as, p.LastSeen
	if p.Drain != nil {
		a.Intent, a.Deadline = p.Drain.Intent, p.Drain.Deadline
	}
	p.Episodes, p.Episode = a.Number, a
	found := r.orphan(d, p, p.Serves)
	dropClaimed(d, p, later(d.Now, a.HeldUntil))
	if !isOnHold(d, p) { // those of a stale peer that announced itself after all
		for o := range a.Open() {
			if o.State == model.OrphanHeld {
				found, o.State, o.Dropped = true, model.OrphanOpen, false
			}
		}
	}
	d.PutPeer(p)
	open := subscriptions(a, model.OrphanOpen)
	if found {
		d.Emit(model.EventOrphanDetected, orphanData(d, p, subscriptions(a, "")))
	} else if escalates && len(open) > 0 {
		d.Emit(model.EventOrphanEscalated, orphanData(d, p, open))
	}
}

// reviseEpisode follows a notification or a heartbeat that adds to what a leaving peer has said.
func (r *Rules) reviseEpisode(d *state.Draft, p *state.Peer, subs []string) {
	p.Episode = clone(p.Episode)
	p.Episode.Intent, p.Episode.Deadline = p.Drain.Intent, p.Drain.Deadline
	found := r.orphan(d, p, subs)
	d.PutPeer(p)
	if found {
		d.Emit(model.EventOrphanDetected, orphanData(d, p, subscriptions(p.Episode, "")))
	}
}

// orphan adds an orphan for each subscription of the peer that its episode does not have yet, and reports whether
// one is uncovered.
func (*Rules) orphan(d *state.Draft, p *state.Peer, subs []string) (found bool) {
	for _, sub := range subs {
		if o := p.Episode.Find(sub); o != nil && (!o.Dropped || o.State != model.OrphanResolved) {
			o.Dropped = false
			continue
		}
		o := state.Orphan{
			ID: d.ID("orp"), Subscription: sub, State: model.OrphanOpen, OpenedAt: d.Now.UTC(),
		}
		switch {
		case d.Peers.Served(p.Group, sub, p.Name()):
			o.State, o.Resolution, o.ResolvedAt = model.OrphanResolved, model.ResolvedTakenOver,
				o.OpenedAt
		case isOnHold(d, p):
			o.State = model.OrphanHeld
		default:
			found = true
		}
		putOrphan(p.Episode, &o)
	}
	return found
}

// putOrphan adds an orphan, in place of a resolved one of the same subscription.
func putOrphan(a *state.Episode, o *state.Orphan) {
	if old := a.Find(o.Subscription); old != nil {
		*old = *o
	} else {
		a.Orphans = append(a.Orphans, *o)
	}
}

func clone(a *state.Episode) *state.Episode {
	c := *a
	c.Orphans = slices.Clone(a.Orphans)
	return &c
}

// subscriptions lists those of an episode whose orphans are in a state, "" for any, and have the episode's cause.
func subscriptions(a *state.Episode, in model.OrphanState) (subs []string) {
	for i := range a.Orphans {
		if o := &a.Orphans[i]; a.CauseOf(o) == a.Cause && (in == "" || o.State == in) {
			subs = append(subs, a.Orphans[i].Subscription)
		}
	}
	return subs
}

// orphanData describes some subscriptions of a peer's episode.
func orphanData(d *state.Draft, p *state.Peer, subs []string) model.EventData {
	data := model.EventData{
		Group: p.Group, InstanceID: p.ID, Cause: model.CauseDropped, Subscriptions: subs, Uncovered: []string{},
		Intent: p.Episode.Intent, Deadline: optional(p.Episode.Deadline), LastSeen: optional(p.Episode.LastSeen),
	}
	most, room := max(1, maxNamedInAll/max(1, len(subs))), maxNamedBytes
	for _, sub := range subs {
		o := p.Episode.Find(sub)
		if !o.Dropped {
			data.Cause = p.Episode.Cause
		}
		data.OrphanIDs = append(data.OrphanIDs, o.ID)
		if o.State != model.OrphanResolved {
			data.Uncovered = append(data.Uncovered, sub)
		} else if by := servers(d, p.Group, sub, p.Name()); len(by) > 0 && room > 0 {
			if data.CoveredBy == nil {
				data.CoveredBy = map[string][]string{}
			}
			by = by[:min(len(by), most)]
			data.CoveredBy[sub] = by
			for _, id := range by {
				room -= len(id)
			}
		}
	}
	return data
}

// An event names so many peers for one subscription; fewer, but one each, when there are many subscriptions; and only
// while there is room.
const maxNamed, maxNamedInAll, maxNamedBytes = 20, 200, 32 << 10

// servers names the healthy peers but one that serve a subscription.
func servers(d *state.Draft, group, sub, but string) (ids []string) {
	for name := range d.Peers.ServedBy(group, sub) {
		if name != but {
			ids = append(ids, state.Parts(name)[1])
		}
		if len(ids) == maxNamed {
			break
		}
	}
	return ids
}

// comeBack makes a peer healthy: it serves what it reports, and those orphans are its own again.
func (r *Rules) comeBack(d *state.Draft, p *state.Peer, event model.EventType) {
	from := p.Status
	p.Status, p.Since, p.Serves = model.StatusHealthy, d.Now.UTC(), serving(p)
	p.WorkFinished, p.Overdue, p.HandsOver = false, false, false
	emitStatus(d, event, p, from)
	r.rankReplaced(d, p, nil)
	forgetDrops(p, func(drop state.Drop) bool { return drop.Due.IsZero() })
	keepDropped(d, p)
	if from == model.StatusStale {
		countReturn(d, p)
	}
	d.PutPeer(p)
}

// closeEpisode resolves what is open, and ends the episode.
func (*Rules) closeEpisode(d *state.Draft, p *state.Peer, how model.Resolution) {
	if p.Episode == nil {
		return
	}
	resolve(d, p, how, "", func(*state.Orphan) bool { return true })
	if len(p.Episode.Orphans) > 0 {
		d.PutPast(&state.Past{Group: p.Group, ID: p.ID, ClosedAt: d.Now.UTC(), Episode: *p.Episode})
	}
	p.Episode = nil
}

// resolve ends some open orphans of a peer's episode together, and tells of them at once. It reports whether
// there were any.
func resolve(
	d *state.Draft, p *state.Peer, how model.Resolution, claimant string, which func(*state.Orphan) bool,
) bool {
	var subs, emitted []string
	a := clone(p.Episode)
	for o := range a.Open() {
		if which(o) {
			if o.State == model.OrphanOpen { // nobody was told of what is held
				emitted = append(emitted, o.Subscription)
			}
			o.State, o.Resolution, o.ResolvedAt = model.OrphanResolved, how, d.Now.UTC()
			subs = append(subs, o.Subscription)
		}
	}
	if len(subs) == 0 {
		return false
	}
	p.Episode = a
	if len(emitted) == 0 {
		return true
	}
	data := orphanData(d, p, emitted)
	data.Resolution, data.Claimant = how, claimant
	d.Emit(model.EventOrphanResolved, data)
	return true
}

// Dismiss ends one open orphan because somebody says so.
func (*Rules) Dismiss(d *state.Draft, name, id, reason string) error {
	old := d.Peers.Get(name)
	if old == nil || old.Episode == nil {
		return model.ErrNotFound
	}
	p := *old
	if !resolve(d, &p, model.ResolvedDismissed, "", func(o *state.Orphan) bool {
		if o.ID != id {
			return false
		}
		o.Reason = reason
		return true
	}) {
		return model.ErrEnded
	}
	d.PutPeer(&p)
	return nil
}

// reconcileOrphans ends the orphans and drops that a healthy peer serves now. It writes one peer's record at a time.
// If other peers left the same subscription behind, that write queues the next one.
func (r *Rules) reconcileOrphans(d *state.Draft) {
	for name, dirty := range d.DirtyOrphans() {
		if old := d.Peers.Get(name); old != nil {
			p := *old
			served := forgetDrops(&p, func(drop state.Drop) bool {
				return d.Peers.Served(p.Group, drop.Subscription, "") || withdrawal(d, p.Group, drop.Subscription) != ""
			})
			taken := r.takeOver(d, &p, dirty)
			taken = withdraw(d, &p, dirty) || taken
			if reduced := !p.Gone() && keepDropped(d, &p); reduced || taken || len(served) > 0 {
				d.PutPeer(&p)
			}
		}
		if d.Full() {
			return
		}
	}
}

// takeOver resolves what somebody else serves now: one event for each who had claimed it, and one for the rest.
func (*Rules) takeOver(d *state.Draft, p *state.Peer, dirty func(string) bool) (taken bool) {
	by := map[string]string{}
	for o := range p.Episode.Open() {
		if dirty(o.Subscription) && d.Peers.Served(p.Group, o.Subscription, p.Name()) {
			by[o.Subscription] = claimant(d, model.SubscriptionKey{Group: p.Group, Subscription: o.Subscription})
		}
	}
	claimants := slices.Compact(slices.Sorted(maps.Values(by)))
	for _, who := range claimants {
		taken = resolve(d, p, model.ResolvedTakenOver, who, func(o *state.Orphan) bool {
			claimed, is := by[o.Subscription]
			return is && claimed == who
		}) || taken
	}
	return taken
}
