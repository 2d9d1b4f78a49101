package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

func TestHealth_NeedsAPersonExactlyWhileTheAlarmIsOpen(t *testing.T) {
	t.Parallel()
	fails := func(n int) func(*crew) {
		return func(c *crew) {
			for range n {
				c.failAndRetry()
			}
			c.fail("a", "s")
		}
	}
	for name, tc := range map[string]struct {
		play  func(*crew)
		state health.State
		level health.Level
	}{
		"it works":         {func(*crew) {}, health.Served, health.Fine},
		"one failure":      {func(c *crew) { c.fail("a", "s"); c.obey("a") }, health.Waiting, health.Changing},
		"a second failure": {fails(1), health.Failing, health.Changing},
		"many failures":    {fails(8), health.Failing, health.Down},
		"a retry that runs": {
			func(c *crew) { fails(7)(c); c.wait(time.Minute); c.obey("a") }, health.Failing, health.Down,
		},
		"a crash":            {func(c *crew) { c.vanish("a") }, health.Waiting, health.Changing},
		"no worker for long": {func(c *crew) { c.vanish("a"); c.wait(time.Minute) }, health.Waiting, health.Down},
	} {
		c := alone(t, "")
		tc.play(c)
		x := c.record("s")
		status := health.Of(&c.draft.State, c.now, model.SubscriptionKey{Group: x.Group, Subscription: "s"})
		group := health.OfGroup(&c.draft.State, c.now, x.Group)
		assert.Equal(t, fmt.Sprint(tc.state, " ", tc.level), fmt.Sprint(status.State, " ", group.Level), name)
		assert.Equal(t, []bool{x.IsUnserved(), x.IsUnserved()},
			[]bool{status.NeedsPerson, group.Level.NeedsPerson()}, name)
		assert.Contains(t, group.Reason, status.Cause, name)
		if x.IsUnserved() {
			assert.Equal(t, status.Since, group.Since, name)
			assert.WithinRange(t, status.Since, x.DownSince.Add(-timeout-1), x.DownSince, name)
		}
	}
}
