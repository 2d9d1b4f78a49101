package monitor

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/monitor/timers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker must not be blamed for the service's own delay:
//
//	while                                  workers may                         so
//	-------------------------------------  ----------------------------------  -----------------------------------
//	a command has waited for LongDelay     time out, and close connections     only lifelines and timeouts count
//	many heartbeats wait for the writer    queue up behind them, in a proxy    watched workers get that time back
const (
	// LongDelay is how long a command must wait for the writer to count as behind.
	LongDelay = time.Second
	// calmAfter is how long after the last long delay an overload ends. Workers need some retries to get back.
	calmAfter = 15 * time.Second
	// reportedFrom is how long the writer must be behind until operators are told. One slow commit is no overload.
	reportedFrom = 2 * time.Second
	// crowd is how many waiting heartbeats can occupy all connections of a proxy or a sidecar.
	crowd = 16
)

type overload struct {
	// waiting counts the heartbeats of watched workers that wait for the writer.
	waiting atomic.Int64

	mu      sync.Mutex
	notedAt time.Time
	// crowdedFor is how long a crowd has been waiting. Heartbeats in a proxy may have waited for all of that time.
	crowdedFor time.Duration
	// behindAt is when the writer was last behind, or zero once the overload has ended.
	behindAt time.Time
	// behindFor is the total time for which it was behind in this overload, and longest its longest delay.
	behindFor, longest time.Duration
}

// NoteDelay takes the writer's present delay. Call it with each Tick.
func (m *Monitor) NoteDelay(delay time.Duration) {
	o := &m.overload
	o.mu.Lock()
	defer o.mu.Unlock()
	now := m.opts.Now()
	elapsed := min(now.Sub(o.notedAt), timers.MaxTickGap)
	o.notedAt = now
	if o.waiting.Load() >= crowd {
		m.Presence.NoteBlocked(elapsed)
		o.crowdedFor += elapsed
	} else {
		o.crowdedFor = 0
	}
	delay = max(delay, o.crowdedFor)
	reported := o.behindFor >= reportedFrom
	switch {
	case delay > LongDelay:
		o.behindAt = now
		o.behindFor += elapsed
		o.longest = max(o.longest, delay)
		if !reported && o.behindFor >= reportedFrom {
			m.opts.Logger.Warn("service is overloaded; changes are slow, and crashes may be noticed later",
				"delay_seconds", delay.Seconds())
		}
	case !o.behindAt.IsZero() && now.Sub(o.behindAt) >= calmAfter:
		if reported {
			m.opts.Logger.Info("service is no longer overloaded", "longest_delay_seconds", o.longest.Seconds())
		}
		o.end()
	}
}

func (o *overload) end() {
	o.behindAt = time.Time{}
	o.behindFor = 0
	o.longest = 0
}

func (o *overload) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.crowdedFor = 0
	o.end()
}

// WasBehind reports whether the writer has recently been so slow that workers may have timed out.
func (m *Monitor) WasBehind() bool {
	m.overload.mu.Lock()
	defer m.overload.mu.Unlock()
	return !m.overload.behindAt.IsZero()
}

// Overload returns the longest delay of the present overload, or 0 if there is none to report.
func (m *Monitor) Overload() time.Duration {
	m.overload.mu.Lock()
	defer m.overload.mu.Unlock()
	if m.overload.behindFor < reportedFrom {
		return 0
	}
	return m.overload.longest
}

// CountWaiting is called with 1 before a watched worker's heartbeat waits for the writer, and with -1 afterwards.
func (m *Monitor) CountWaiting(change int64) { m.overload.waiting.Add(change) }

// isExcused extends an expired timeout if that is due. A placed worker has connections of its own.
func (m *Monitor) isExcused(d *state.Draft, name string) bool {
	return !d.Peers.Get(name).Placed() && m.Presence.Excuse(name)
}
