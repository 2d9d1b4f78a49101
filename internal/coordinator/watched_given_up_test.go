package coordinator

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestJudgeRollout_FailsIfTheSupervisorGivesUpAfterQuickCrashes(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		for range 3 {
			c.crash("w", "a", "b")
			c.announce("w", model.IntentHealthFailure, 0)
		}
		c.live(29)
		assert.Equal(t, model.VerdictProgressing, c.newest().Verdict)
		c.live(2)
		assert.Equal(t, "failing: the rollout of v2 is failing: v2 has crashed 3 times in 6 s, last on w", c.verdict())
		assert.Equal(t, []model.EventType{model.EventSubscriptionOrphaned}, c.alarms())
	})
}

func (c *choosers) standIn(id string, subs ...string) {
	decision, err := c.Replace(c.t.Context(), model.PeerKey{Group: "g", InstanceID: id}, subs)
	require.NoError(c.t, err)
	require.Equal(c.t, subs, decision.Subscriptions)
	c.running[id] = model.Heartbeat{
		Group: "g", InstanceID: id, Subscriptions: subs, HasSubscriptions: true, Replacement: true,
	}
}

func TestJudgeRollout_AReplacementDoesTheWorkButHidesNoFailure(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		for range 3 {
			c.crash("w", "a", "b")
			c.announce("w", model.IntentHealthFailure, 0)
		}
		c.standIn("r", "a", "b")
		c.live(300)
		assert.Equal(t, model.VerdictFailing, c.newest().Verdict)
		assert.Equal(t, []model.EventType{model.EventSubscriptionOrphaned}, c.alarms())
		assert.Regexp(t, "^degraded: ", c.health())
	})
}

func TestFollowRollouts_AHandBackIsNoOverlap(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		delete(c.running, "old")
		c.live(16)
		c.standIn("r", "a", "b")
		c.live(40)
		c.start("new", "v2", "a", "b")
		c.live(2)
		c.finish("r")
		require.True(t, c.completes())
		assert.Zero(t, c.newest().LongestOverlap)
	})
}

func TestOfGroup_NamesAFailingVersionBehindItsReplacementsCrash(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.finish("old")
		c.crashes(3)
		c.crashes(3)
		c.live(35)
		c.standIn("r", "a", "b")
		c.live(5)
		delete(c.running, "r")
		c.announce("r", model.IntentHealthFailure, 0)
		c.live(1)
		assert.Regexp(t, "crash loop: .*last on r; the rollout of v2 is ", c.health())
	})
}

func TestOutage_BeginsWhenTheLastDrainEnds(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		delete(c.running, "old")
		c.live(16)
		c.standIn("r", "a", "b")
		c.live(700)
		c.start("new", "v1", "a", "b")
		c.live(2)
		delete(c.running, "r")
		c.announce("r", model.IntentGraceful, time.Minute)
		c.finish("new")
		c.live(10)
		c.finish("r")
		stopped := time.Now()
		c.live(29)
		assert.Empty(t, c.alarms())
		c.live(2)
		assert.Equal(t, []model.EventType{model.EventSubscriptionOrphaned}, c.alarms())
		assert.WithinDuration(t, stopped, c.View().Incidents.NewestIn("g", true).First(1)[0].StoppedAt, 0)
	})
}

func TestIncident_BeginsAtTheLastHeartbeatOfAWorkerThatVanishesInItsDrain(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		hb := c.running["old"]
		hb.Pending, hb.HasPending = hb.Subscriptions, true
		c.running["old"] = hb
		c.announce("old", model.IntentGraceful, 2*time.Minute)
		c.live(10)
		lastHeard := time.Now().Add(-time.Second)
		delete(c.running, "old")
		c.live(60)
		require.True(t, c.View().Peers.LookUp("g", "old").Vanished())
		assert.WithinDuration(t, lastHeard, c.View().Incidents.NewestIn("g", true).First(1)[0].StoppedAt, 0)
	})
}
