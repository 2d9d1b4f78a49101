package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Timeouts run on the monotonic clock, but stored deadlines are in wall time. When the wall clock steps, the times of
// whatever is waiting for an alarm are moved with it, so that each wait keeps its length.

// minClockStep is the smallest step of the wall clock that matters to an alarm.
const minClockStep = 2 * time.Second

// wallClock detects steps. Only the writer uses it.
type wallClock struct {
	// last is the time of the last entry, with its monotonic reading.
	last   time.Time
	shifts []shift
}

// shift is a pending correction of one record.
type shift struct {
	apply func(d *state.Draft, name string, by time.Duration)
	name  string
	by    time.Duration
}

// queueShifts queues the records that are waiting. by returns the correction for one that has waited since a time.
func (c *wallClock) queueShifts(v *state.State, by func(since time.Time) time.Duration) {
	add := func(s shift) {
		if s.by.Abs() >= minClockStep {
			c.shifts = append(c.shifts, s)
		}
	}
	for name, p := range v.Peers.All() {
		if since := peers.WaitsSince(p); !since.IsZero() {
			add(shift{peers.ShiftTimes, name, by(since)})
		}
	}
	for name, x := range v.Placements.All() {
		if !x.DownSince.IsZero() {
			add(shift{placement.ShiftTimes, name, by(x.DownSince)})
		}
	}
}

// beginClock corrects the times that lie in the future, because the last leader's clock was ahead of this one.
func (m *Monitor) beginClock(v *state.State) {
	now := m.opts.Now()
	m.clock = wallClock{last: now}
	m.clock.queueShifts(v, func(since time.Time) time.Duration { return min(now.Sub(since), 0) })
}

// followClock detects a step of the wall clock, and applies the corrections that fit into a ledger entry.
func (m *Monitor) followClock(d *state.Draft) {
	c := &m.clock
	step := d.Now.Round(0).Sub(c.last.Round(0)) - d.Now.Sub(c.last) // Round(0) strips the monotonic reading
	if step.Abs() >= minClockStep {
		m.opts.Logger.Warn("the system's clock has stepped", "step_seconds", step.Seconds())
		m.Presence.ShiftClock(step)
		c.queueShifts(&d.State, func(time.Time) time.Duration { return step })
	}
	c.last = d.Now
	for len(c.shifts) > 0 && !d.Full() {
		c.shifts[0].apply(d, c.shifts[0].name, c.shifts[0].by)
		c.shifts = c.shifts[1:]
	}
}
