package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A transient peer is a short-lived process without a period. Cron starts each under a new id, so their records and
// events would push everything else out of the lists. While it goes well, its changes of status emit no events. At the
// first trouble it becomes an ordinary peer.

// transientRetention is how long the record of a finished transient peer is kept. Without the record, a heartbeat in
// transit would create a peer that then turns stale.
const transientRetention = 15 * time.Second

// departsInOrder reports whether a peer is leaving, or has left, without trouble.
func departsInOrder(p *state.Peer) bool {
	if p.Drain == nil || p.Drain.Intent != model.IntentGraceful {
		return false
	}
	return p.Status == model.StatusDraining || p.Drain.Final
}

// ForgetTransient deletes the records of the transient peers and the runs of jobs that have finished.
func ForgetTransient(d *state.Draft) {
	for p := range state.WhileRoom(d, d.Peers.TransientFinishedBy(d.Now.Add(-transientRetention))) {
		forgetPeer(d, p.Name())
	}
}
