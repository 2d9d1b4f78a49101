//go:build e2e && engines

package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// crowd is workers that come, work and leave through whichever replica a balancer picks.
type crowd struct {
	t       *testing.T
	cluster *cluster
	// drains are how long they say that they need, in seconds.
	drains []int
}

func (c *crowd) send(rng *rand.Rand, path string, body object) {
	replica := c.cluster.replicas[rng.IntN(len(c.cluster.replicas))]
	status, answer, err := replica.try(http.MethodPost, path, body)
	assert.NoError(c.t, err, path)
	assert.Less(c.t, status, 300, "%s: %v", path, answer)
}

// live is one worker's life. Some end their drain early.
func (c *crowd) live(id string, rng *rand.Rand) {
	beat := object{"instance_id": id, "subscriptions": []string{id}, "in_flight_count": 1}
	for range 1 + rng.IntN(4) {
		c.send(rng, "/v1/heartbeats", beat)
		time.Sleep(time.Duration(rng.IntN(50)) * time.Millisecond)
	}
	c.send(rng, "/v1/shutdowns", object{
		"instance_id": id, "intent": "graceful", "drain_timeout_seconds": c.drains[rng.IntN(len(c.drains))],
	})
	if rng.IntN(2) == 0 {
		c.send(rng, "/v1/heartbeats", object{"instance_id": id, "subscriptions": []string{}, "in_flight_count": 0})
	}
}

// view is what a replica answers about everybody, without what only the clock changes.
func (c *crowd) view(s *service) (statuses, orphans, events []string) {
	for _, p := range items(c.t, s.get("/v1/peers?limit=1000")) {
		statuses = append(statuses, fmt.Sprint(p["instance_id"], " ", p["status"]))
	}
	for _, o := range items(c.t, s.get("/v1/orphans?state=open&state=resolved&limit=1000")) {
		orphans = append(orphans, fmt.Sprint(o["id"], " ", o["state"]))
	}
	for _, e := range s.events() {
		events = append(events, fmt.Sprint(e["id"]))
	}
	return statuses, orphans, events
}

func TestOfFortyWorkersEveryReplicaTellsTheSameAndTellsItOnce(t *testing.T) {
	t.Parallel()
	const workers = 40
	for seed := range uint64(times(2, 20)) {
		c := &crowd{t: t, cluster: onBoth(t, rabbitMQOf(t), 3, "--heartbeat-timeout", "1h"), drains: []int{0, 1800}}
		var lives sync.WaitGroup
		for i := range workers {
			lives.Go(func() { c.live(fmt.Sprintf("w%d", i), rand.New(rand.NewPCG(seed, uint64(i)))) })
		}
		lives.Wait()
		one := c.cluster.replicas[0]
		eventually(t, "all is told", func() bool { return len(one.events("peer.draining")) >= workers })
		// At once, and not in the end: there is one truth.
		statuses, orphans, events := c.view(one)
		for _, s := range c.cluster.replicas[1:] {
			otherStatuses, otherOrphans, otherEvents := c.view(s)
			assert.Equal(t, statuses, otherStatuses, "seed %d", seed)
			assert.Equal(t, orphans, otherOrphans, "seed %d", seed)
			assert.Equal(t, events, otherEvents, "seed %d", seed)
		}
		times := map[string]int{}
		for _, e := range one.events("peer.joined", "peer.draining", "peer.terminated") {
			times[fmt.Sprint(e["type"], " ", e["data"].(object)["instance_id"])]++
		}
		for what, n := range times {
			assert.Equal(t, 1, n, "seed %d: %s", seed, what)
		}
		for _, s := range c.cluster.replicas {
			s.kill()
		}
	}
}
