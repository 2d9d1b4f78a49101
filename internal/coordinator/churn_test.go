package coordinator

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/state"
)

// churn has one worker whose names come and go, and in each round new groups with a worker that fails and crashes.
type churn struct {
	*Coordinator

	t     *testing.T
	beats []*model.Heartbeat
}

// exchange sends each worker's heartbeat, and makes the worker run its list, with reports.
func (c *churn) exchange() {
	for _, hb := range c.beats {
		go func() {
			reply, err := c.Heartbeat(c.t.Context(), *hb)
			if !assert.NoError(c.t, err) || reply.List == nil {
				return
			}
			hb.Follows, hb.Subscriptions = int64(reply.List.Revision), nil
			hb.Work, hb.Loads = map[string]model.Work{}, map[string]float64{}
			for _, g := range reply.List.Grants {
				hb.Subscriptions = append(hb.Subscriptions, g.Subscription)
				hb.Work[g.Subscription] = model.Work{Position: 1, HasPosition: true, BehindSeconds: 1}
				hb.Loads[g.Subscription] = 1
			}
		}()
	}
	for range 4 {
		synctest.Wait()
		require.NoError(c.t, c.Turn(c.t.Context()))
	}
	synctest.Wait()
}

func (c *churn) pass(steps int, each time.Duration) {
	for range steps {
		tickFor(c.Coordinator, each)
		c.exchange()
	}
}

func (c *churn) round(i int) {
	steady := c.beats[0]
	steady.CanServe = []string{fmt.Sprintf("r%d-{1..100}", i)}
	for g := range 25 {
		c.beats = append(c.beats, &model.Heartbeat{
			Group: fmt.Sprint("g", i, "-", g), InstanceID: "w", Incarnation: "1", CanServe: []string{"s", "t"},
			InFlightCount: 1, HasProgress: true,
		})
	}
	c.pass(5, 2*time.Second)
	require.Len(c.t, steady.Subscriptions, 100)
	for _, hb := range c.beats[1:] {
		hb.Cannot = map[string]string{"s": "it fails"}
	}
	c.exchange()
	for _, hb := range c.beats[1:] {
		c.monitor.ConnectionBroke(monitor.Link{Name: state.PeerName(hb.Key()), Incarnation: "1", Received: time.Now()})
		c.LifelineClosed(hb.Key(), "1")
		go func() { assert.NoError(c.t, c.RemovePeer(c.t.Context(), hb.Key())) }()
	}
	c.beats = c.beats[:1]
	c.pass(2, 5*time.Second)
}

// heapAfterChurn returns the bytes in use without the stored records, whose number the limits of the history bound.
func heapAfterChurn(t *testing.T, rounds int) (bytes int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &churn{Coordinator: byHand(t, alone{}), t: t}
		c.rules.Default.StuckAfter = time.Second
		c.beats = []*model.Heartbeat{{Group: "steady", InstanceID: "w", Incarnation: "1"}}
		for i := range rounds {
			c.round(i)
		}
		c.pass(15, 5*time.Second)
		_, err := c.ledger.Begin(t.Context(), "empty") // the store returns nothing, and the monitor is not reset
		require.NoError(t, err)
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		bytes = int(stats.HeapAlloc)
		runtime.KeepAlive(c)
	})
	return bytes
}

// It measures the heap, so it does not run beside other tests.
func TestCoordinator_KeepsNothingOfNamesWorkersAndGroupsThatAreGone(t *testing.T) {
	few, many := heapAfterChurn(t, 6), heapAfterChurn(t, 46)
	t.Logf("%d bytes more", many-few)
	assert.Less(t, many-few, 50_000, "4,000 names and 1,000 groups more")
}
