package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// countReturn counts a return from staleness. Three within ten minutes are flapping.
func countReturn(d *state.Draft, p *state.Peer) {
	p.Swings = append(slices.Clone(p.Swings), d.Now.UTC())
	if n := len(p.Swings); n > model.FlappingSwings {
		p.Swings = p.Swings[n-model.FlappingSwings:]
	}
	if p.Flapping || len(p.Swings) < model.FlappingSwings ||
		d.Now.Sub(p.Swings[0]) > model.FlappingWindow {
		return
	}
	p.Flapping, p.Holds = true, 0
	d.Emit(model.EventPeerFlapping, model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation, Swings: len(p.Swings),
	})
}

// hold says until when nobody is told of what a stale peer left behind; the zero time: everybody is at once. One that
// flaps will probably be back soon, and who takes its work over would hand it back: each hold is twice as long as the
// one before.
func (r *Rules) hold(d *state.Draft, p *state.Peer) (until time.Time) {
	if w := d.StaleGroups.Get(p.Group); w != nil {
		until = w.HeldUntil
	}
	if !p.Flapping {
		return until
	}
	times := min(model.FlappingHoldMost, 1<<min(p.Holds, 8))
	p.Holds++
	return later(until, d.Now.Add(time.Duration(times)*r.Timeout(p.Group)).UTC())
}

// endFlapping ends the flapping of peers that did not swing for ten minutes.
func (*Rules) endFlapping(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.NoLongerFlapping(d.Now)) {
		p := *old
		p.Flapping, p.Swings, p.Holds = false, nil, 0
		d.PutPeer(&p)
		d.Emit(model.EventPeerFlappingEnded, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
		})
	}
}
