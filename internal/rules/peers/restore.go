package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ForgetRestoredPeers deletes the records of running peers that came from a backup, unless they have sent a heartbeat
// to the current leader.
func ForgetRestoredPeers(d *state.Draft) {
	for name := range d.RestoredPeers() {
		old := d.Peers.Get(name)
		if old == nil || old.Gone() && !old.Leaving() || !old.LastSeen.Before(d.Terms.BeganAt()) {
			continue
		}
		endAlarmsOf(d, old)
		if old.Cordon == nil {
			forgetPeer(d, name)
		} else {
			putPeer(d, finishedRecord(old, d.Now.UTC()))
		}
		if d.Full() {
			return
		}
	}
}

// finishedRecord returns a record that shows a worker as terminated without work, but keeps its cordon. The
// next heartbeat under its id makes it healthy again.
func finishedRecord(p *state.Peer, now time.Time) *state.Peer {
	return &state.Peer{
		Group: p.Group, ID: p.ID, FirstSeen: p.FirstSeen, LastSeen: p.LastSeen, Labels: p.Labels,
		Placement: p.Placement,
		Cordon:    p.Cordon, Drains: p.Drains, EpisodeCount: p.EpisodeCount,
		Status: model.StatusTerminated, Since: now, WorkFinished: true,
		Drain: &state.Drain{
			Intent: model.IntentGraceful, InitiatedAt: now, ExpectedCompletionAt: now, Deadline: now, ReceivedAt: now,
			FinishedAt: now,
		},
	}
}
