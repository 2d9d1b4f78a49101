package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
)

// loaded returns a crew in which "a" has served 40 subscriptions for an hour.
func loaded(t *testing.T) *crew {
	t.Helper()
	c := newCrew(t)
	c.joinAs("v1", "a", "s{1..40}")
	c.wait(gatherFor)
	c.obey("a")
	c.wait(time.Hour)
	return c
}

func (c *crew) load(id string) int { return c.draft.Placements.Count("default", id) }

// setBack lets the runs that balancing gives to a worker fail.
func (c *crew) setBack(id string) {
	for c.load(id) == 0 {
		c.wait(time.Second)
	}
	c.obey("a")
	c.fail(id, c.list(id)...)
	c.wait(time.Second)
	c.obey("a")
}

func TestBalance_WaitsUntilTheReceiverIsCalm(t *testing.T) {
	t.Parallel()
	join := func(c *crew, id string) { c.joinAs("v1", id, "s{1..40}") }
	for name, tc := range map[string]struct {
		begin func(*crew)
		after time.Duration
	}{
		"a join":      {func(c *crew) { join(c, "b") }, 30 * time.Second},
		"and another": {func(c *crew) { join(c, "b"); c.wait(20 * time.Second); join(c, "c") }, 10 * time.Second},
		"and a drain": {
			func(c *crew) { join(c, "b"); join(c, "c"); c.wait(time.Second); c.finish("c") }, 29 * time.Second,
		},
		"of another version": {func(c *crew) { c.joinAs("v2", "b", "s{1..40}") }, 2 * time.Minute},
		"a setback":          {func(c *crew) { join(c, "b"); c.setBack("b") }, time.Minute - time.Second},
		"two setbacks": {
			func(c *crew) { join(c, "b"); c.setBack("b"); c.setBack("b") }, 2*time.Minute - time.Second,
		},
		"a lost worker's setback": {func(c *crew) {
			join(c, "lost")
			c.setBack("lost")
			c.vanish("lost")
			join(c, "b")
		}, time.Minute},
	} {
		for _, off := range []time.Duration{-1, 0} {
			c := loaded(t)
			tc.begin(c)
			c.wait(tc.after + off)
			assert.Equal(t, off >= 0, c.load("b") > 0, "%s, %d ns", name, off)
		}
	}
}

func TestBalance_AfterASetbackOneSubscriptionGoesFirst(t *testing.T) {
	t.Parallel()
	c := loaded(t)
	c.joinAs("v1", "b", "s{1..40}")
	c.setBack("b")
	require.Equal(t, 1, c.peer("b").Setback.Count, "a round counts once")
	c.wait(time.Minute)
	c.settle()
	c.wait(10*time.Second - 1)
	assert.Equal(t, 1, c.load("b"))
	c.wait(1)
	c.settle()
	assert.Equal(t, 20, c.load("b"))
}

func TestBalance_ARunOfTenMinutesIsNoSetback(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{-1, 0} {
		c := loaded(t)
		c.joinAs("v1", "b", "s{1..40}")
		c.wait(choice.SettleTime)
		c.settle()
		c.wait(10*time.Minute + off)
		c.fail("b", c.list("b")[0])
		assert.Equal(t, off < 0, c.peer("b").Setback != nil)
	}
}

func TestBalance_LeavesFailingSubscriptionsWhereTheyCanProveHealthy(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s", "u")
	c.wait(gatherFor)
	for range 2 {
		c.obey("a")
		c.wait(time.Minute)
		c.fail("a", "s", "u")
		c.wait(time.Second)
	}
	c.obey("a")
	c.join("b", "s", "u")
	c.wait(time.Minute)
	require.True(t, c.record("s").Failing())
	assert.Zero(t, c.load("b"))
}
