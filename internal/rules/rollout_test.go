package rules

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// rollouts lists the group's rollouts, the newest first.
func (c *crew) rollouts() (lines []string) {
	for r := range c.draft.Rollouts.Of(model.DefaultGroup) {
		lines = append(lines, fmt.Sprintf("%v to %s: %s", r.From, r.Version, r.End))
	}
	return lines
}

func TestFollowRollout_BeginsAndEnds(t *testing.T) {
	t.Parallel()
	const running, complete, abandoned = "[v1] to v2: ", "[v1] to v2: complete", "[v1] to v2: abandoned"
	surge := func(c *crew) { c.joinAs("v2", "b", "s") }
	work := func(c *crew) { c.settle(); c.wait(gatherFor); c.settle(); c.wait(time.Minute) }
	for name, tc := range map[string]struct {
		play func(*crew)
		want []string
	}{
		"the first version": {func(c *crew) { c.joinAs("v1", "b", "s") }, nil},
		"a restart":         {func(c *crew) { c.vanish("a"); c.joinAs("v1", "b", "s") }, nil},
		"a canary":          {func(c *crew) { surge(c); c.wait(time.Hour) }, []string{running}},
		"a surge":           {func(c *crew) { surge(c); c.finish("a"); work(c) }, []string{complete}},
		"its run is too young": {
			func(c *crew) { surge(c); c.finish("a"); c.settle(); c.wait(time.Minute - 1) },
			[]string{running},
		},
		"stop, then start":  {func(c *crew) { c.finish("a"); surge(c); work(c) }, []string{complete}},
		"under the same id": {func(c *crew) { c.joinAs("v2", "a", "s"); work(c) }, []string{complete}},
		"blue stands by":    {func(c *crew) { surge(c); c.cordon("a"); work(c) }, []string{complete}},
		"an old worker joins": {
			func(c *crew) { surge(c); c.finish("a"); c.joinAs("v1", "c", "s") }, []string{running},
		},
		"it drops a name": {
			func(c *crew) { c.joinAs("v2", "b", "u"); c.finish("a"); work(c) },
			[]string{complete},
		},
		"an undo": {func(c *crew) { surge(c); c.finish("b") }, []string{abandoned}},
		"a crash": {
			func(c *crew) { surge(c); c.vanish("b"); c.wait(9 * time.Minute) }, []string{running},
		},
		"a crash without restart": {
			func(c *crew) { surge(c); c.vanish("b"); c.wait(10 * time.Minute) }, []string{abandoned},
		},
		"a crash, and an undo": {
			func(c *crew) { surge(c); c.vanish("b"); c.joinAs("v1", "c", "s") }, []string{abandoned},
		},
		"an undo just before the crash": {
			func(c *crew) { surge(c); c.wait(time.Second); c.joinAs("v1", "c", "s"); c.vanish("b") },
			[]string{abandoned},
		},
		"an undo, and a crash": {
			func(c *crew) { surge(c); c.joinAs("v2", "c", "s"); c.finish("c"); c.vanish("b") },
			[]string{abandoned},
		},
		"a fix, and a late restart": {
			func(c *crew) { surge(c); c.vanish("b"); c.joinAs("v3", "c", "s"); surge(c) },
			[]string{"[v1 v2] to v3: ", abandoned},
		},
		"90 days": {func(c *crew) { surge(c); c.finish("b"); c.at(c.now.Add(rolloutsKeptFor)); c.tick() }, nil},
	} {
		c := alone(t, "v1")
		tc.play(c)
		assert.Equal(t, tc.want, c.rollouts(), name)
	}
}

func TestFollowRollout_WithoutLabelsAJoinAndADrainAreOne(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		play func(*crew)
		want []string
	}{
		"a join": {func(c *crew) { c.join("c", "s") }, nil},
		"and a drain": {
			func(c *crew) { c.join("c", "s"); c.wait(2 * time.Minute); c.finish("a") }, []string{"[] to : "},
		},
		"and a late drain":   {func(c *crew) { c.join("c", "s"); c.wait(2*time.Minute + 1); c.finish("a") }, nil},
		"and its own drain":  {func(c *crew) { c.join("c", "s"); c.finish("c") }, nil},
		"a drain and a join": {func(c *crew) { c.finish("a"); c.join("c", "s") }, []string{"[] to : "}},
		"and no more": {
			func(c *crew) { c.finish("b"); c.join("c", "s"); c.wait(2 * time.Minute) }, []string{"[] to : complete"},
		},
	} {
		c := serving2(t, nil)
		tc.play(c)
		assert.Equal(t, tc.want, c.rollouts(), name)
	}
}

func TestEndRollout_KeepsTheNewestWithTheirFigures(t *testing.T) {
	t.Parallel()
	c := alone(t, "v0")
	last := "a"
	for i := range 25 {
		next := fmt.Sprint("v", i+1)
		c.joinAs(next, next, "s")
		c.finish(last)
		c.wait(3 * time.Second)
		c.settle()
		c.wait(time.Minute)
		last = next
	}
	all := slices.Collect(c.draft.Rollouts.Of(model.DefaultGroup))
	require.Len(t, all, 20)
	assert.Equal(t, "v25", all[0].Version)
	assert.Equal(t, 1, all[0].Moves)
	assert.Equal(t, 3*time.Second, all[0].LongestGap)
	assert.Equal(t, 3*time.Second, all[0].EndedAt.Sub(all[0].BeganAt), "the time that it had to last does not count")
}

func TestEndRollout_RemembersThatItWasFailingAndDropsTheMarks(t *testing.T) {
	t.Parallel()
	c := badCanary(t)
	c.finish("new")
	assert.Equal(t, []string{"[v1] to v2: failing"}, c.rollouts())
	assert.Zero(t, c.marks("s"))
}

func TestLoad_RecordsTheRolloutThatMixedVersionsShow(t *testing.T) {
	t.Parallel()
	c := canary(t)
	require.NoError(t, c.entry(func(d *state.Draft) error { d.ForgetRollout(&d.Rollouts, c.rollout()); return nil }))
	for range 2 {
		c.reload(nil)
		assert.Equal(t, []string{"[v1] to v2: "}, c.rollouts())
	}
}

func TestRolloutBegunBy_IgnoresTheWorkersThatACompleteOneHasReplaced(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.finish("old")
	c.obey("new")
	c.wait(time.Minute)
	c.finish("new")
	require.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
	require.NoError(t, c.entry(func(d *state.Draft) error {
		peers.Remove(d, c.peer("new").Name(), "removed")
		return nil
	}))
	c.joinAs("v2", "later", "s")
	assert.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
}

func TestOpenGaps_EndWhenARetryBegins(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.joinAs("v2", "new", "s")
	c.finish("a")
	for range 3 {
		c.settle()
		c.wait(14 * time.Second)
		c.fail("new", "s")
		c.obey("new")
		c.wait(max(c.record("s").NotBefore.Sub(c.now), 0))
	}
	c.settle()
	before := placement.OpenGaps(&c.draft.State, c.rollout(), c.now)
	require.NotEmpty(t, before)
	assert.Equal(t, before, placement.OpenGaps(&c.draft.State, c.rollout(), c.now.Add(9*time.Second)))
}

func TestLoad_LeavesTheCurrentRolloutAlone(t *testing.T) {
	t.Parallel()
	c := badCanary(t)
	c.vanish("new")
	c.joinAs("v2", "new", "s")
	c.reload(nil)
	assert.True(t, c.failing())
}

func TestEndRollout_AVersionThatTakesOverFailingWorkMustLast(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	for range 3 {
		c.fail("a", "s")
		c.wait(time.Minute)
		c.settle()
	}
	c.joinAs("v2", "b", "s")
	c.finish("a")
	c.wait(time.Minute)
	c.settle()
	assert.Equal(t, []string{"[v1] to v2: "}, c.rollouts())
	c.wait(time.Minute)
	c.obey("b")
	assert.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
}

func TestEndRollout_AVersionThatEndsAnOutageMustLast(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.finish("a")
	c.wait(2 * time.Minute)
	c.joinAs("v2", "b", "s")
	c.wait(gatherFor)
	c.settle()
	require.Equal(t, []string{"[v1] to v2: "}, c.rollouts())
	assert.Equal(t, 2*time.Minute+gatherFor, c.rollout().LongestGap)
	c.wait(2 * time.Minute)
	c.obey("b")
	assert.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
}

func TestMeasure_ALoopOfShortRunsBeginsWithItsFirstFailure(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.wait(2 * time.Minute)
	c.joinAs("v2", "b", "s")
	c.finish("a")
	c.settle()
	failedAt := c.now.Add(4 * time.Second)
	for range 8 {
		c.wait(4 * time.Second)
		c.failAndRetry()
	}
	outage := c.draft.Outages.Of(model.DefaultGroup, "s")
	require.True(t, outage.Raised())
	assert.WithinDuration(t, failedAt, outage.Since, time.Second)
}

func TestCountGap_ARollbackCountsFromTheLastFailedRun(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.joinAs("v2", "b", "s")
	c.finish("a")
	c.settle()
	c.wait(2 * time.Minute)
	c.obey("b")
	require.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
	for range 4 {
		c.failAndRetry()
	}
	c.fail("b", "s")
	stoppedAt := c.now
	c.finish("b")
	c.wait(25 * time.Second)
	c.joinAs("v1", "c", "s")
	for !c.record("s").Owned() {
		c.wait(time.Second)
	}
	c.obey("c")
	assert.Equal(t, c.now.Sub(stoppedAt), c.rollout().LongestGap)
}

func TestJudgeVersion_ALoopOfLongRunsFailsACompleteRollout(t *testing.T) {
	t.Parallel()
	for lasts, want := range map[time.Duration]bool{70 * time.Second: true, time.Second: false} {
		c := alone(t, "v1")
		c.joinAs("v2", "b", "s")
		c.finish("a")
		c.settle()
		c.wait(70 * time.Second)
		require.Equal(t, []string{"[v1] to v2: complete"}, c.rollouts())
		for range 5 {
			c.fail("b", "s")
			c.wait(20 * time.Second)
			c.settle()
			c.wait(lasts)
		}
		assert.Equal(t, want, c.draft.Rollouts.Failing(model.DefaultGroup) != nil, lasts)
		assert.Len(t, c.rollouts(), 1)
	}
}
