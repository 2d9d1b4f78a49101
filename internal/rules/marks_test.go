package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) unready(id string) bool { return choice.VersionFailing(&c.draft.State, c.peer(id)) }

func (c *crew) rollout() *state.Rollout { return c.draft.Rollouts.Current(model.DefaultGroup) }

func (c *crew) failing() bool {
	return c.draft.Placements.AnyVersionFailures(c.rollout(), failures.Failing)
}

func (c *crew) marks(sub string) int {
	if m := c.record(sub).VersionFailures; m != nil {
		return len(m.At)
	}
	return 0
}

// prove lets the run of s last until it has proved itself.
func (c *crew) prove() {
	owner := c.record("s").Owner.ID
	c.wait(failures.MinHealthyRun)
	c.obey(owner)
	require.Zero(c.t, c.record("s").Streak)
}

// canary returns a crew in which s has just gone to "new", with the version v2. "old" has v1.
func canary(t *testing.T) *crew {
	t.Helper()
	c := alone(t, "v1")
	c.joinAs("v1", "old", "s")
	c.joinAs("v2", "new", "s")
	c.finish("a")
	c.settle()
	require.Equal(t, []string{"s"}, c.list("new"))
	return c
}

// failOnNew lets s fail on "new", and work on "old".
func (c *crew) failOnNew() {
	require.Equal(c.t, []string{"s"}, c.list("new"))
	c.fail("new", "s")
	require.Equal(c.t, []string{"s"}, c.list("old"), "an untried version ends the wait")
	c.obey("old")
	c.prove()
	c.settle()
}

func badCanary(t *testing.T) *crew {
	t.Helper()
	c := canary(t)
	for range 3 {
		c.failOnNew()
	}
	require.True(t, c.failing())
	return c
}

func TestJudgeVersion_TwoMarksPauseARolloutAndThreeFailIt(t *testing.T) {
	t.Parallel()
	c := canary(t)
	for i, want := range []struct{ unready, failing bool }{{false, false}, {true, false}, {true, true}} {
		c.failOnNew()
		assert.Equal(t, want.unready, c.unready("new"), "mark %d", i+1)
		assert.Equal(t, want.failing, c.failing(), "mark %d", i+1)
		assert.False(t, c.unready("old"))
	}
}

func TestJudgeVersion_WithoutOldWorkersTheRetriesMustFailFor20Seconds(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{-1, 0} {
		c := canary(t)
		c.finish("old")
		first := c.now
		c.failAndRetry()
		c.failAndRetry()
		c.at(first.Add(20*time.Second + off))
		c.fail("new", "s")
		assert.Equal(t, off == 0, c.failing())
		assert.False(t, c.unready("new"), "unreadiness could stop nothing")
	}
}

func TestLacksContrast_WithoutOldWorkersARunOfTwoMinutesHasWorked(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		lasts         time.Duration
		oldStays      bool
		before, after int
	}{
		"a shorter run":      {lasts: 2*time.Minute - 1, before: 1, after: 2},
		"two minutes":        {lasts: 2 * time.Minute, before: 2, after: 0},
		"beside an old one":  {lasts: 2 * time.Minute, oldStays: true, after: 1},
		"after it's failing": {lasts: 2 * time.Minute, before: 3, after: 4},
	} {
		c := canary(t)
		if !tc.oldStays {
			c.finish("old")
		}
		for i := range tc.before {
			c.wait(time.Duration(i) * 10 * time.Second)
			c.failAndRetry()
		}
		c.wait(tc.lasts)
		c.fail("new", "s")
		assert.Equal(t, tc.after, c.marks("s"), name)
	}
}

func TestRest_PoisonFailsItsVersionWithoutTheWaitFor20Seconds(t *testing.T) {
	t.Parallel()
	for _, othersLast := range []bool{false, true} {
		c := alone(t, "v1")
		if othersLast {
			c.witness("v1")
		}
		c.finish("a")
		c.joinAs("v2", "a", "s")
		c.wait(gatherFor)
		c.crashes(3)
		require.Equal(t, 3, c.marks("s"))
		assert.Equal(t, othersLast, c.failing())

		c.joinAs("v1", "undo", "s")
		c.crashes(1)
		c.obey("undo")
		c.prove()
		assert.Equal(t, othersLast, c.failing(), "the verdict outlasts the streak")
	}
}

func TestJudgeVersion_ACrashCountsLikeAFailure(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.wait(time.Second)
	c.joinAs("v2", "new", "s")
	assert.Equal(t, 1, c.marks("s"))
	assert.Equal(t, []string{"s"}, c.list("old"))
}

func TestJudgeVersion_WhatFailsOnAnOldVersionTooIsExempt(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		onOld  func(*crew)
		exempt bool
	}{
		"a failure": {func(c *crew) { c.fail("old", "s") }, true},
		"a SIGKILL": {func(c *crew) { c.joinAs("v1", "old", "s") }, false},
	} {
		c := canary(t)
		c.fail("new", "s")
		c.obey("old")
		tc.onOld(c)
		assert.Equal(t, tc.exempt, c.marks("s") == 0, name)
		assert.Equal(t, tc.exempt, c.record("s").Exempt, name)
	}
}

func TestJudgeVersion_OnlyWhatWasFailingBeforeTheRolloutIsExempt(t *testing.T) {
	t.Parallel()
	for before, marks := range map[int]int{1: 1, 2: 0} {
		c := alone(t, "v1")
		for range before {
			c.failAndRetry()
		}
		c.joinAs("v2", "new", "s")
		c.finish("a")
		c.obey("new")
		c.fail("new", "s")
		assert.Equal(t, marks, c.marks("s"), "%d failures before", before)
	}
}

func TestNoteOutage_DropsTheRecentMarksOfOtherSubscriptions(t *testing.T) {
	t.Parallel()
	for after, marks := range map[time.Duration]int{30 * time.Second: 0, 30*time.Second + 1: 1} {
		c := alone(t, "v1")
		c.joinAs("v1", "old", "s")
		c.joinAs("v2", "new", "s", "only-new")
		c.finish("a")
		c.settle()
		c.fail("new", "only-new")
		c.wait(after)
		c.fail("new", "s")
		c.fail("old", "s")
		assert.Equal(t, marks, c.marks("only-new"), after)
	}
}

func TestPlace_AVersionFailsUntilItIsCleared(t *testing.T) {
	t.Parallel()
	for name, clears := range map[string]func(*crew){
		"a resume": func(c *crew) { require.True(t, c.edit(model.RemedyResume, "s")) },
		"a pause":  func(c *crew) { c.pause("s", time.Time{}) },
		"a repair": func(c *crew) {
			c.wait(20 * time.Second)
			c.settle()
			c.wait(failures.MinHealthyRun - 1)
			c.obey("new")
			require.True(t, c.failing())
			c.wait(1)
			c.obey("new")
		},
		"an undo, and the same tag again": func(c *crew) {
			c.finish("new")
			c.joinAs("v2", "new", "s")
		},
	} {
		c := badCanary(t)
		clears(c)
		assert.False(t, c.failing() || c.unready("new"), name)
	}
}

func TestPardonReturned_TakesTheMarkBack(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.beating["new"] = c.vanish("new")
	require.Equal(t, 1, c.marks("s"))
	c.send("new", func(*model.Heartbeat) {})
	assert.Zero(t, c.marks("s"))
}

func TestVersionFailing_IsNeverSentOutsideARollout(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.joinAs("v1", "b", "s")
	for range 8 {
		c.failAndRetry()
	}
	assert.False(t, c.unready("a") || c.unready("b") || c.failing())
}

func TestVersionFailing_WithoutLabelsItIsForTheProcessesOfTheRollout(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.join("a", "s")
	c.join("old", "s")
	c.wait(time.Minute)
	c.settle()
	c.join("new", "s")
	c.wait(time.Second)
	c.finish("a")
	c.settle()
	c.failOnNew()
	c.failOnNew()
	c.join("undo", "s")
	assert.True(t, c.unready("new"))
	assert.False(t, c.unready("old") || c.unready("undo"))

	c.finish("undo")
	c.join("replacement", "s")
	c.failOnNew()
	assert.True(t, c.failing() && c.unready("replacement"), "the eviction of a new worker excuses nothing")
}

func TestJudgeVersion_ANewConfigIsNoMarkUntilItHasRun(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.send("old", func(hb *model.Heartbeat) { hb.CanServe = []string{"u"} })
	c.wait(failures.MinHealthyRun) // the run with the old config shows nothing about the new one
	c.put("s", "2")
	c.settle()
	c.failAndRetry()
	assert.Zero(t, c.marks("s"))
	c.prove()
	c.failAndRetry()
	assert.Equal(t, 1, c.marks("s"))
}

func TestFailPreparation_MarksTheVersionWhileTheOwnerServes(t *testing.T) {
	t.Parallel()
	for name, fails := range map[string]func(*crew){
		"an error": func(c *crew) {
			c.send("new", func(hb *model.Heartbeat) { hb.Cannot = map[string]string{"s": "no such column"} })
			c.send("new", func(hb *model.Heartbeat) { hb.Cannot = nil })
		},
		"a crash": func(c *crew) { c.send("new", func(hb *model.Heartbeat) { hb.Incarnation += "+" }) },
	} {
		c := alone(t, "v1")
		c.joinAs("v1", "old", "s")
		c.joinAs("v2", "new", "s")
		c.prepared("old")
		c.prepared("new")
		c.leave("a")
		require.Equal(t, []string{"s"}, c.prepares("new"), name)
		fails(c)
		require.Empty(t, c.record("s").Next, "it waits")
		c.wait(time.Second)
		require.Equal(t, []string{"s"}, c.prepares("old"), name)
		c.prepared("old", "s")
		c.settle()
		for range 30 {
			c.wait(time.Second)
			if len(c.prepares("new")) > 0 {
				fails(c)
			}
			require.Equal(t, []string{"s"}, c.list("old"), name)
		}
		assert.True(t, c.failing(), name)
	}
}

func TestEndBackoffEarly_AFailingVersionEndsNoWait(t *testing.T) {
	t.Parallel()
	c := badCanary(t)
	for _, id := range []string{"old", "new"} {
		c.send(id, func(hb *model.Heartbeat) { hb.CanServe = []string{"s", "u"} })
	}
	c.settle()
	c.fail("old", "u")
	assert.True(t, c.record("u").BacksOff())
}

func TestFillWorker_OldWorkerSkipsRetriesForTheNewVersion(t *testing.T) {
	t.Parallel()
	c := canary(t)
	c.vanish("new")
	c.settle()
	c.prove()
	require.True(t, c.record("s").Waiting)
	c.send("old", func(hb *model.Heartbeat) { hb.Capacity = 5 })
	require.NoError(t, c.entry(func(d *state.Draft) error {
		x := *c.record("s")
		x.Retired = true // an evaluation would clear it
		d.PutPlacement(x.Name(), &x)
		for range d.DirtyPlacements() { // only the worker is to be queued
		}
		d.EnqueueWorker(c.peer("old").Name())
		c.rules.Placement().Place(d)
		assert.True(t, c.record("s").Retired)
		d.EnqueuePlacement(x.Name())
		return nil
	}))
	c.wait(time.Second)
	c.joinAs("v2", "new", "s")
	assert.Equal(t, "new", c.record("s").Next)
}

func TestUpdateRolloutAlarm_IsOpenWhileTheVerdictIsFailing(t *testing.T) {
	t.Parallel()
	for reason, end := range map[string]func(*crew){
		"ended": func(c *crew) { c.finish("new") },
		"cleared": func(c *crew) {
			c.wait(time.Minute)
			c.settle()
			c.wait(c.record("s").VersionFailures.Proof)
			c.obey("new")
		},
	} {
		c := canary(t)
		alarms := func() (lines []string) {
			for _, entry := range c.draft.Events.All() {
				for i := range entry.Events {
					if e := entry.Events[i].Decode(); strings.HasPrefix(string(e.Type), "subscription.rollout") {
						lines = append(lines, fmt.Sprint(e.Type, " ", e.Data.Version, e.Data.Subscriptions,
							e.Data.Reason))
					}
				}
			}
			return lines
		}
		c.failOnNew()
		c.failOnNew()
		require.Empty(t, alarms(), "a paused rollout needs no person yet")
		c.failOnNew()
		end(c)
		assert.Equal(t, []string{
			"subscription.rollout_failing v2[s]", "subscription.rollout_failing_ended v2[]" + reason,
		}, alarms())
	}
}
