package monitor

import (
	"sync/atomic"
	"time"
)

// refusals tracks whether a replica has had to refuse callers. Only Tick uses its times, so they need no lock.
type refusals struct {
	// pending is the Cause of a refusal for which the timeouts have not been restarted yet, or 0.
	pending   atomic.Int32
	excusedAt time.Time
	// since is when the newest unbroken series of refusals began.
	since time.Time
}

// minTimeoutRestartInterval limits how often refusals restart the timeouts, because that takes time in a large fleet.
const minTimeoutRestartInterval = 300 * time.Millisecond

// CallerRefused records that a replica has had to refuse a caller.
func (m *Monitor) CallerRefused(cause Cause) { m.refusals.pending.Store(int32(cause)) }

// restartTimeoutsAfterRefusal restarts all heartbeat timeouts after a caller was refused, because the service cannot
// know which worker that was.
func (m *Monitor) restartTimeoutsAfterRefusal(now time.Time) {
	r := &m.refusals
	if now.Sub(r.excusedAt) < minTimeoutRestartInterval {
		return
	}
	cause := Cause(r.pending.Swap(0))
	if cause == 0 {
		return
	}
	if now.Sub(r.excusedAt) > time.Second {
		r.since = now
	}
	r.excusedAt = now
	m.Presence.RestartAll(r.since)
	m.disconnects.Reset()
	m.beginGrace()
	m.interrupt(cause, now)
}
