package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

const staleAt = timeout + 1

func scalesToZero(w *model.Workload, dismissAfter time.Duration) {
	w.DismissAfter = dismissAfter
	w.MinWorkers = new(0)
}

// withDismissAfter returns a group whose workers a and b have each named a subscription after themselves.
func withDismissAfter(t *testing.T, after time.Duration) *crew {
	t.Helper()
	c := newCrew(t)
	c.declare(func(w *model.Workload) { scalesToZero(w, after) })
	c.beats(0, "a", 0, "cache-a")
	c.beats(0, "b", 0, "cache-b")
	return c
}

func (w *world) level() health.Level {
	return health.OfGroup(&w.draft.State, w.now, model.DefaultGroup).Level
}

func TestDismissalTime_KeepsTheOrphansOfTheLastWorkersIfTheyHaveCrashed(t *testing.T) {
	t.Parallel()
	for _, dismissAfter := range []time.Duration{time.Second, alertAfter, time.Hour} {
		c := withDismissAfter(t, dismissAfter)
		for _, at := range []time.Duration{staleAt, staleAt + time.Second, staleAt + alertAfter - 1} {
			c.status(at, "a")
			assert.Empty(t, c.alarms())
		}
		c.status(staleAt+alertAfter, "a")
		assert.Equal(t, []string{"subscription.orphaned a [cache-a]", "subscription.orphaned b [cache-b]"}, c.alarms())
		for _, at := range []time.Duration{2 * time.Hour, 1000 * time.Hour} {
			c.status(at, "a")
			assert.Empty(t, c.alarms())
		}
		group := health.OfGroup(&c.draft.State, c.now, model.DefaultGroup)
		assert.Equal(t, health.Down, group.Level)
		assert.Contains(t, group.Reason, "a went stale 41 days ago, like b")
	}
}

func TestDismissalTime_AppliesAgainWhenAWorkerJoins(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*crew){
		"a new worker, which leaves again": func(c *crew) {
			c.beats(time.Minute, "new", 0)
			c.leaves(time.Minute, "new", 0)
		},
		"a new worker at the limit of peers": func(c *crew) {
			c.rules.MaxPeers = 2
			c.beats(time.Minute, "new", 0)
		},
		"one returns": func(c *crew) { c.beats(time.Minute, "a", 0, "cache-a") },
		"both are forgotten": func(c *crew) {
			require.NoError(t, c.entry(func(d *state.Draft) error {
				peers.Remove(d, c.peer("a").Name(), "removed")
				peers.Remove(d, c.peer("b").Name(), "removed")
				return nil
			}))
		},
	} {
		c := withDismissAfter(t, alertAfter)
		c.status(staleAt, "a")
		c.status(time.Minute, "a")
		require.Equal(t, health.Down, c.level())
		end(c)
		assert.Equal(t, health.Fine, c.level(), name)
		for _, o := range c.draft.Outages.All() {
			assert.False(t, o.Raised() || o.IsDown, name)
		}
	}
}

func TestDismissExpired_KeepsAnAlarmOnlyIfTheLastWorkersHaveCrashed(t *testing.T) {
	t.Parallel()
	for name, want := range map[model.Intent]health.Level{
		model.IntentGraceful: health.Fine, model.IntentHealthFailure: health.Down,
	} {
		c := withDismissAfter(t, alertAfter)
		for _, id := range []string{"a", "b"} {
			c.announce(&model.Shutdown{
				Group: model.DefaultGroup, InstanceID: id, Intent: name, Finished: true, HasDrainTimeout: true,
			})
		}
		c.status(alertAfter, "a")
		assert.Equal(t, want, c.level(), name)
	}

	c := withDismissAfter(t, alertAfter)
	for after := time.Duration(0); after <= time.Minute; after += 10 * time.Second {
		c.beats(after, "b", 0, "cache-b")
		c.tick()
	}
	assert.Equal(t, health.Fine, c.level(), "a worker is left")
}
