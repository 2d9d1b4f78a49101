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

func TestTryNewVersion_WaitsLongerAfterEachMarkOfAFailingVersion(t *testing.T) {
	t.Parallel()
	c := badCanary(t)
	for _, seconds := range []int{30, 50, 100, 200, 400, 600, 600} {
		c.wait(time.Duration(seconds)*time.Second - failures.MinHealthyRun - 1)
		require.Equal(t, []string{"s"}, c.list("old"), seconds)
		c.wait(1)
		c.settle()
		c.failOnNew()
	}
}

func TestNeedsSecondTry_OnlyTheThirdTryWaitsForAFullContrast(t *testing.T) {
	t.Parallel()
	c := canary(t)
	for _, onOld := range []time.Duration{failures.MinHealthyRun, time.Minute} {
		c.wait(30 * time.Second)
		c.fail("new", "s")
		c.obey("old")
		c.wait(onOld - 1)
		c.obey("old")
		require.Empty(t, c.record("s").Next, onOld)
		c.wait(1)
		c.settle()
		require.Equal(t, []string{"s"}, c.list("new"), onOld)
	}
	assert.True(t, c.unready("new"))
}

func TestTryNewVersion_AnUndoSendsNothingBackToTheFailingVersion(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.finish("old")
	for began := c.now; c.now.Sub(began) < time.Minute; {
		c.failAndRetry()
	}
	others := []string{"new-2", "new-3", "new-4"}
	for _, id := range others {
		c.joinAs("v2", id, "s")
	}
	c.fail("new", "s")
	c.joinAs("v1", "undo", "s")
	c.obey("undo")
	c.prove()
	for _, id := range append(others, "new") {
		c.wait(45 * time.Second)
		require.Equal(t, []string{"s"}, c.list("undo"), "before %s leaves", id)
		c.finish(id)
	}
}

// failSecondName adds u, which fails on "new" for the first time, and then runs on "old".
func (c *crew) failSecondName() {
	offer := func(hb *model.Heartbeat) { hb.CanServe = []string{"s", "u"} }
	c.send("new", offer)
	c.settle()
	c.send("old", offer)
	c.fail("new", "u")
	c.obey("old")
}

func badCanaryOfTwo(t *testing.T) *crew {
	t.Helper()
	c := badCanary(t)
	c.failSecondName()
	return c
}

func TestTryNewVersion_AFailingVersionDelaysWhatHasFailedThereOnlyOnce(t *testing.T) {
	t.Parallel()
	c := badCanaryOfTwo(t)
	c.change("s", func(x *state.Placement) { x.PinnedTo = "old" }) // so the probe brings no result
	c.wait(30*time.Second + 10*time.Minute - 1)
	c.obey("old")
	require.Contains(t, c.list("old"), "u")
	c.wait(1)
	assert.Equal(t, "new", c.record("u").Next)
}

// probing returns a crew in which s and u have one mark each. s has just begun its try, and u waits on "old".
func probing(t *testing.T) *crew {
	t.Helper()
	c := canary(t)
	c.fail("new", "s")
	c.obey("old")
	c.failSecondName()
	c.prove()
	c.settle()
	require.Equal(t, []string{"s"}, c.list("new"))
	require.Equal(t, []string{"u"}, c.list("old"))
	return c
}

func TestProbeWait_OnlyTheProbeTriesAPausedVersionUntilItWorksThere(t *testing.T) {
	t.Parallel()
	c := probing(t)
	for _, wait := range []time.Duration{0, 20 * time.Second} {
		c.fail("new", "s")
		c.obey("old")
		c.prove()
		c.wait(wait)
		c.settle()
		require.Equal(t, []string{"s"}, c.list("new"))
	}
	assert.Equal(t, 1, c.marks("u"))
	assert.Equal(t, []string{"s", "u"}, c.draft.Placements.FailingIn(c.rollout()))

	c.prove()
	assert.Equal(t, "new", c.record("u").Next)
}

func TestProbeWait_ASlowProbeDelaysThePauseOnlyByAProof(t *testing.T) {
	t.Parallel()
	c := probing(t)
	c.wait(failures.MinHealthyRun - 1)
	require.Empty(t, c.record("u").Next)
	c.wait(1)
	require.Equal(t, 1, c.marks("s"))
	assert.Equal(t, "new", c.record("u").Next)
}

func TestTryNewVersion_TheWaitEndsWithTheVerdict(t *testing.T) {
	t.Parallel()
	c := badCanaryOfTwo(t)
	c.prove()
	require.Empty(t, c.record("u").Next)
	c.remedy(model.Remedy{Kind: model.RemedyResume}, "s")
	require.False(t, c.failing())
	assert.Equal(t, "new", c.record("u").Next)
}

func TestHandOver_TheNextDrainTriesTheNewVersionUntilTheRolloutPauses(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.fail("new", "s")
	c.obey("old")
	c.joinAs("v1", "old-2", "s")
	c.drainTogether([]string{"old"})
	c.finish("old")
	require.Equal(t, []string{"s"}, c.list("new"))
	c.fail("new", "s")
	assert.True(t, c.unready("new"))

	c.obey("old-2")
	c.joinAs("v1", "old-3", "s")
	c.drainTogether([]string{"old-2"})
	c.finish("old-2")
	assert.Equal(t, []string{"s"}, c.list("old-3"))
}
