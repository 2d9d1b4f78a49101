package peers

import (
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordSpaceLeft is what a peer's record has left for more orphans and dropped subscriptions. The record must stay
// small enough for one ledger entry.
type recordSpaceLeft struct{ names, bytes int }

func remainingRoom(p *state.Peer) *recordSpaceLeft {
	limits := model.DefaultLimits()
	room := &recordSpaceLeft{limits.Subscriptions, limits.SubscriptionsBytes}
	for _, drop := range p.Drops {
		room.take(drop.Subscription)
	}
	if p.Episode != nil {
		serves := state.Set(p.Serves)
		for i := range p.Episode.Orphans {
			if sub := p.Episode.Orphans[i].Subscription; !serves[sub] {
				room.take(sub)
			}
		}
	}
	return room
}

func (r *recordSpaceLeft) take(sub string) bool {
	r.names--
	r.bytes -= len(sub)
	return r.names >= 0 && r.bytes >= 0
}

// addDrops records subscriptions that the peer no longer serves. They become orphans at the given time, unless a
// healthy peer reports them first.
func addDrops(d *state.Draft, p *state.Peer, subs []string, due time.Time) {
	if len(subs) == 0 {
		return
	}
	outdated := state.Set(subs, p.Serves)
	p.Drops = slices.DeleteFunc(slices.Clone(p.Drops), func(old state.Drop) bool { return outdated[old.Subscription] })
	room := remainingRoom(p)
	for _, sub := range subs {
		if !d.Peers.Served(p.Group, sub, p.Name()) && !isRetiring(d, p, sub) && room.take(sub) {
			p.Drops = append(p.Drops, state.Drop{Subscription: sub, Due: due.UTC()})
		}
	}
}

// RecordDrop records that a peer has given up a subscription which it never reported.
func (r Rules) RecordDrop(d *state.Draft, old *state.Peer, sub string) {
	p := *old
	addDrops(d, &p, []string{sub}, d.Now.Add(r.Timeout(d, p.Group)))
	putPeer(d, &p)
}

// dropUnreported records the subscriptions that a healthy peer has stopped reporting. They become orphans if no other
// peer reports them within one heartbeat timeout. If the peer had already lost a subscription to another peer, that
// check happens at once.
func (r Rules) dropUnreported(d *state.Draft, old, p *state.Peer) {
	gone := state.Without(old.Serves, p.Serves)
	own := state.Without(gone, slices.Collect(maps.Keys(old.YieldRanks)))
	addDrops(d, p, own, d.Now.Add(r.Timeout(d, p.Group)))
	addDrops(d, p, state.Without(gone, own), d.Now)
}

// dropClaimed schedules orphans for the subscriptions that a departing peer had claimed, but never started. They open
// at the given time.
func dropClaimed(d *state.Draft, p *state.Peer, due time.Time) {
	var subs []string
	for name := range d.Claims.OwnedBy(p.Group, p.ID) {
		if c := d.Claims.Get(name); c.OrphanID == "" {
			subs = append(subs, c.Subscription)
		}
	}
	addDrops(d, p, state.Without(subs, p.Serves), due)
}

// forgetDrops removes the elements of p.Drops for which a function returns true, and returns their subscriptions.
func forgetDrops(p *state.Peer, which func(state.Drop) bool) (subs []string) {
	var kept []state.Drop
	for _, drop := range p.Drops {
		if which(drop) {
			subs = append(subs, drop.Subscription)
		} else {
			kept = append(kept, drop)
		}
	}
	p.Drops = kept
	return subs
}

// OpenDrops turns dropped subscriptions into orphans once their delay has passed.
func OpenDrops(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.WithDueDrop(d.Now)) {
		p := *old
		subs := forgetDrops(&p, func(drop state.Drop) bool { return !drop.Due.IsZero() && !d.Now.Before(drop.Due) })
		subs = slices.DeleteFunc(subs, func(sub string) bool {
			return d.Peers.Served(p.Group, sub, "") || whyNotWanted(d, &p, sub) != "" || isJobWork(&d.State, &p, sub) ||
				PeerWithOrphan(d, model.SubscriptionKey{Group: p.Group, Subscription: sub}) != nil
		})
		if len(subs) > 0 {
			orphanDropped(d, &p, subs)
		}
		putPeer(d, &p)
	}
}

func orphanDropped(d *state.Draft, p *state.Peer, subs []string) {
	if p.Episode == nil {
		p.EpisodeCount++
		p.Episode = &state.Episode{
			Number: p.EpisodeCount, Cause: model.CauseDropped, OpenedAt: d.Now.UTC(), LastSeen: p.LastSeen,
		}
	}
	p.Episode = cloneEpisode(p.Episode)
	for _, sub := range subs {
		putOrphan(p.Episode, &state.Orphan{
			ID: d.ID("orp"), Subscription: sub, State: model.OrphanOpen, OpenedAt: d.Now.UTC(), Dropped: true,
		})
	}
	d.Emit(model.EventOrphanDetected, OrphanData(d, p, subs))
}

// archiveResolvedOrphans updates the orphans of a healthy peer. It resolves each orphan that the peer serves again, and
// moves all resolved orphans to the history. It reports whether it moved any.
func archiveResolvedOrphans(d *state.Draft, p *state.Peer) bool {
	if p.Episode == nil {
		return false
	}
	serves := state.Set(p.Serves)
	room := remainingRoom(&state.Peer{Drops: p.Drops})
	resolve(d, p, model.ResolvedRecovered, "", func(o *state.Orphan) bool { return serves[o.Subscription] })
	resolve(d, p, model.ResolvedDismissed, "", func(o *state.Orphan) bool {
		if !room.take(o.Subscription) {
			o.Reason = "the worker has too many dropped subscriptions"
		}
		return o.Reason != ""
	})
	past := *p.Episode
	kept := &state.Episode{
		Number: past.Number, Cause: model.CauseDropped, OpenedAt: past.OpenedAt, LastSeen: past.LastSeen,
		DelayedUntil: past.DelayedUntil, Version: past.Version, Absence: past.Absence,
	}
	past.Orphans = nil
	for _, o := range p.Episode.Orphans {
		if o.State == model.OrphanResolved {
			past.Orphans = append(past.Orphans, o)
		} else {
			o.Dropped = true
			kept.Orphans = append(kept.Orphans, o)
		}
	}
	p.Episode = nil
	if len(kept.Orphans) > 0 {
		p.Episode = kept
	}
	if len(past.Orphans) > 0 {
		d.PutPast(&state.PastEpisode{Group: p.Group, ID: p.ID, ClosedAt: d.Now.UTC(), Episode: past})
	}
	return len(past.Orphans) > 0
}
