package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestFail_RetriesWhenTheWaitEnds(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{-1, 0, 1} {
		c := serving2(t, nil)
		c.fail("a", "s")
		c.wait(c.record("s").NotBefore.Sub(c.now) + off)
		assert.Equal(t, off >= 0, c.record("s").Owner.ID == "b", "%d ns", off)
	}
}

func TestFail_ARunOfAMinuteResetsTheWait(t *testing.T) {
	t.Parallel()
	for lasted, least := range map[time.Duration]time.Duration{time.Minute - 1: 15 * time.Second, time.Minute: 0} {
		c := alone(t, "")
		for range 6 {
			c.failAndRetry()
		}
		c.wait(lasted)
		c.fail("a", "s")
		assert.WithinRange(t, c.record("s").NotBefore, c.now.Add(least), c.now.Add(max(time.Second, 2*least)))
	}
}

func TestWakeAfterRecoveries_WakesOnlyStreaksThatBeganTogether(t *testing.T) {
	t.Parallel()
	for apart, woken := range map[time.Duration]bool{30 * time.Second: true, 30*time.Second + 1: false} {
		c := newCrew(t)
		c.join("a", "s", "u")
		c.wait(gatherFor)
		c.obey("a")
		c.fail("a", "u")
		c.change("u", func(x *state.Placement) { x.NotBefore = c.now.Add(time.Hour) })
		c.wait(apart)
		c.fail("a", "s")
		c.wait(time.Second)
		c.obey("a")
		c.wait(62 * time.Second)
		c.obey("a")
		require.Zero(t, c.record("s").Streak)
		c.tick()
		assert.Equal(t, woken, c.record("u").NotBefore.Before(c.now.Add(2*time.Second)), apart)
	}
}

// retryAmongThree returns a crew in which the second retry of s has just begun. u waits for an hour, and v is healthy.
func retryAmongThree(t *testing.T, firstRetry time.Duration) *crew {
	t.Helper()
	c := newCrew(t)
	c.join("a", "s", "u", "v")
	c.wait(gatherFor)
	c.obey("a")
	c.fail("a", "u")
	for _, lasts := range []time.Duration{0, firstRetry} {
		c.wait(lasts)
		c.fail("a", "s")
		c.change("u", func(x *state.Placement) {
			x.Failures = 10
			x.NotBefore = c.now.Add(time.Hour)
		})
		c.wait(c.record("s").NotBefore.Sub(c.now))
		c.obey("a")
	}
	return c
}

func (c *crew) woken(sub string) bool { return c.record(sub).Failures == 0 }

func TestWakeIfOutageEnded_TheRetryMustLastASecond(t *testing.T) {
	t.Parallel()
	for _, failedAfter := range []time.Duration{0, 3 * time.Second} {
		c := retryAmongThree(t, failedAfter)
		c.wait(time.Second - 1)
		require.False(t, c.woken("u"))
		c.wait(1)
		assert.WithinRange(t, c.record("u").NotBefore, c.now, c.now.Add(2*time.Second))
	}
}

func TestWakeIfOutageEnded_WaitsForTheProofIfAnotherHasFailedMeanwhile(t *testing.T) {
	t.Parallel()
	c := retryAmongThree(t, 0)
	c.wait(1)
	c.fail("a", "v")
	c.wait(failures.MinHealthyRun - 2)
	c.obey("a")
	require.False(t, c.woken("u"))
	c.wait(1)
	c.obey("a")
	assert.True(t, c.woken("u"))
}

func (c *crew) change(sub string, change func(*state.Placement)) {
	x := *c.record(sub)
	change(&x)
	require.NoError(c.t, c.entry(func(d *state.Draft) error { d.PutPlacement(x.Name(), &x); return nil }))
}

func TestReportBadRuns_EmitsTheFirstThreeAndThenOneAMinute(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	var reported []time.Time
	for range 30 {
		c.send("a", func(hb *model.Heartbeat) { hb.Cannot, hb.Subscriptions = map[string]string{"s": "no"}, nil })
		if slices.ContainsFunc(c.emitted, func(e model.Event) bool { return e.Type == model.EventRunFailed }) {
			reported = append(reported, c.now)
		}
		c.send("a", func(hb *model.Heartbeat) { hb.Cannot, hb.Follows = nil, int64(c.draft.Number) })
		c.wait(c.record("s").NotBefore.Sub(c.now))
		c.obey("a")
	}
	assert.WithinDuration(t, reported[0], reported[2], 3*time.Second)
	for i := 3; i < len(reported); i++ {
		assert.WithinRange(t, reported[i], reported[i-1].Add(time.Minute), reported[i-1].Add(95*time.Second))
	}
	assert.Greater(t, len(reported), 8)
}

func TestUpdatePhaseFromHeartbeat_ForgetsTheErrorAfterTenHealthyMinutes(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.failAndRetry()
	c.wait(failureWindow - 1)
	require.Equal(t, "no database", c.record("s").Failure)
	c.wait(1)
	assert.Empty(t, c.record("s").Failure)
}
