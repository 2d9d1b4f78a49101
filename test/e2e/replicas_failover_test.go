//go:build e2e && engines

package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/timed"
)

// callers are plain HTTP clients, which try nothing again, of some replicas.
type callers struct {
	mu sync.Mutex
	// refused counts, by caller, what was not answered as it should be.
	refused map[int]int
	answers []string
	slowest time.Duration
}

// keepCalling has so many callers beat and claim through the replicas until stop is called.
func keepCalling(through []*service, n int) (c *callers, stop func()) {
	c = &callers{refused: map[int]int{}}
	ended := make(chan struct{})
	var done sync.WaitGroup
	for i := range n {
		id := fmt.Sprintf("caller-%d", i)
		calls := []struct {
			path string
			body object
		}{
			{"/v1/heartbeats", object{"instance_id": id, "subscriptions": []string{}}},
			{"/v1/claims", object{"instance_id": id, "subscription": "work-of-" + id}},
		}
		done.Go(func() {
			for turn := 0; ; turn++ {
				call := calls[turn%len(calls)]
				began := time.Now()
				status, answer, err := through[i%len(through)].try(http.MethodPost, call.path, call.body)
				c.count(i, time.Since(began), status, fmt.Sprint(call.path, ": ", status, " ", answer, " ", err))
				select {
				case <-ended:
					return
				case <-time.After(300 * time.Millisecond):
				}
			}
		})
	}
	return c, sync.OnceFunc(func() { close(ended); done.Wait() })
}

func (c *callers) count(caller int, took time.Duration, status int, answer string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slowest = max(c.slowest, took)
	if status < 200 || status > 299 {
		c.refused[caller]++
		c.answers = append(c.answers, answer)
	}
}

// However the leader goes, who asks another replica gets a slow answer and no error.
func TestNobodySeesTheLeaderGo(t *testing.T) {
	t.Parallel()
	for name, store := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nobodySeesTheLeaderGo(t, store(t), 3500*time.Millisecond, 250*time.Millisecond)
		})
	}
}

func nobodySeesTheLeaderGo(t *testing.T, store string, afterKill, afterStop time.Duration) {
	t.Helper()
	for name, way := range map[string]struct {
		signal  syscall.Signal
		promise time.Duration
		// refusals are how many a caller may see.
		refusals int
	}{
		"killed":  {syscall.SIGKILL, afterKill, 0},
		"stopped": {syscall.SIGTERM, afterStop, 0},
		"paused":  {syscall.SIGSTOP, 6 * time.Second, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var args []string
			if !timed.On() {
				args = []string{"--leader-wait", "1m"} // beside other tests everything may take long
			}
			c := startCluster(t, store, 3, args...)
			rounds := times(2, 10)
			var took []time.Duration
			for round := range rounds {
				old := c.leader()
				others := []*service{c.replicas[(old+1)%3], c.replicas[(old+2)%3]}
				others[0].drain(fmt.Sprintf("w%d", round))
				calling, stop := keepCalling(others, times(20, 100))
				// The leader may go at any moment between two renewals or checks.
				time.Sleep(time.Second + time.Duration(rand.Int64N(int64(time.Second))))
				began := time.Now()
				c.replicas[old].signal(way.signal)
				eventually(t, "the next leader answers", func() bool {
					status, answer, err := others[0].try(http.MethodGet, "/v1/summary", nil)
					leader, _ := answer["leader"].(object)
					return err == nil && status == http.StatusOK && leader["identity"] != identity(old)
				})
				took = append(took, time.Since(began))
				stop()
				for caller, n := range calling.refused {
					assert.LessOrEqual(t, n, way.refusals, "caller %d: %v", caller, calling.answers)
				}
				t.Logf("the slowest answer took %v", calling.slowest)
				if way.signal == syscall.SIGSTOP {
					c.replicas[old].signal(syscall.SIGCONT)
					eventually(t, "the paused one passes on", func() bool {
						status, _, err := c.replicas[old].try(http.MethodGet, "/v1/summary", nil)
						return err == nil && status == http.StatusOK
					})
					continue
				}
				<-c.replicas[old].exited
				c.replicas[old] = c.start(old)
			}
			report(t, name+": until the next leader's first answer", way.promise, took)
			c.assertEachEventOnce(rounds)
		})
	}
}

// A rollout of the service itself must not be seen by those it watches.
func TestARollingRestartIsSeenByNoWorker(t *testing.T) {
	t.Parallel()
	const workers, leaving = 300, 30
	c := onBoth(t, rabbitMQOf(t), 3, "--heartbeat-timeout", "15s")
	hook := newReceiver(t)
	hook.register(c.replicas[0], "orphan.detected", "peer.stale", "peer.draining")
	fleet := &fleet{t: t, cluster: c, leaving: map[int]bool{}}
	stop := fleet.run(workers)
	for _, s := range c.replicas {
		eventually(t, "every replica knows the fleet", func() bool {
			return s.get("/v1/peers?status=healthy&limit=1")["total"] == float64(workers)
		})
	}
	left := 0
	for i := range c.replicas {
		for range leaving / 3 {
			fleet.leave(left)
			left++
		}
		c.replicas[i].signal(syscall.SIGTERM)
		<-c.replicas[i].exited
		fleet.replace(i, c.start(i, "--listen", strings.TrimPrefix(c.replicas[i].url, "http://")))
		for _, s := range c.replicas {
			eventually(t, "it is one of three again", func() bool {
				return s.reasons() == "[]" &&
					s.get("/v1/peers?status=healthy&limit=1")["total"] == float64(workers-left)
			})
		}
	}
	eventually(t, "every leaver's orphans are told", func() bool { return len(timesDelivered(hook)) >= 2*leaving })
	stop()
	assertDeliveries(t, hook.deliveries("*"))
	assert.Len(t, timesDelivered(hook), 2*leaving)
	for _, s := range c.replicas {
		assert.Empty(t, s.events("peer.stale", "group.mass_staleness"))
		assert.Len(t, s.events("orphan.detected"), leaving)
	}
}

// Without the check only the session's TTL tells of a death, and Consul takes up to twice as long.
func TestWithoutTheCheckAKilledLeaderIsReplacedByItsTTL(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 2, "--consul-check-listen", "")
	old := c.leader()
	epoch := c.acts(c.replicas[1-old], epochOf(c.replicas[old])-1)
	began := time.Now()
	c.replicas[old].kill()
	c.acts(c.replicas[1-old], epoch)
	timed.Within(t, "from the kill to the next leader's first event, by the TTL alone", time.Since(began),
		2*10*time.Second+1200*time.Millisecond+2*time.Second)
}

func TestAHandoffMovesLeadership(t *testing.T) {
	t.Parallel()
	c := onBoth(t, rabbitMQOf(t), 3)
	old := c.leader()
	epoch := c.acts(c.replicas[old], epochOf(c.replicas[old])-1)
	assert.Equal(t, true, c.replicas[(old+1)%3].call(http.StatusOK, http.MethodPost, "/v1/leader/handoff",
		nil)["released"])
	c.acts(c.replicas[old], epoch)
	assert.NotEqual(t, old, c.leader(), "the one that handed over leads again")
}
