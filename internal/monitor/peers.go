package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/state"
)

// track caches a peer's record, and starts its heartbeat timeout if that applies to its status.
func (m *Monitor) track(v *state.State, name string, p *state.Peer) {
	m.peers.put(name, p)
	if p.HasTimeout() {
		m.Presence.Expect(name, m.rules.Peers().TimeoutOf(v, p))
	}
	if p.HasTimeout() && p.OverBus {
		m.Presence.ExpectOverBus(name)
	}
}

// Record notes a heartbeat in memory, and restarts the timeouts that it affects. v is the newest stored state.
func (m *Monitor) Record(v *state.State, now time.Time, name string, hb *model.Heartbeat) presence.Arrival {
	settings := m.rules.Settings(v, hb.Group)
	a := m.Presence.Record(now, name, hb, settings.HeartbeatTimeout, hb.OverBus)
	if !a.TooOld {
		m.recordHearing(name, hb, now)
	}
	m.RecordTypos(hb.Key(), hb.Typos)
	if a.Newest {
		m.updateProgressTimer(name, hb, settings.StuckAfter, a.Progressed)
		m.recordWork(v, now, hb)
		m.recordMessages(v, now, hb)
		if len(hb.Loads) > 0 {
			m.scales.record(v, now, hb)
		}
	}
	return a
}

// updateProgressTimer restarts a peer's progress timeout when its count changes or its work begins. A peer without work
// in flight, or without a count, has no such timeout.
func (m *Monitor) updateProgressTimer(name string, hb *model.Heartbeat, after time.Duration, progressed bool) {
	switch {
	case after <= 0:
	case !hb.HasProgress || hb.InFlightCount == 0:
		m.Progress.Remove(name)
	case progressed:
		m.Progress.Replace(name, after)
	default:
		m.Progress.Start(name, after)
	}
}

// Delivered notes that a heartbeat reply included an assignment. A later ledger entry records that.
func (m *Monitor) Delivered(assignmentID string) { m.delivered.add(assignmentID) }
