package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// minMass is the smallest group in which mass staleness is detected.
const minMass = 4

// DetectMassStaleness checks whether half of a group has timed out within one timeout. That suggests a network fault,
// so the orphan events are delayed by another timeout. Call it with the names of the timed-out peers, before marking
// them stale.
func (r *Rules) DetectMassStaleness(d *state.Draft, group string, names []string) {
	silent := 0
	for _, name := range names {
		if p := d.Peers.Get(name); p != nil && p.Status == model.StatusHealthy {
			silent++
		}
	}
	if silent == 0 {
		return
	}
	old := d.StaleGroups.Get(group)
	if old != nil && !old.DelayedUntil.IsZero() {
		return
	}
	end := d.Now.Add(r.Timeout(group)).UTC()
	w := state.StaleGroup{Group: group, Until: end}
	if old != nil {
		w = *old
	}
	w.Peers = d.Peers.CountIn(group, model.StatusHealthy) + w.Stale
	w.Stale += silent
	if w.Peers >= minMass && 2*w.Stale >= w.Peers {
		w.Until = end
		w.DelayedUntil = end
		emitMassStaleness(d, &w, model.EventGroupMassStaleness)
	}
	if w.Peers >= minMass {
		d.PutStaleGroup(&w)
	}
}

func emitMassStaleness(d *state.Draft, w *state.StaleGroup, t model.EventType) {
	d.Emit(t, model.EventData{
		Group: w.Group, StaleCount: w.Stale, PeerCount: w.Peers, DelayedUntil: optional(w.DelayedUntil),
	})
}

// endMassStaleness deletes the expired counts of stale peers. If a group was in mass staleness, it emits that this has
// ended.
func endMassStaleness(d *state.Draft) {
	for w := range state.WhileRoom(d, d.StaleGroups.Over(d.Now)) {
		if !w.DelayedUntil.IsZero() {
			emitMassStaleness(d, w, model.EventGroupMassStalenessEnded)
		}
		d.ForgetStaleGroup(w.Group)
	}
}

// isDelayed reports whether the orphan events of a stale peer are still delayed.
func isDelayed(d *state.Draft, p *state.Peer) bool { return d.Now.Before(p.Episode.DelayedUntil) }

// openDelayed announces the orphans whose delay has ended, with orphan.detected. They can be claimed from then on.
func openDelayed(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.DelayExpired(d.Now)) {
		p := *old
		p.Episode = clone(p.Episode)
		for o := range p.Episode.Open() {
			// Dropped must match the episode's cause. Otherwise the event would omit this orphan.
			if o.State == model.OrphanDelayed {
				o.State = model.OrphanOpen
				o.Dropped = !p.Gone()
			}
		}
		d.PutPeer(&p)
		d.Emit(model.EventOrphanDetected, orphanData(d, &p, subscriptions(p.Episode, "")))
	}
}
