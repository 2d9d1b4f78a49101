package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// failingUndeclared returns a crew in which s has failed for a while on "a", the only worker that offers it.
func failingUndeclared(t *testing.T) *crew {
	t.Helper()
	c := newCrew(t)
	c.join("a", "s")
	c.wait(gatherFor)
	c.obey("a")
	for began := c.now; c.now.Sub(began) < 2*time.Minute; {
		c.failAndRetry()
	}
	c.fail("a", "s")
	require.True(t, c.record("s").IsUnserved())
	return c
}

func TestRetire_KeepsTheAlarmOfAFailingSubscriptionWhoseWorkerThenCrashes(t *testing.T) {
	t.Parallel()
	for name, crash := range map[string]func(*crew){
		"it times out": func(c *crew) { c.vanish("a") },
		"it is noticed before the orphan opens": func(c *crew) {
			delete(c.beating, "a")
			c.presence.Expire(c.peer("a").Name(), c.now)
			c.wait(1)
			require.Equal(c.t, model.StatusStale, c.peer("a").Status)
			require.Nil(c.t, peers.PeerWithOrphan(&c.draft, on("s")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := failingUndeclared(t)
			crash(c)
			c.wait(time.Minute)
			require.NotNil(t, c.record("s"))
			assert.True(t, c.record("s").IsUnserved())

			orphan := c.peer("a").Episode.Find("s")
			require.Equal(t, model.OrphanOpen, orphan.State)
			require.NoError(t, c.entry(func(d *state.Draft) error {
				return peers.DismissOrphan(d, c.peer("a").Name(), orphan.ID, "")
			}))
			assert.Nil(t, c.record("s"))
		})
	}
}

func TestRetire_NeedsMoreThanTheLastWorkersLeaving(t *testing.T) {
	t.Parallel()
	nothing := func(*crew) {}
	ended := []string{"subscription.unserved  [s]", "subscription.served  [s]"}
	for name, c := range map[string]struct {
		before, after func(*crew)
		want          []string
	}{
		"no worker follows":      {nothing, nothing, ended[:1]},
		"a worker offers others": {nothing, func(c *crew) { c.join("b", "u") }, ended},
		"it is dismissed":        {nothing, func(c *crew) { c.dismisses("a", "s") }, ended},
		"the group scales to zero": {
			func(c *crew) { c.declare(func(w *model.Workload) { scalesToZero(w, 0) }) }, nothing, nil,
		},
		"the name was removed": {func(c *crew) {
			c.declare(nil, "s")
			c.declare(nil)
		}, nothing, nil},
	} {
		w := newCrew(t)
		w.join("a", "s")
		w.wait(gatherFor)
		w.obey("a")
		c.before(w)
		w.finish("a")
		w.wait(time.Minute)
		c.after(w)
		w.wait(time.Second)
		var pages []string
		for _, entry := range w.draft.Events.All() {
			for _, stored := range entry.Events {
				if e := stored.Decode(); e.Type.IsOfOutage() {
					pages = append(pages, fmt.Sprint(e.Type, "  ", e.Data.Subscriptions))
				}
			}
		}
		assert.Equal(t, c.want, pages, name)
		assert.Equal(t, len(c.want) == 1, w.record("s") != nil, name)
		for _, problem := range health.OfGroup(&w.draft.State, w.now, model.DefaultGroup).Problems {
			assert.Contains(t, problem.Advice, "`coordsvc orphans dismiss --group default s`", name)
		}
	}
}
