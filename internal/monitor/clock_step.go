package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Timeouts run on the monotonic clock, but stored times are in wall time. When the wall clock steps, they are moved
// with it, so that each wait keeps its length and each process its place in the order of starts.

// minClockStep is the smallest step of the wall clock that matters to an alarm.
const minClockStep = 2 * time.Second

// onWallClock returns a time from memory as the wall clock would have shown it, had it been right. Its age comes from
// the monotonic readings.
func onWallClock(d *state.Draft, at time.Time) time.Time { return d.Now.Add(at.Sub(d.Now)).UTC() }

// wallClock detects steps. Only the writer uses it.
type wallClock struct {
	// last is the time of the last entry, with its monotonic reading.
	last time.Time
	// shifts has the corrections that are still to be made.
	shifts []state.Shift
}

// beginClock corrects the times that lie in the future, because the last leader's clock was ahead of this one.
func (m *Monitor) beginClock(v *state.State) {
	now := m.opts.Now()
	m.clock = wallClock{last: now}
	for _, p := range v.Peers.All() {
		since := model.Later(p.Since, p.LastSeen)
		for o := range p.Episode.Open() {
			since = model.Later(since, o.OpenedAt)
		}
		if ahead := since.Sub(now); ahead >= minClockStep {
			m.clock.shifts = append(m.clock.shifts, state.ShiftPeer(p, -ahead))
		}
	}
	for _, x := range v.Placements.All() {
		if ahead := x.DownSince.Sub(now); ahead >= minClockStep {
			m.clock.shifts = append(m.clock.shifts, state.ShiftPlacement(x, -ahead))
		}
	}
}

// followClock detects a step of the wall clock, and applies the corrections that fit into a ledger entry.
func (m *Monitor) followClock(d *state.Draft) {
	c := &m.clock
	step := d.Now.Round(0).Sub(c.last.Round(0)) - d.Now.Sub(c.last) // Round(0) strips the monotonic reading
	if step.Abs() >= minClockStep {
		m.opts.Logger.Warn("the system's clock has stepped", "step_seconds", step.Seconds())
		m.Presence.ShiftClock(step)
		d.ClockStep = state.ClockStep{Entry: d.Number, By: step}
		c.shifts = append(c.shifts, m.opts.View().Shifts(step)...)
	}
	c.last = d.Now
	for len(c.shifts) > 0 && !d.Full() {
		c.shifts[0](d)
		c.shifts = c.shifts[1:]
	}
}
