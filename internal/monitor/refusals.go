package monitor

import (
	"sync/atomic"
	"time"
)

// refusals tracks the callers that a replica could not let in. Only Tick uses excusedAt.
type refusals struct {
	// pending is the Cause of a refusal that is not excused yet, or 0.
	pending   atomic.Int32
	excusedAt time.Time
}

// excuseEvery limits how often refusals restart the timeouts, because that takes time in a large fleet.
const excuseEvery = 300 * time.Millisecond

// NoteRefusal records that a replica could not let a caller in.
func (m *Monitor) CallerRefused(cause Cause) { m.refusals.pending.Store(int32(cause)) }

// excuseRefused restarts all heartbeat timeouts after a refusal, because the service cannot know whose it was.
func (m *Monitor) restartTimeoutsAfterRefusal(now time.Time) {
	r := &m.refusals
	if now.Sub(r.excusedAt) < excuseEvery {
		return
	}
	cause := Cause(r.pending.Swap(0))
	if cause == 0 {
		return
	}
	r.excusedAt = now
	m.Presence.RestartAll()
	m.disconnects.Reset()
	m.beginGrace()
	m.interrupt(cause, now)
}
