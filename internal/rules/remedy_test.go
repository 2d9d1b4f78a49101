package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestRemedy_RestartMovesASubscriptionOnlyAfterItHasStopped(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	token := c.record("s").Token
	require.True(t, c.edit(model.RemedyRestart, "s"))
	assert.False(t, c.edit(model.RemedyRestart, "s"), "it is stopping")
	assert.Empty(t, c.list("b"))
	c.obey("a")
	assert.Equal(t, []string{"s"}, c.list("b"))
	assert.Greater(t, c.record("s").Token, token)
	assert.Equal(t, model.RunRestarted, c.draft.Runs.Of(model.DefaultGroup, "s")[0].End)
	assert.Zero(t, c.record("s").Streak)
}

func TestRemedy_RestartKeepsALoneWorker(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.finish("b")
	token := c.record("s").Token
	require.True(t, c.edit(model.RemedyRestart, "s"))
	c.obey("a")
	assert.Equal(t, []string{"s"}, c.list("a"))
	assert.Greater(t, c.record("s").Token, token)
}

func TestRemedy_RetryEndsTheWaitAndKeepsTheBadRuns(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	assert.False(t, c.edit(model.RemedyRetry, "s"), "it runs")
	for streak := 1; streak <= 3; streak++ {
		c.fail(c.record("s").Owner.ID, "s")
		require.False(t, c.record("s").Owned())
		require.True(t, c.edit(model.RemedyRetry, "s"))
		require.Equal(t, model.PhaseStarting, c.record("s").Phase)
		assert.Equal(t, streak, c.record("s").Streak)
		c.obey(c.record("s").Owner.ID)
	}
	assert.Equal(t, state.Missing, c.record("s").Condition(), "no run has lasted")
}

func TestRemedy_PausesManyOverSeveralEntriesWithOneEventEach(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.declare(nil, "p-{1..120}")
	pause := model.Remedy{Kind: model.RemedyPause, Reason: "migration", Length: time.Hour}
	entries := 0
	for rest := ranges.Expand([]string{"p-{1..120}"}); len(rest) > 0; entries++ {
		require.NoError(t, c.entry(func(d *state.Draft) error {
			_, rest = c.rules.Placement().ApplyRemedy(d, model.DefaultGroup, rest, pause)
			assert.Len(t, d.Emitted(), 1)
			return nil
		}))
	}
	assert.Equal(t, 3, entries)
	assert.Equal(t, 120, c.draft.Placements.CountIn(model.DefaultGroup, state.Paused))
}

func TestRemedy_InBulkKeepsALongerPauseAndTheBadRuns(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.fail("a", "s")
	pause := func(length time.Duration) bool {
		return c.remedy(model.Remedy{Kind: model.RemedyPause, Reason: "x", Length: length, InBulk: true}, "s")
	}
	resume := model.Remedy{Kind: model.RemedyResume, InBulk: true}
	assert.False(t, c.remedy(resume, "s"), "it is not paused")
	assert.True(t, pause(time.Hour))
	assert.False(t, pause(time.Minute))
	assert.True(t, pause(0))
	assert.False(t, pause(24*time.Hour))
	assert.True(t, c.remedy(resume, "s"))
	assert.Nil(t, c.record("s").Pause)
	assert.Equal(t, 1, c.record("s").Streak)
}
