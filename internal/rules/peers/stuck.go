package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// MarkStuck marks a peer as stuck, and emits peer.stuck. A peer is stuck if it has had work in flight for too long
// without progress.
func MarkStuck(d *state.Draft, name string, progress, inFlight int64, since time.Time) {
	old := d.Peers.Get(name)
	if old == nil || old.Stuck != nil || holdsNothingUp(d, old) ||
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

// holdsNothingUp reports whether a watched worker is draining, and healthy workers report all of its work. Its last
// task may then take as long as its deadline allows.
func holdsNothingUp(d *state.Draft, p *state.Peer) bool {
	lacksWorker := func(sub string) bool { return !d.Peers.Served(p.Group, sub, p.Name()) }
	return p.IsWatched() && p.Status == model.StatusDraining && len(p.Serves) > 0 &&
		!slices.ContainsFunc(p.Serves, lacksWorker)
}

// isStillStuck reports whether a stuck peer's heartbeat shows no progress, and its team has not raised stuck_after.
func (r Rules) isStillStuck(d *state.Draft, p *state.Peer, hb *model.Heartbeat) bool {
	if p.Stuck == nil || !hb.HasProgress || hb.InFlightCount <= 0 || hb.Progress != p.Stuck.Progress ||
		holdsNothingUp(d, p) {
		return false
	}
	after := r.Settings(d, p.Group).StuckAfter
	return d.Workloads.Of(p.Group).StuckAfter == nil || after > 0 && d.Now.Sub(p.Stuck.Since) >= after
}

// endStuck clears p.Stuck. The heartbeat is nil after a timeout or a restart.
func endStuck(d *state.Draft, p *state.Peer, hb *model.Heartbeat) {
	if p.Stuck == nil {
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
