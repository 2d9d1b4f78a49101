package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func (c *crew) failing(id string) bool { return c.draft.Placements.VersionFailing(c.peer(id)) }

// prove lets the run of s last until it has proved itself.
func (c *crew) prove() {
	c.wait(10 * time.Second)
	c.obey(c.record("s").Owner.ID)
	require.False(c.t, c.record("s").Unproved())
}

// badCanary returns a crew in which s has failed twice on "a", with the version v2, and now runs on "b", with v1.
func badCanary(t *testing.T) *crew {
	t.Helper()
	c := alone(t, "v2")
	c.joinAs("v1", "b", "s")
	c.failAndRetry()
	require.False(t, c.failing("a"), "one error may pass")
	c.failAndRetry()
	c.prove()
	require.True(t, c.failing("a"))
	require.False(t, c.failing("b"))
	return c
}

func TestPlace_AVersionFailsUntilItIsCleared(t *testing.T) {
	t.Parallel()
	for name, clears := range map[string]func(*crew){
		"a resume": func(c *crew) { require.True(t, c.edit(model.RemedyResume, "s")) },
		"a pause":  func(c *crew) { c.pause("s", time.Time{}) },
		"an hour":  func(c *crew) { c.wait(time.Hour) },
		"a run that proves itself there": func(c *crew) {
			c.finish("b")
			c.obey("a")
			require.True(t, c.failing("a"))
			c.prove()
		},
	} {
		c := badCanary(t)
		clears(c)
		assert.False(t, c.failing("a"), name)
	}
}

func TestPlace_AnOldPoisonMessageBlocksNoFix(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.failAndRetry()
	c.failAndRetry()
	c.joinAs("v2", "b", "s")
	c.finish("a")
	for range 3 {
		c.obey("b")
		c.failAndRetry()
	}
	assert.False(t, c.failing("b"))
}

func TestPlace_WithoutVersionsOnlyProcessesFromBeforeTheStreakFail(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.failAndRetry()
	c.failAndRetry()
	c.joinAs("", "b", "s")
	assert.True(t, c.failing("a"))
	assert.False(t, c.failing("b"))
}

func TestPlace_TheThirdCrashInARowMakesAVersionFail(t *testing.T) {
	t.Parallel()
	for _, names := range []string{"s", "s{1..8}"} {
		c := newCrew(t)
		c.joinAs("v1", "a", names)
		c.wait(gatherFor)
		for crash, failing := range []bool{false, false, true} {
			c.wait(time.Second)
			c.joinAs("v1", "a", names)
			assert.Equal(t, failing, c.failing("a"), "%s, crash %d", names, crash+1)
		}
	}
}

func TestPlace_OneBadRunOnTheOldVersionHidesNoBadNewOne(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.failAndRetry()
	c.joinAs("v2", "b", "s")
	c.vanish("a")
	c.obey("b")
	c.failAndRetry()
	c.failAndRetry()
	assert.True(t, c.failing("b"))
}
