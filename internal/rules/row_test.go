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

func TestTally_CountsEachSubscriptionOnce(t *testing.T) {
	t.Parallel()
	stall := func(c *crew, ids ...string) {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			for _, id := range ids {
				s := &state.Stall{Group: model.DefaultGroup, InstanceID: id, Subscription: "y", Since: c.now}
				s.BehindSeconds = 1
				peers.MarkStalled(d, s)
			}
			return nil
		}))
	}
	for name, c := range map[string]struct {
		then  func(*crew)
		want  state.Tally
		level health.Level
	}{
		"all run":           {func(*crew) {}, state.Tally{state.RowRunning: 3}, health.Fine},
		"only one declared": {func(c *crew) { c.declare(nil, "x") }, state.Tally{state.RowRunning: 3}, health.Fine},
		"an undeclared one stalls beside a declared one": {
			func(c *crew) { c.declare(nil, "x"); stall(c, "a") },
			state.Tally{state.RowRunning: 2, state.RowStalled: 1},
			health.Degraded,
		},
		"a declared one stalls": {
			func(c *crew) { stall(c, "a"); c.declare(nil, "y") },
			state.Tally{state.RowRunning: 2, state.RowStalled: 1},
			health.Degraded,
		},
		"one stalls on two workers": {
			func(c *crew) { c.beats(0, "b", 0, "y"); stall(c, "a", "b") },
			state.Tally{state.RowRunning: 2, state.RowStalled: 1},
			health.Degraded,
		},
		"one is dropped": {
			func(c *crew) { c.beats(time.Second, "a", 0, "x", "z") },
			state.Tally{state.RowRunning: 2, state.RowWithoutWorker: 1},
			health.Changing,
		},
		"the worker drains": {
			func(c *crew) { c.leaves(0, "a", time.Minute); c.beats(0, "b", 0, "y") },
			state.Tally{state.RowRunning: 1, state.RowHandingOver: 2},
			health.Changing,
		},
		"the worker is lost": {
			func(c *crew) { c.status(timeout+1, "a"); c.status(time.Minute, "a") },
			state.Tally{state.RowUnserved: 3},
			health.Down,
		},
	} {
		crew := newCrew(t)
		crew.beats(0, "a", 0, "x", "y", "z")
		c.then(crew)
		group := health.OfGroup(&crew.draft.State, crew.now, model.DefaultGroup)
		assert.Equal(t, c.want, group.Tally, name)
		assert.Equal(t, c.level, group.Level, name)
		assert.Equal(t, c.want[state.RowStalled], crew.draft.Stalls.CountIn(model.DefaultGroup), name)
	}
}
