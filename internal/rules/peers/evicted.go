package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A lack of room may force the service to delete a crashed worker whose work still has no owner. One small record then
// stands for all such workers of the group, and keeps their alarm open until a person dismisses its orphan. That orphan
// is delayed for ever, so that no worker or automation is asked to take it.
const (
	evictedID   = "(workers forgotten for lack of room)"
	evictedWork = "(their subscriptions)"
	forEver     = 100 * 365 * 24 * time.Hour
)

// keepAlarmOf keeps the alarm that a peer has, or is about to have, beyond its eviction.
func keepAlarmOf(d *state.Draft, p *state.Peer) {
	var since time.Time
	if p.LastOfGroup {
		since = p.Since
	}
	for o := range p.Episode.Open() {
		ofJob := d.Jobs.Of(p.Group, o.Subscription) != nil // a job ends with its orphan
		if p.IsWatched() && (ofJob || !hasOtherAlarm(&d.State, p.Group, o.Subscription)) {
			since = p.RefTo(o).StoppedAt()
		}
	}
	if kept := d.Peers.LookUp(p.Group, evictedID); since.IsZero() || kept != nil && unlessEvictedHeir(kept) == nil {
		return
	}
	heir := &state.Peer{
		Group: p.Group, ID: evictedID, FirstSeen: since, Since: since, Status: model.StatusStale,
		Serves: []string{evictedWork}, EpisodeCount: 1,
		Episode: &state.Episode{
			Number: 1, Cause: model.StatusStale, OpenedAt: since, DelayedUntil: d.Now.Add(forEver).UTC(),
			Orphans: []state.Orphan{
				{ID: d.ID("orp"), Subscription: evictedWork, State: model.OrphanDelayed, OpenedAt: since},
			},
		},
	}
	d.PutPeer(heir)
	UpdateAlarms(d, heir.Name(), heir) // before the other alarm ends
}

// unlessEvictedHeir returns a peer that may be evicted, or nil for the record that stands for those that were.
func unlessEvictedHeir(p *state.Peer) *state.Peer {
	if p != nil && p.ID == evictedID && (p.HasOrphans() || p.LastOfGroup) {
		return nil
	}
	return p
}
