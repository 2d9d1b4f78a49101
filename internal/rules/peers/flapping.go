package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// countRecovery records that a stale peer has recovered. After three recoveries within ten minutes, it marks the peer
// as flapping.
func countRecovery(d *state.Draft, p *state.Peer) {
	p.RecoveryTimes = append(slices.Clone(p.RecoveryTimes), d.Now.UTC())
	if n := len(p.RecoveryTimes); n > model.FlappingSwings {
		p.RecoveryTimes = p.RecoveryTimes[n-model.FlappingSwings:]
	}
	if p.Flapping || len(p.RecoveryTimes) < model.FlappingSwings ||
		d.Now.Sub(p.RecoveryTimes[0]) > model.FlappingWindow {
		return
	}
	p.Flapping = true
	p.DelayCount = 0
	d.Emit(model.EventPeerFlapping, model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation, Swings: len(p.RecoveryTimes),
	})
}

// orphanDelay returns the time until which orphan.detected is postponed for a newly stale peer, or zero. A flapping
// peer will probably be back soon, so the delay doubles every time that it turns stale.
func (r Rules) orphanDelay(d *state.Draft, p *state.Peer) (until time.Time) {
	if w := d.StaleGroups.Get(p.Group); w != nil {
		until = w.DelayedUntil
	}
	if !p.Flapping {
		return until
	}
	times := min(model.MaxFlappingDelay, 1<<min(p.DelayCount, 8))
	p.DelayCount++
	return model.Later(until, d.Now.Add(time.Duration(times)*r.Timeout(d, p.Group)).UTC())
}

// EndFlapping clears the flapping mark of peers that have had no recovery for ten minutes.
func EndFlapping(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.NoLongerFlapping(d.Now)) {
		p := *old
		p.Flapping = false
		p.RecoveryTimes = nil
		p.DelayCount = 0
		putPeer(d, &p)
		d.Emit(model.EventPeerFlappingEnded, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
		})
	}
}
