package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// MarkStuck marks a peer as stuck, and emits peer.stuck. A peer is stuck if it has had work in flight for too long
// without progress.
func MarkStuck(d *state.Draft, name string, progress, inFlight int64, since time.Time) {
	old := d.Peers.Get(name)
	if old == nil || old.Stuck != nil ||
		old.Status != model.StatusHealthy && old.Status != model.StatusDraining {
		return
	}
	p := *old
	p.Stuck = &state.Stuck{Progress: progress, Since: since.UTC()}
	putPeer(d, &p)
	d.Emit(model.EventPeerStuck, model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation, Progress: &progress,
		InFlightCount: &inFlight, ProgressAt: model.OptionalTime(since),
	})
}

// endStuck clears p.Stuck, unless the heartbeat shows that the peer still makes no progress. The heartbeat is nil after
// a timeout or a restart.
func endStuck(d *state.Draft, p *state.Peer, hb *model.Heartbeat) {
	if p.Stuck == nil || hb != nil && hb.HasProgress && hb.InFlightCount > 0 && hb.Progress == p.Stuck.Progress {
		return
	}
	p.Stuck = nil
	data := model.EventData{Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation}
	if hb != nil && hb.HasProgress {
		progress := hb.Progress
		inFlight := hb.InFlightCount
		data.Progress = &progress
		data.InFlightCount = &inFlight
	}
	d.Emit(model.EventPeerStuckEnded, data)
}
