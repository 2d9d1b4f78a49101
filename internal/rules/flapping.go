package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// countReturn records that a stale peer has recovered. After three recoveries within ten minutes, it marks the peer as
// flapping.
func countReturn(d *state.Draft, p *state.Peer) {
	p.Swings = append(slices.Clone(p.Swings), d.Now.UTC())
	if n := len(p.Swings); n > model.FlappingSwings {
		p.Swings = p.Swings[n-model.FlappingSwings:]
	}
	if p.Flapping || len(p.Swings) < model.FlappingSwings ||
		d.Now.Sub(p.Swings[0]) > model.FlappingWindow {
		return
	}
	p.Flapping = true
	p.Delays = 0
	d.Emit(model.EventPeerFlapping, model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation, Swings: len(p.Swings),
	})
}

// orphanDelay returns until when the orphan events of a newly stale peer are delayed, or the zero time. A flapping peer
// will probably be back soon, so a takeover would be wasted. Its delay doubles each time.
func (r *Rules) orphanDelay(d *state.Draft, p *state.Peer) (until time.Time) {
	if w := d.StaleGroups.Get(p.Group); w != nil {
		until = w.DelayedUntil
	}
	if !p.Flapping {
		return until
	}
	times := min(model.MaxFlappingDelay, 1<<min(p.Delays, 8))
	p.Delays++
	return later(until, d.Now.Add(time.Duration(times)*r.Timeout(p.Group)).UTC())
}

// endFlapping clears the flapping mark of peers that have had no recovery for ten minutes.
func endFlapping(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.NoLongerFlapping(d.Now)) {
		p := *old
		p.Flapping = false
		p.Swings = nil
		p.Delays = 0
		d.PutPeer(&p)
		d.Emit(model.EventPeerFlappingEnded, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
		})
	}
}
