package peers

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// minMass is the smallest group in which many simultaneous timeouts are treated as a network fault.
const minMass = 4

// DetectMassStaleness checks whether half of a group's peers have timed out at about the same time. That suggests a
// network fault, so their orphan events are postponed. Call it before marking the given peers stale.
func (r Rules) DetectMassStaleness(d *state.Draft, group string, names []string) {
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
	end := d.Now.Add(r.Timeout(d, group)).UTC()
	w := state.StaleGroup{Group: group, Until: end}
	if old != nil {
		w = *old
	}
	w.GroupSize = d.Peers.CountWithStatus(group, model.StatusHealthy) + w.StaleCount
	w.StaleCount += silent
	if w.GroupSize >= minMass && 2*w.StaleCount >= w.GroupSize {
		w.Until = end
		w.DelayedUntil = end
		emitMassStaleness(d, &w, model.EventGroupMassStaleness)
	}
	if w.GroupSize >= minMass {
		d.PutStaleGroup(&w)
	}
}

func emitMassStaleness(d *state.Draft, w *state.StaleGroup, t model.EventType) {
	d.Emit(t, model.EventData{
		Group: w.Group, StaleCount: w.StaleCount, PeerCount: w.GroupSize,
		DelayedUntil: model.OptionalTime(w.DelayedUntil),
	})
}

// EndMassStaleness deletes the StaleGroup records whose time window has ended. If a record caused a
// group.mass_staleness event, it emits group.mass_staleness_ended.
func EndMassStaleness(d *state.Draft) {
	for w := range state.WhileRoom(d, d.StaleGroups.Expired(d.Now)) {
		if !w.DelayedUntil.IsZero() {
			emitMassStaleness(d, w, model.EventGroupMassStalenessEnded)
		}
		d.ForgetStaleGroup(w.Group)
	}
}

// isDelayed reports whether orphan.detected is still being postponed for a stale peer.
func isDelayed(d *state.Draft, p *state.Peer) bool { return d.Now.Before(p.Episode.DelayedUntil) }

// OpenDelayed emits the postponed orphan.detected events whose time has come. Their orphans can be claimed from then
// on.
func OpenDelayed(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.DelayExpired(d.Now)) {
		p := *old
		p.Episode = cloneEpisode(p.Episode)
		for o := range p.Episode.Open() {
			// The peer may be healthy again, but without this subscription. Set Dropped in that case, so that the event
			// below includes the orphan.
			if o.State == model.OrphanDelayed {
				o.State = model.OrphanOpen
				o.Dropped = !p.Gone()
			}
		}
		putPeer(d, &p)
		d.Emit(model.EventOrphanDetected, OrphanData(d, &p, orphanedSubscriptions(p.Episode, "")))
	}
}
