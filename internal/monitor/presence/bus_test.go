package presence

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestBusUp_AConnectionThatKeepsBreakingHidesNoCrash(t *testing.T) {
	const timeout, up = 6 * time.Second, 2500 * time.Millisecond
	for _, down := range []time.Duration{0, time.Second, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			p := New(time.Now)
			pass(p, time.Second)
			beat := func(name string) { p.Record(time.Now(), name, &model.Heartbeat{}, timeout, true) }
			for _, name := range []string{"dead", "live"} {
				p.Expect(name, timeout)
				beat(name)
			}
			var stale [6][]string
			for round := range stale {
				p.BusDown()
				assert.Empty(t, pass(p, down))
				p.BusUp(time.Now(), timeout)
				stale[round] = pass(p, up)
				beat("live")
			}
			assert.Equal(t, [6][]string{3: {"dead"}}, stale, down)
		})
	}
}

func TestMayBeUnheard_EndsWithAHeartbeatOrAfterTwoThirdsOfConnectedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 6 * time.Second
		p := New(time.Now)
		pass(p, time.Second)
		p.BusUp(time.Now(), timeout)
		p.Record(time.Now(), "heard", &model.Heartbeat{}, timeout, true)
		assert.False(t, p.MayHaveMissedHeartbeat("heard", timeout, time.Time{}))
		pass(p, 2*time.Second)
		p.BusDown()
		pass(p, time.Minute)
		p.BusUp(time.Now(), timeout)
		pass(p, 1900*time.Millisecond)
		assert.True(t, p.MayHaveMissedHeartbeat("unknown", timeout, time.Time{}))
		assert.True(t, p.MayHaveMissedHeartbeat("heard", timeout, time.Time{}), "that was before the outage")
		pass(p, 100*time.Millisecond)
		assert.False(t, p.MayHaveMissedHeartbeat("unknown", timeout, time.Time{}))
	})
}

func TestMayBeUnheard_WaitsAnewForATimeWithinALaterOutage(t *testing.T) {
	const timeout = 9 * time.Second
	for _, connected := range []time.Duration{time.Second, 7 * time.Second, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			p := New(time.Now)
			p.BusUp(time.Now(), timeout)
			pass(p, connected)
			p.Record(time.Now(), "w", &model.Heartbeat{}, timeout, true)
			p.BusDown()
			sent := time.Now()
			pass(p, 2*time.Second)
			p.BusUp(time.Now(), timeout)
			time.Sleep(time.Millisecond)
			assert.False(t, p.MayHaveMissedHeartbeat("w", timeout, time.Now()), "sent after the connection began")
			pass(p, 5*time.Second)
			assert.True(t, p.MayHaveMissedHeartbeat("w", timeout, sent), "it was heard only before the outage")
			p.Record(time.Now(), "w", &model.Heartbeat{}, timeout, true)
			assert.False(t, p.MayHaveMissedHeartbeat("w", timeout, sent))
		})
	}
}

func TestMayBeUnheard_EndsAlthoughTheConnectionKeepsBreaking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 9 * time.Second
		p := New(time.Now)
		pass(p, time.Second)
		for second := range 100 {
			p.BusUp(time.Now(), timeout)
			assert.Equal(t, second < 6, p.MayHaveMissedHeartbeat("w", timeout, time.Time{}), "after %d s", second)
			pass(p, time.Second)
			p.BusDown()
			pass(p, time.Second)
		}
		assert.Len(t, p.bus.connections, 10)
	})
}
