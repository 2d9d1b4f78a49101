package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// joinAs begins a new process with a version.
func (c *crew) joinAs(version, id string, canServe ...string) {
	c.beating[id] = &model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: c.now.String() + version, CanServe: canServe,
		HasPending: true, HasSubscriptions: true, Labels: map[string]string{model.VersionLabel: version},
	}
	c.send(id, func(*model.Heartbeat) {})
}

// alone returns a crew in which "a" is the only worker, and serves s.
func alone(t *testing.T, version string) *crew {
	t.Helper()
	c := newCrew(t)
	c.declare(nil, "s")
	c.joinAs(version, "a", "s")
	c.wait(gatherFor)
	c.obey("a")
	return c
}

// failAndRetry lets s fail on its owner, and start on the next one.
func (c *crew) failAndRetry() {
	c.fail(c.record("s").Owner.ID, "s")
	for !c.record("s").Owned() {
		c.wait(time.Second)
	}
	c.obey(c.record("s").Owner.ID)
}

func TestPlace_AStreakEndsWithAHeartbeatAfterTwiceTheLastRun(t *testing.T) {
	t.Parallel()
	for lasted, proof := range map[time.Duration]time.Duration{
		time.Second: 10 * time.Second, 61 * time.Second: 122 * time.Second,
		5 * time.Minute: 10 * time.Minute, 5*time.Minute + 1: 10 * time.Second,
	} {
		for _, off := range []time.Duration{-1, 0, 1} {
			c := alone(t, "")
			c.wait(lasted)
			c.failAndRetry()
			c.wait(proof + off)
			require.Equal(t, 1, c.record("s").Streak, "time alone proves nothing")
			assert.Equal(t, off < 0,
				c.rules.Placement().OfferUnchanged(&c.draft.State, c.now, c.peer("a"), c.beating["a"]))
			c.obey("a")
			assert.Equal(t, off >= 0, c.record("s").Streak == 0, "after %v, %d ns", lasted, off)
		}
	}
}

func TestPlace_ACrashLoopRaisesOneAlarm(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	var events []string
	run := func(seconds int) {
		for range seconds {
			c.wait(time.Second)
			events = append(events, c.events()...)
			c.obey("a")
			events = append(events, c.events()...)
		}
	}
	for range 10 {
		run(61)
		c.refuse("a", "no database", "s")
		events = append(events, c.events()...)
		c.fail("a")
		events = append(events, c.events()...)
		for !c.record("s").Owned() {
			run(1)
		}
	}
	assert.Equal(t, []string{"subscription.unserved [s] failing"}, events)
	run(122)
	assert.Equal(t, []string{"subscription.unserved [s] failing", "subscription.served [s] served"}, events)
}

func TestPlace_OneBadRunRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*crew){
		"a passing error": (*crew).failAndRetry,
		"a lost node":     func(c *crew) { c.vanish("a"); c.obey("b") },
	} {
		c := serving2(t, nil)
		c.wait(4 * time.Minute) // the proof takes longer than alert_after
		end(c)
		c.wait(time.Minute)
		assert.Equal(t, state.Served, c.record("s").Condition(), name)
	}
}

func TestPlace_OnlyAnUntriedVersionEndsABackoff(t *testing.T) {
	t.Parallel()
	failTimes := func(n int) func(*crew) {
		return func(c *crew) {
			for range n - 1 {
				c.failAndRetry()
			}
			c.fail("a", "s")
		}
	}
	rests := func(c *crew) { c.witness("v2"); c.crashes(3) }
	for name, tc := range map[string]struct {
		version, joins string
		backOff        func(*crew)
		ends           bool
	}{
		"a wait, another version":  {"v2", "v1", failTimes(5), true},
		"a wait, the same version": {"v2", "v2", failTimes(1), false},
		"a rest, another version":  {"v2", "v1", rests, true},
		"a rest, the same version": {"v2", "v2", rests, false},
	} {
		c := alone(t, tc.version)
		tc.backOff(c)
		c.wait(time.Millisecond)
		require.True(t, c.record("s").BacksOff(), name)
		c.joinAs(tc.joins, "b", "s")
		assert.Equal(t, tc.ends, c.record("s").Owner.ID == "b", name)
	}
}

func TestPlace_KeepsTheRestAndTheWaitOfAReleasedRecord(t *testing.T) {
	t.Parallel()
	for _, resting := range []bool{true, false} {
		c := alone(t, "v1")
		stored := &state.Placement{
			Group: model.DefaultGroup, Subscription: "s", Phase: model.PhaseFree,
			Waits:   state.Waits{NotBefore: c.now.Add(time.Minute)},
			History: failures.History{Resting: resting, Failures: 7},
		}
		require.NoError(t, c.entry(func(d *state.Draft) error { d.PutPlacement(stored.Name(), stored); return nil }))
		c.obey("a")
		c.wait(time.Minute - 1)
		require.Empty(t, c.list("a"))
		c.wait(1)
		assert.Equal(t, []string{"s"}, c.list("a"))
	}
}

func TestPlace_AFailingSubscriptionDoesNotWaitForItsWorker(t *testing.T) {
	t.Parallel()
	c := serving2(t, func(w *model.Workload) { w.ReturnWithin = time.Minute })
	c.join("a", "s")
	require.Equal(t, "a", c.record("s").Owner.ID)
	c.obey("a")
	c.join("a", "s")
	assert.Equal(t, "b", c.record("s").Owner.ID)
}

func TestPlace_EachCrashHalvesTheSuspectsOfALoneWorker(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s{001..256}") // one entry does not hold them all
	c.wait(gatherFor)
	var granted []int
	for range 6 {
		for c.tick(); c.size > 0; {
			c.tick()
		}
		granted = append(granted, len(c.list("a")))
		c.join("a", "s{001..256}")
	}
	assert.Equal(t, []int{256, 256, 128, 128, 64, 64}, granted, "the less suspected half goes first")
	for _, x := range c.draft.Placements.All() {
		require.False(t, x.Resting, "none is accused alone")
	}
}

func TestPlace_ATrialEndsWhenTheGroupIsCalm(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{-1, 0, 1} {
		c := newCrew(t)
		c.join("a", "s{1..2}")
		c.wait(gatherFor)
		c.join("a", "s{1..2}")
		c.join("a", "s{1..2}")
		c.wait(30*time.Second + off) // the first is slow to start
		assert.Equal(t, off >= 0, len(c.list("a")) == 2, "%d ns", off)
	}
}

func TestPlace_ACrashIsPardonedIfItsProcessReturns(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	for range 4 {
		c.beating["a"] = c.vanish("a")
		c.send("a", func(*model.Heartbeat) {})
		c.obey("a")
		assert.Empty(t, c.record("s").BadRuns)
		assert.Equal(t, state.Served, c.record("s").Condition())
	}
}

func TestPlace_AnUndoEndsTheWaitDespiteEarlierErrorsOfItsVersion(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.failAndRetry()
	c.failAndRetry()
	c.prove()
	c.joinAs("v2", "b", "s")
	c.finish("a")
	c.obey("b")
	for range 5 {
		c.failAndRetry()
	}
	c.fail("b", "s")
	c.joinAs("v1", "undone", "s")
	assert.Equal(t, []string{"s"}, c.list("undone"))
}

func TestPlace_RunsOfUnevenLengthDoNotProveThemselvesAgain(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	for round := range 5 {
		c.wait(18 * time.Second)
		c.obey("a")
		assert.Equal(t, round >= 2, c.record("s").Failing(), "round %d", round)
		c.failAndRetry()
		c.failAndRetry()
	}
}

func TestPlace_AnInterruptedSlowStartRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.send("a", func(hb *model.Heartbeat) { hb.Pending = hb.Subscriptions; hb.Subscriptions = nil })
	c.wait(time.Minute)
	c.leaves(c.now.Sub(start), "a", time.Hour)
	c.wait(30*time.Second - 1)
	require.False(t, c.record("s").IsUnserved())
	c.wait(1)
	assert.True(t, c.record("s").IsUnserved(), "its owner has not stopped within alert_after")
}

func TestUpdateAlarm_ARetryThatRunsDelaysTheAlarmUntilItFails(t *testing.T) {
	t.Parallel()
	for _, fails := range []bool{false, true} {
		c := alone(t, "")
		c.failAndRetry()
		c.wait(25 * time.Second)
		c.failAndRetry()
		c.failAndRetry()
		c.wait(time.Minute)
		require.Equal(t, state.Missing, c.record("s").Condition(), "no heartbeat has proved the run yet")
		if fails {
			c.fail("a", "s")
		}
		c.obey("a")
		assert.Equal(t, fails, c.record("s").IsUnserved())
	}
}
