package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// minMass is the least number of peers that can be a mass.
const minMass = 4

// DetectMassStaleness is asked of the peers of a group that were not heard for their timeouts, all at once, before any
// of them is stale: where half of a group falls silent within one timeout, that is rather the network's trouble than
// theirs, and what they leave behind is told one timeout later.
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
	if old != nil && !old.HeldUntil.IsZero() {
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
		w.Until, w.HeldUntil = end, end
		emitMassStaleness(d, &w, model.EventGroupMassStaleness)
	}
	if w.Peers >= minMass {
		d.PutStaleGroup(&w)
	}
}

func emitMassStaleness(d *state.Draft, w *state.StaleGroup, t model.EventType) {
	d.Emit(t, model.EventData{
		Group: w.Group, StaleCount: w.Stale, PeerCount: w.Peers, HeldUntil: optional(w.HeldUntil),
	})
}

// endMassStaleness ends the holds whose time is up, and forgets what came to no mass.
func (r *Rules) endMassStaleness(d *state.Draft) {
	for w := range state.WhileRoom(d, d.StaleGroups.Over(d.Now)) {
		if !w.HeldUntil.IsZero() {
			emitMassStaleness(d, w, model.EventGroupMassStalenessEnded)
		}
		d.ForgetStaleGroup(w.Group)
	}
}

// isOnHold reports whether nobody is told yet of what a stale peer left behind.
func isOnHold(d *state.Draft, p *state.Peer) bool { return d.Now.Before(p.Episode.HeldUntil) }

// openHeld opens what is held no longer.
func (*Rules) openHeld(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.NoLongerHeld(d.Now)) {
		p := *old
		p.Episode = clone(p.Episode)
		for o := range p.Episode.Open() {
			if o.State == model.OrphanHeld { // the event must name it, so it gets the episode's cause
				o.State, o.Dropped = model.OrphanOpen, !p.Gone()
			}
		}
		d.PutPeer(&p)
		d.Emit(model.EventOrphanDetected, orphanData(d, &p, subscriptions(p.Episode, "")))
	}
}
