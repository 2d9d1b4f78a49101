package coordinator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func (c *choosers) set(settings model.Overrides) WorkloadChange {
	w := model.DefaultWorkload("g")
	w.Overrides = settings
	change, err := c.Declare(c.t.Context(), w, DeclareOptions{})
	require.NoError(c.t, err)
	return change
}

// staleAfter lets a worker fall silent, and returns how many seconds it then stays healthy.
func (c *choosers) staleAfter(id string) (seconds int) {
	delete(c.running, id)
	for c.View().Peers.LookUp("g", id).Status == model.StatusHealthy {
		c.live(1)
		seconds++
	}
	return seconds
}

func TestDeclare_SharedSubscriptionsEndAndBeginAConflict(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		const conflict = "degraded: 1 subscription is in conflict: old and other both report a"
		c.start("other", "v1", "a")
		c.live(20)
		require.Equal(c.t, conflict, c.health())
		c.set(model.Overrides{Shared: new(true)})
		assert.Equal(c.t, "fine: 2 subscriptions are running", c.health())
		require.NoError(c.t, c.Undeclare(c.t.Context(), "g"))
		c.live(20)
		assert.Equal(c.t, conflict, c.health())
	})
}

func TestDeclare_AShorterTimeoutWaitsUntilTheWorkerIsTold(t *testing.T) {
	for name, tt := range map[string]struct {
		timeout time.Duration
		// beats is how many heartbeats follow the change.
		beats, staleAfter int
	}{
		"longer": {time.Minute, 0, 60}, "shorter": {5 * time.Second, 0, 15},
		"shorter and told": {5 * time.Second, 1, 5},
	} {
		withChoosers(t, func(c *choosers) {
			c.set(model.Overrides{HeartbeatTimeout: &tt.timeout})
			c.live(tt.beats)
			assert.InDelta(c.t, tt.staleAfter, c.staleAfter("old"), 1, name)
		})
	}
}

func TestDeclare_APlacedWorkerMustConfirmAShorterTimeout(t *testing.T) {
	for confirms, want := range map[bool]int{false: 60, true: 15} {
		withChoosers(t, func(c *choosers) {
			c.set(model.Overrides{HeartbeatTimeout: new(time.Minute)})
			hb := model.Heartbeat{Group: "g", InstanceID: "placed", Incarnation: "1", CanServe: []string{"p"}}
			beat := func() HeartbeatReply {
				reply, err := c.Heartbeat(c.t.Context(), hb)
				require.NoError(c.t, err)
				return reply
			}
			hb.Follows = int64(beat().List.Revision)
			require.NoError(c.t, c.Undeclare(c.t.Context(), "g"))
			reply := beat()
			assert.Equal(c.t, 15*time.Second, reply.HeartbeatTimeout)
			if confirms {
				hb.Follows = int64(reply.List.Revision)
			}
			beat()
			assert.InDelta(c.t, want, c.staleAfter("placed"), 1, "confirms: %t", confirms)
		})
	}
}

func TestDeclare_StuckAfterAppliesToAWorkerThatIsStuck(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		hb := c.running["old"]
		hb.HasProgress, hb.HasInFlight, hb.InFlightCount = true, true, 1
		c.running["old"] = hb
		c.live(5)
		for _, step := range []struct {
			after time.Duration
			stuck int
		}{{10 * time.Second, 1}, {time.Hour, 0}, {5 * time.Second, 1}, {0, 0}} {
			c.set(model.Overrides{StuckAfter: &step.after})
			c.live(12)
			assert.Equal(c.t, step.stuck, c.View().Peers.Stuck("g"), step.after)
		}
	})
}

func TestDeclare_TheGroupsEntryInTheFileWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &choosers{inMemory(t, Options{}), t, map[string]model.Heartbeat{}}
		synctest.Wait()
		c.rules.Groups = map[string]model.Overrides{"g": {HeartbeatTimeout: new(15 * time.Second)}}
		change := c.set(model.Overrides{HeartbeatTimeout: new(time.Minute), Shared: new(true)})
		assert.Equal(t, []string{
			"heartbeat_timeout has no effect, because the service's configuration file sets it to 15s for this group",
		}, change.Warnings)
		c.start("a", "v1", "queue")
		c.start("b", "v1", "queue")
		c.live(20)
		assert.Equal(t, "fine: 1 subscription is running", c.health())
		assert.InDelta(t, 15, c.staleAfter("a"), 1)
	})
}

func TestOfGroup_SaysWhoLeftHowAndWhen(t *testing.T) {
	const orphaned = "degraded: %s without a worker: %s, and no worker has taken over"
	for want, leave := range map[[2]string]func(*choosers){
		{"1 subscription is", "w0 (version v1) went stale 61 s ago"}: func(c *choosers) {
			delete(c.running, "w0")
		},
		{"1 subscription is", "w0 (version v1) stopped 60 s ago"}: func(c *choosers) { c.finish("w0") },
		{"1 subscription is", "w0 (version v1) crashed 60 s ago"}: func(c *choosers) {
			delete(c.running, "w0")
			c.announce("w0", model.IntentHealthFailure, 0)
		},
		{
			"2 subscriptions are", "w2 (version v1) went stale 61 s ago, like w0 (all with node=n0)",
		}: func(c *choosers) {
			delete(c.running, "w0")
			c.live(1)
			delete(c.running, "w2")
		},
		{
			"2 subscriptions are", "w1 (version v1) stopped 60 s ago, after w0 had left",
		}: func(c *choosers) {
			delete(c.running, "w0")
			c.finish("w1")
		},
	} {
		withChoosers(t, func(c *choosers) {
			for i := range 4 {
				id := fmt.Sprint("w", i)
				c.start(id, "v1", fmt.Sprint("s", i))
				c.running[id].Labels["node"] = fmt.Sprint("n", i%2)
			}
			c.live(2)
			leave(c)
			c.live(60)
			assert.Equal(c.t, fmt.Sprintf(orphaned, want[0], want[1]), c.health())
		})
	}
}

func TestOfGroup_ACrashLoopDoesNotHideAnotherLoss(t *testing.T) {
	withChoosers(t, func(c *choosers) {
		c.start("steady", "v1", "pay")
		for i := range 30 {
			if i == 10 {
				delete(c.running, "steady")
			}
			c.crash("loop", "x")
		}
		assert.Regexp(c.t, "^degraded: 2 subscriptions are without a worker or in a crash loop: "+
			`steady \(version v1\) went stale 61 s ago, and no worker has taken over; .*crash`,
			c.health())
	})
}

func TestOfGroup_NamesAllLostConsumersOfOneQueue(t *testing.T) {
	for _, apart := range []int{0, 2} {
		withChoosers(t, func(c *choosers) {
			c.set(model.Overrides{Shared: new(true)})
			ids := []string{"p0", "p1", "p2"}
			for _, id := range ids {
				c.start(id, "v1", "queue")
				c.running[id].Labels["node"] = "n1"
			}
			c.start("earlier", "v1", "queue")
			c.live(2)
			delete(c.running, "earlier")
			c.live(20)
			for _, id := range ids {
				delete(c.running, id)
				c.live(apart)
			}
			c.live(60)
			assert.Contains(c.t, c.health(), "like 2 more workers (all with node=n1)", "%d s apart", apart)
		})
	}
}
