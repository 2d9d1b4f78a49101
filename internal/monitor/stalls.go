package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordWork keeps the lags that a heartbeat reports for its subscriptions, and queues the end of the stalls that they
// disprove.
func (m *Monitor) recordWork(v *state.State, now time.Time, hb *model.Heartbeat) {
	var work map[string]model.Work
	if len(hb.Work) > 0 {
		work = make(map[string]model.Work, len(hb.Work))
		for _, sub := range hb.Subscriptions {
			if w, given := hb.Work[sub]; given {
				w.BehindSeconds = max(w.BehindSeconds, 0) // the clocks of a producer and a consumer may differ
				work[sub] = w
			}
		}
	}
	m.timeStalls(now, hb.Key(), work)
	if stalls := &v.Stalls; stalls.Len() > 0 {
		for name, s := range stalls.All(hb.Group, hb.InstanceID) {
			if !rules.StandsStill(work[s.Subscription], s.Position) {
				m.endedStalls.add(name)
			}
		}
	}
}

// timeStalls records a peer's lags, and restarts the stall timeout of each subscription that has advanced.
func (m *Monitor) timeStalls(now time.Time, peer model.PeerKey, work map[string]model.Work) {
	for _, sub := range m.Lags.Record(now, peer, work) {
		name := state.Name(peer.Group, peer.InstanceID, sub)
		m.stalls.Remove(name)
		if after := m.rules.StuckAfter(peer.Group); after > 0 && rules.StandsStill(work[sub], work[sub].Position) {
			m.stalls.Start(name, after)
		}
	}
}

func (m *Monitor) reconcileStalls(d *state.Draft) {
	m.endedStalls.add(rules.EndStalls(d, m.endedStalls.take())...)
	if d.Full() {
		return
	}
	for name := range m.stalls.PopExpired() {
		lag, known := m.Lags.Of(state.PeerKeyOf(name), state.LastPart(name))
		// Skip a position that advanced just after the timeout expired.
		if known && d.Now.Sub(lag.AdvancedAt) >= m.rules.StuckAfter(lag.Group)/2 {
			rules.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: lag.AdvancedAt.UTC(),
			}, lag.BehindSeconds)
		}
		if d.Full() {
			return
		}
	}
}
