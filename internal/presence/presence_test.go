package presence

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

// With the bus away, who is heard over it cannot be silent; afterwards everybody of them has a full timeout.
func TestBusDown_WhoIsHeardOverTheBusIsNotSilentWhileItIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		p := New(time.Now)
		pass(p, time.Second)
		for _, name := range []string{"bus-1", "http", "bus-2"} {
			p.Expect(name, timeout)
			p.Record(time.Now(), name, &model.Heartbeat{InstanceID: name}, timeout, name != "http")
		}
		p.BusDown()
		assert.Equal(t, []string{"http"}, pass(p, 3*timeout))
		p.BusUp(time.Now())
		assert.Empty(t, pass(p, timeout))
		assert.Equal(t, []string{"bus-1", "bus-2"}, pass(p, 200*time.Millisecond))
	})
}

// pass looks at the clock every 100 ms, and answers who was silent meanwhile.
func pass(p *Presence, d time.Duration) (silent []string) {
	for range d / (100 * time.Millisecond) {
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		p.Tick(time.Now())
		silent = slices.AppendSeq(silent, p.PopExpired())
	}
	return silent
}

func TestPopExpired_ASilenceIsDueWhenItsTimeoutEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		p := New(time.Now)
		p.Tick(time.Now())
		assert.Equal(t, time.Minute, p.UntilExpiry(time.Minute), "nobody is expected")
		time.Sleep(30 * time.Millisecond)
		p.Expect("a", timeout)
		assert.Equal(t, timeout, p.UntilExpiry(time.Minute))
		assert.Empty(t, pass(p, timeout-100*time.Millisecond))
		time.Sleep(p.UntilExpiry(time.Minute))
		assert.Empty(t, slices.Collect(p.PopExpired()))
		time.Sleep(time.Nanosecond)
		assert.Equal(t, []string{"a"}, slices.Collect(p.PopExpired()))
	})
}

// The writer may go on before the clock is looked at again.
func TestTick_NobodyIsSilentBecauseThisProcessStoodStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		p := New(time.Now)
		p.Tick(time.Now())
		p.Expect("a", timeout)
		time.Sleep(2 * timeout)
		assert.Empty(t, slices.Collect(p.PopExpired()))
		p.Tick(time.Now())
		assert.Empty(t, pass(p, timeout))
		assert.Equal(t, []string{"a"}, pass(p, 100*time.Millisecond))
	})
}

// Whoever holds a lease counts it from when it asked, not from when this process looked at the clock last.
func TestPopExpired_ATimeoutIsNeverShorterThanItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = time.Second
		p := New(time.Now)
		p.Tick(time.Now())
		time.Sleep(90 * time.Millisecond)
		p.Expect("a", timeout)
		assert.Equal(t, timeout, p.Remaining("a"))
		assert.Empty(t, pass(p, timeout))
		time.Sleep(50 * time.Millisecond)
		assert.True(t, p.Renew("a"))
		assert.Equal(t, timeout, p.Remaining("a"))
		assert.Empty(t, pass(p, timeout))
		assert.Equal(t, []string{"a"}, pass(p, 100*time.Millisecond))
	})
}

func beatAt(p *Presence, now, stamp time.Time, timeout time.Duration) (seen model.Seen, waited bool) {
	seen, _, waited = p.Record(now, "a", &model.Heartbeat{InstanceID: "a", Timestamp: stamp}, timeout, false)
	return seen, waited
}

// A clock that was set back is believed after three heartbeats that are spaced alike, over half a timeout; until then
// they are late ones.
func TestRecord_AClockThatStepsBackIsBelievedAfterThreeBeatsOverHalfATimeout(t *testing.T) {
	t.Parallel()
	const timeout, back = 10 * time.Second, time.Hour
	start := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		at   [3]time.Duration
		sent [3]time.Duration
		want [3]bool
	}{
		"spaced alike, over half a timeout": {
			[3]time.Duration{0, 2500 * time.Millisecond, 5 * time.Second},
			[3]time.Duration{0, 2500 * time.Millisecond, 5 * time.Second},
			[3]bool{false, false, true},
		},
		"over less than half a timeout": {
			[3]time.Duration{0, 2500 * time.Millisecond, 5*time.Second - 1},
			[3]time.Duration{0, 2500 * time.Millisecond, 5*time.Second - 1},
			[3]bool{},
		},
		"spaced within twenty percent": {
			[3]time.Duration{0, 5 * time.Second, 10 * time.Second},
			[3]time.Duration{0, 4 * time.Second, 8 * time.Second},
			[3]bool{false, false, true},
		},
		"spaced otherwise: they waited a while": {
			[3]time.Duration{0, 5 * time.Second, 10 * time.Second},
			[3]time.Duration{0, 4*time.Second - 1, 8 * time.Second},
			[3]bool{},
		},
	} {
		p := New(time.Now)
		beatAt(p, start, start, timeout)
		for i := range test.at {
			now := start.Add(time.Second + test.at[i])
			seen, _ := beatAt(p, now, start.Add(test.sent[i]-back), timeout)
			assert.Equal(t, test.want[i], seen.Newest, "%s: %d", name, i)
		}
	}
}

func TestRecord_AHeartbeatThatWaitedForLongerThanTheTimeoutRefreshesNothing(t *testing.T) {
	t.Parallel()
	const timeout = 10 * time.Second
	now := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	p := New(time.Now)
	beatAt(p, now, now, timeout)
	p.BusUp(now.Add(time.Minute)) // what comes now may have waited
	_, waited := beatAt(p, now.Add(30*time.Second), now.Add(30*time.Second-timeout-1), timeout)
	assert.True(t, waited)
	assert.Equal(t, now, p.LastSeen("a"))
	_, waited = beatAt(p, now.Add(30*time.Second), now.Add(29*time.Second), timeout)
	assert.False(t, waited)
}

// A gap between two looks at the clock is this process's own pause, and nobody's silence.
func TestTick_WhatThisProcessMissedItselfIsHeldAgainstNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		p := New(time.Now)
		p.Tick(time.Now())
		p.Expect("a", timeout)
		time.Sleep(ownPause)
		assert.Zero(t, p.Tick(time.Now()))
		time.Sleep(time.Hour)
		assert.Equal(t, time.Hour, p.Tick(time.Now()))
		assert.Empty(t, slices.Collect(p.PopExpired()))
		assert.Equal(t, timeout-ownPause, p.Remaining("a"))
	})
}

func TestForget_TheTimeBetweenTwoTermsIsNoPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		p := New(time.Now)
		p.Tick(time.Now())
		time.Sleep(time.Hour) // another replica leads
		p.Forget()
		p.Expect("a", timeout)
		assert.Zero(t, p.Tick(time.Now()))
		assert.Equal(t, timeout, p.UntilExpiry(time.Minute))
	})
}

func TestRemoveKeepsNothingOfATimeoutThatNobodyHas(t *testing.T) {
	p := New(time.Now)
	p.Expect("stays", time.Second)
	for i := range 100 {
		p.Expect("lease", time.Second+time.Duration(i))
		p.Remove("lease")
	}
	assert.Len(t, p.silent, 1)
	assert.True(t, p.Renew("stays"))
}
