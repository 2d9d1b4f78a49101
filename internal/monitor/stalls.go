package monitor

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordWork keeps the lags that a heartbeat reports for its subscriptions, and queues the end of the stalls that they
// disprove.
func (m *Monitor) recordWork(v *state.State, now time.Time, hb *model.Heartbeat) {
	within := v.Workloads.Of(hb.Group).ReportWithin
	work := workOf(hb, within > 0)
	m.restartStallTimeouts(now, hb.Key(), work)
	if within > 0 {
		m.findSilent(v, hb.Key(), within)
	}
	if v.Stalls.CountIn(hb.Group) == 0 {
		return
	}
	for name, s := range v.Stalls.All(hb.Group, hb.InstanceID) {
		runs := !s.RunEnded && slices.Contains(hb.Subscriptions, s.Subscription)
		if runs && !peers.StallLasts(s, work[s.Subscription]) {
			m.endedStalls.add(name)
		}
	}
	for _, sub := range hb.Subscriptions {
		if s := v.Stalls.Lingering(hb.Group, sub); s != nil {
			x := v.Placements.Get(state.Name(hb.Group, sub))
			young := x != nil && now.Sub(x.Since) < m.rules.StuckAfter(hb.Group)
			if !peers.StallLingers(s, work[sub], young) {
				m.endedStalls.add(s.Name())
			}
		}
	}
}

// workOf returns the reports for the subscriptions that a heartbeat lists. If reports are expected, each has one.
func workOf(hb *model.Heartbeat, expected bool) map[string]model.Work {
	if len(hb.Work) == 0 && !expected {
		return nil
	}
	work := make(map[string]model.Work, len(hb.Work))
	for _, sub := range hb.Subscriptions {
		if w, given := hb.Work[sub]; given {
			w.BehindSeconds = max(w.BehindSeconds, 0) // the clocks of a producer and a consumer may differ
			work[sub] = w
		} else if expected {
			work[sub] = model.Work{Reports: model.NoReport}
		}
	}
	return work
}

// findSilent queues a stall for each of a peer's handlers that has stopped reporting.
func (m *Monitor) findSilent(v *state.State, peer model.PeerKey, within time.Duration) {
	for _, sub := range m.Lags.Silent(peer, within) {
		if name := state.Name(peer.Group, peer.InstanceID, sub); v.Stalls.Get(name) == nil {
			m.silent.add(name)
		}
	}
}

// markSilent records the stalls that findSilent has queued. Later heartbeats queue those again that do not fit.
func (m *Monitor) markSilent(d *state.Draft) {
	for _, name := range m.silent.take() {
		lag, known := m.Lags.Of(state.PeerKeyOf(name), state.LastPart(name))
		if known && !d.Full() && lag.Silent(d.Workloads.Of(lag.Group).ReportWithin) {
			peers.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: lag.SilentSince.UTC(), Reports: lag.Reports,
			}, lag.BehindSeconds)
		}
	}
}

// restartStallTimeouts records a peer's lags, and restarts the stall timeout of each subscription that has advanced.
func (m *Monitor) restartStallTimeouts(now time.Time, peer model.PeerKey, work map[string]model.Work) {
	for _, sub := range m.Lags.Record(now, peer, work) {
		name := state.Name(peer.Group, peer.InstanceID, sub)
		m.stalls.Remove(name)
		if after := m.rules.StuckAfter(peer.Group); after > 0 && peers.StandsStill(work[sub], work[sub].Position) {
			m.stalls.Start(name, after)
		}
	}
}

func (m *Monitor) reconcileStalls(d *state.Draft) {
	m.endedStalls.add(peers.EndStalls(d, m.endedStalls.take())...)
	m.markSilent(d)
	if d.Full() {
		return
	}
	for name := range m.stalls.PopExpired() {
		lag, known := m.Lags.Of(state.PeerKeyOf(name), state.LastPart(name))
		// Skip a position that advanced just after the timeout expired.
		if known && d.Now.Sub(lag.AdvancedAt) >= m.rules.StuckAfter(lag.Group)/2 {
			peers.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: lag.AdvancedAt.UTC(),
			}, lag.BehindSeconds)
			m.stalls.Start(name, m.rules.StuckAfter(lag.Group)) // a pause ends the stall, which may outlast it
		}
		if d.Full() {
			return
		}
	}
}
