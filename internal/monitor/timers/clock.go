package timers

import "time"

// MaxTickGap is the longest time between two ticks that does not count as a pause of the process.
const MaxTickGap = 500 * time.Millisecond

// clock measures the time for which the process has been running, without its pauses.
type clock struct {
	now func() time.Time
	// awake is the clock's reading at lastTick. lastTick is zero before the first tick.
	awake    time.Duration
	lastTick time.Time
}

// tick advances the clock. If the process was paused since the last tick, tick returns that gap instead.
func (c *clock) tick(now time.Time) (pause time.Duration) {
	gap := now.Sub(c.lastTick)
	switch {
	case c.lastTick.IsZero():
	case gap > MaxTickGap:
		pause = gap
	case gap > 0:
		c.awake += gap
	}
	c.lastTick = now
	return pause
}

// latest returns the highest reading that the clock can have between two ticks. Timers start from it, so that none
// runs for less than its timeout.
func (c *clock) latest(now time.Time) time.Duration {
	if c.lastTick.IsZero() {
		return c.awake
	}
	return c.awake + min(max(now.Sub(c.lastTick), 0), MaxTickGap)
}

// current returns the reading by which timers expire. If the next tick is late, the process may have been paused, so
// the time since the last tick does not count.
func (c *clock) current() time.Duration {
	if gap := c.now().Sub(c.lastTick); !c.lastTick.IsZero() && gap > 0 && gap <= MaxTickGap {
		return c.awake + gap
	}
	return c.awake
}
