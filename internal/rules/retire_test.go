package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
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
	require.True(t, c.record("s").Unserved)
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
			assert.True(t, c.record("s").Unserved)

			orphan := c.peer("a").Episode.Find("s")
			require.Equal(t, model.OrphanOpen, orphan.State)
			require.NoError(t, c.entry(func(d *state.Draft) error {
				return peers.DismissOrphan(d, c.peer("a").Name(), orphan.ID, "")
			}))
			assert.Nil(t, c.record("s"))
		})
	}
}

func TestRetire_DeletesAFailingSubscriptionWhoseWorkerDrains(t *testing.T) {
	t.Parallel()
	c := failingUndeclared(t)
	c.finish("a")
	c.wait(time.Minute)
	assert.Nil(t, c.record("s"))
}
