package rules

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// witness starts a worker whose own subscription has run for a minute.
func (c *crew) witness(version string) {
	c.joinAs(version, "witness", "u")
	c.obey("witness")
	c.wait(time.Minute)
}

// crashes lets "a" start its list, and restart.
func (c *crew) crashes(times int) {
	for range times {
		c.obey("a")
		c.joinAs(c.peer("a").Version(), "a", c.beating["a"].CanServe...)
		c.wait(time.Nanosecond)
	}
}

func TestCrash_PoisonRestsForUpTo16MinutesAndNeedsNoOperator(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.witness("")
	c.crashes(2)
	for _, minutes := range append([]int{1, 2, 4, 8}, slices.Repeat([]int{16}, 2*maxBadRuns)...) {
		require.Equal(t, []string{"s"}, c.list("a"))
		c.crashes(1)
		c.wait(time.Duration(minutes)*time.Minute - 2)
		require.Empty(t, c.list("a"), minutes)
		c.wait(1)
	}
}

func TestCrash_NothingRestsIfNothingLasts(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.crashes(10)
	assert.Equal(t, []string{"s"}, c.list("a"))
}

func TestCrash_ALoneSuspectLetsTheOthersProveThemselves(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.crashes(3)
	c.declare(nil, "s", "u")
	c.send("a", func(hb *model.Heartbeat) { hb.CanServe = []string{"s", "u"} })
	for range 3 {
		if slices.Contains(c.list("a"), "s") {
			c.crashes(1)
		}
	}
	require.Equal(t, []string{"u"}, c.list("a"))
	c.obey("a")
	c.wait(10 * time.Second)
	c.obey("a")
	c.crashes(1)
	assert.True(t, c.record("s").Resting)
}

func TestCrash_OnOneWorkerTheOthersRunSoonWhicheverIsPoison(t *testing.T) {
	t.Parallel()
	names := strings.Split("abcdefghijks", "")
	for _, version := range []string{"", "v1"} {
		for _, poison := range names {
			c := alone(t, version)
			c.declare(nil, names...)
			c.send("a", func(hb *model.Heartbeat) { hb.CanServe = names })
			var took time.Duration
			for ; !c.record(poison).Resting || len(c.list("a")) < len(names)-1; took += time.Second {
				require.Less(t, took, 100*time.Second, "%s on version %q", poison, version)
				if slices.Contains(c.list("a"), poison) {
					c.crashes(1)
				} else if took%(7*time.Second) == 0 { // a proof needs a heartbeat
					c.obey("a")
				}
				c.wait(time.Second)
			}
		}
	}
}

func TestCrash_OnTwoWorkersPoisonRestsAfterAtMostFiveCrashes(t *testing.T) {
	t.Parallel()
	names := strings.Split("abcdefghijkl", "")
	for _, poison := range names {
		c := newCrew(t)
		c.joinAs("", "a", names...)
		c.joinAs("", "b", names...)
		c.wait(gatherFor)
		for seconds := 0; !c.record(poison).Resting; seconds++ {
			require.Less(t, seconds, 60, poison)
			c.obey("a", "b")
			c.wait(time.Second)
			if x := c.record(poison); x.Owned() {
				c.joinAs("", x.Owner.ID, names...)
			}
		}
		x := c.record(poison)
		assert.LessOrEqual(t, x.Crashes(), 5, poison)
		c.wait(x.LastOfStreak().At.Add(time.Minute - 1).Sub(c.now))
		assert.False(t, c.record(poison).Owned(), poison)
		c.wait(1)
		assert.True(t, c.record(poison).Owned(), poison)
	}
}

func TestPlace_TheLastCrashOfAnOutageCausesNoRest(t *testing.T) {
	t.Parallel()
	names := strings.Split("stuv", "")
	c := newCrew(t)
	restart := func(id string) { c.joinAs("", id, names...) }
	for range 8 {
		restart("a")
		restart("b")
		c.wait(gatherFor)
		c.obey("a", "b")
	}
	c.joinAs("", "b", "other") // so its suspect waits for the run on "a"
	for range names {
		c.obey("a")
		c.wait(failures.MinHealthyRun)
	}
	assert.Equal(t, names, c.list("a"))
}

func TestCheckProof_AllSuspectsRunOnceALoneOneHasProvedHealthy(t *testing.T) {
	t.Parallel()
	names := strings.Split("stuvwx", "")
	c := alone(t, "")
	c.declare(nil, names...)
	c.send("a", func(hb *model.Heartbeat) { hb.CanServe = names })
	c.crashes(20)
	c.obey("a")
	c.wait(failures.MinHealthyRun - 1)
	c.obey("a")
	require.Len(t, c.list("a"), 1)
	c.wait(1)
	c.obey("a")
	assert.Equal(t, names, c.list("a"))
}

func TestCrash_PoisonsNextTryDoesNotLengthenTheProofOfItsNeighbour(t *testing.T) {
	t.Parallel()
	c := alone(t, "")
	c.witness("")
	c.crashes(3)
	c.declare(nil, "s", "neighbour")
	c.send("a", func(hb *model.Heartbeat) { hb.CanServe = []string{"s", "neighbour"} })
	c.obey("a")
	c.wait(time.Minute)
	c.crashes(1)
	require.Equal(t, 1, c.record("neighbour").Streak)
	c.obey("a")
	c.wait(failures.MinHealthyRun)
	c.obey("a")
	assert.Zero(t, c.record("neighbour").Streak)
}

func TestAcquitAfterTrials_ContinuesInTheNextEntryAndKeepsTheProofOfABystander(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.declare(nil, "p-{1..150}", "bystander")
	accuse := func(sub string, suspects int) {
		c.change(sub, func(x *state.Placement) {
			x.Streak = 1
			x.BadRuns = []failures.BadRun{{At: c.now, Lasted: 25 * time.Second, Suspects: suspects}}
		})
	}
	names := ranges.Expand([]string{"p-{1..150}"})
	for _, sub := range names {
		accuse(sub, len(names))
	}
	accuse("bystander", failures.Bystander)
	require.NoError(t, c.entry(func(d *state.Draft) error {
		d.EndTrial(model.DefaultGroup)
		return nil
	}))
	c.wait(1)
	for _, sub := range names {
		require.Zero(t, c.record(sub).Blame(), sub)
	}
	assert.Equal(t, failures.MinHealthyRun, c.record("bystander").TimeToProveHealthy())
}
