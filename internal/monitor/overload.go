package monitor

import (
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/monitor/timers"
)

// A worker must not be declared dead because of the service's own delay. While commands wait longer than LongDelay,
// workers' requests may time out and close their connections, so only lifelines and heartbeat timeouts count as signs
// of a crash. Heartbeats may also queue up outside the service: see backlog.go.
const (
	// LongDelay is how long a command must have waited for the writer to count as overloaded.
	LongDelay = time.Second
	// calmAfter is how long after the last long delay an overload counts as over. Workers need that time for their
	// retries.
	calmAfter = 15 * time.Second
	// reportedFrom is how long the writer must be behind until operators are told. One slow commit is no overload.
	reportedFrom = 2 * time.Second
)

type overload struct {
	mu      sync.Mutex
	notedAt time.Time
	// behindAt is when the writer was last overloaded, or zero once the overload has ended.
	behindAt time.Time
	// behindFor is the total time for which the writer has been behind in this overload, and longest is its longest
	// delay.
	behindFor, longest time.Duration
}

// RecordWriterDelay records how long the oldest command has waited for the writer. Call it with each Tick.
func (m *Monitor) RecordWriterDelay(delay time.Duration) {
	o := &m.overload
	o.mu.Lock()
	defer o.mu.Unlock()
	now := m.opts.Now()
	elapsed := min(now.Sub(o.notedAt), timers.MaxTickGap)
	o.notedAt = now
	delay = max(delay, m.updateCongestion(now, elapsed))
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
	o.end()
}

// WasOverloaded reports whether the writer has recently been so slow that workers may have timed out.
func (m *Monitor) WasOverloaded() bool {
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
