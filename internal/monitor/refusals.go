package monitor

import (
	"sync/atomic"
	"time"
)

// refusals tracks the callers that a replica could not let in. Only Tick uses excusedAt.
type refusals struct {
	pending   atomic.Bool
	excusedAt time.Time
}

// excuseEvery limits how often refusals restart the timeouts, because that takes time in a large fleet.
const excuseEvery = 300 * time.Millisecond

// NoteRefusal records that a replica could not let a caller in.
func (m *Monitor) NoteRefusal() { m.refusals.pending.Store(true) }

// excuseRefused restarts all heartbeat timeouts after a refusal, because the service cannot know whose it was.
func (m *Monitor) excuseRefused(now time.Time) {
	r := &m.refusals
	if now.Sub(r.excusedAt) < excuseEvery || !r.pending.Swap(false) {
		return
	}
	r.excusedAt = now
	m.Presence.RestartAll()
	m.disconnects.Reset()
	m.beginGrace()
}
