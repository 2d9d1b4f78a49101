//go:build e2e

package e2e

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// sharedConsul serves all tests that do not break it; each test is a cluster of its own in it.
var sharedConsul = sync.OnceValues(func() (*engine.Consul, error) {
	c, stop, err := engine.RunConsul(1)
	if err == nil {
		engines.atEnd(stop)
	}
	return c, err
})

func consulOf(t *testing.T) *engine.Consul {
	t.Helper()
	c, err := sharedConsul()
	require.NoError(t, err)
	return c
}

// cluster is several replicas on one Consul.
type cluster struct {
	t        *testing.T
	name     string
	consul   string // the agent's address
	program  string // of the replicas that start from now on; "": this build
	args     []string
	env      []string
	replicas []*service
}

var clusters atomic.Int64

// newCluster has no replicas yet. args are given to each.
func newCluster(t *testing.T, consul string, args ...string) *cluster {
	t.Helper()
	return &cluster{t: t, name: fmt.Sprintf("%s-%d", t.Name(), clusters.Add(1)), consul: consul, args: args}
}

// startCluster starts replicas a, b, c and waits until one of them leads.
func startCluster(t *testing.T, consul string, replicas int, args ...string) *cluster {
	t.Helper()
	c := newCluster(t, consul, args...)
	for i := range replicas {
		c.replicas = append(c.replicas, c.start(i))
	}
	c.leader()
	return c
}

func identity(i int) string { return string(rune('a' + i)) }

func (c *cluster) start(i int, args ...string) *service {
	c.t.Helper()
	s, err := tryServeWith(c.t, cmp.Or(c.program, binary), c.env, c.t.TempDir(),
		slices.Concat([]string{"--cluster", c.name, "--identity", identity(i), "--consul-addr", c.consul}, c.args,
			args)...)
	require.NoError(c.t, err)
	return s
}

// leader waits for one replica that says it leads, and answers its index.
func (c *cluster) leader() int {
	c.t.Helper()
	leader := -1
	eventually(c.t, "somebody leads", func() bool {
		leader = slices.IndexFunc(c.replicas, leads)
		return leader >= 0
	})
	return leader
}

// leads is false, too, for a replica that does not answer.
func leads(s *service) bool {
	status, answer, err := s.try(http.MethodGet, "/v1/leader", nil)
	leading, _ := answer["is_leader"].(bool)
	return err == nil && status == http.StatusOK && leading
}

// acts waits until a replica has raised its leader.changed, which is the first thing a leader does.
func (c *cluster) acts(s *service, after float64) float64 {
	c.t.Helper()
	var epoch float64
	eventually(c.t, "the next leader acts", func() bool {
		status, answer, err := s.try(http.MethodGet, "/v1/events?type=leader.changed&order=newest&limit=1", nil)
		if err != nil || status != http.StatusOK {
			return false
		}
		for _, e := range items(c.t, answer) {
			epoch = e["data"].(object)["epoch"].(float64)
		}
		return epoch > after
	})
	return epoch
}

// epochOf is that of who leads, and waits for somebody to: /v1/leader does not.
func epochOf(s *service) float64 {
	s.t.Helper()
	return s.get("/v1/summary")["leader"].(object)["epoch"].(float64)
}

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
	for name, way := range map[string]struct {
		signal  syscall.Signal
		promise time.Duration
		// refusals are how many a caller may see.
		refusals int
	}{
		"killed":  {syscall.SIGKILL, 3500 * time.Millisecond, 0},
		"stopped": {syscall.SIGTERM, 250 * time.Millisecond, 0},
		"paused":  {syscall.SIGSTOP, 6 * time.Second, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var args []string
			if !fullForm {
				args = []string{"--leader-wait", "1m"} // beside other tests everything may take long
			}
			c := startCluster(t, consulOf(t).Addr(1), 3, args...)
			rounds := times(2, 10)
			var took []time.Duration
			for round := range rounds {
				old := c.leader()
				others := []*service{c.replicas[(old+1)%3], c.replicas[(old+2)%3]}
				others[0].drain(fmt.Sprintf("w%d", round))
				calling, stop := keepCalling(others, times(20, 100))
				// The agent looks after the leader twice a second; it may go at any moment in between.
				<-time.After(time.Second + time.Duration(rand.Int64N(int64(time.Second))))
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

// times is how often a test that repeats itself does so: a few times, or in full with COORDSVC_FULL.
func times(short, full int) int {
	if fullForm {
		return full
	}
	return short
}

func report(t *testing.T, what string, promise time.Duration, took []time.Duration) {
	t.Helper()
	slices.Sort(took)
	t.Logf("%s: median %v of %d", what, took[len(took)/2].Round(time.Millisecond), len(took))
	promptly(t, what+", at most", took[len(took)-1], promise)
}

// assertEachEventOnce demands that every replica's journal tells of each drained peer once, under one id.
func (c *cluster) assertEachEventOnce(peers int) {
	c.t.Helper()
	for _, s := range c.replicas {
		events := s.events("peer.draining")
		ids := map[any]bool{}
		for _, e := range events {
			assert.False(c.t, ids[e["id"]], "%v twice", e["id"])
			ids[e["id"]] = true
		}
		assert.Len(c.t, events, peers)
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
	promptly(t, "from the kill to the next leader's first event, by the TTL alone", time.Since(began),
		2*10*time.Second+1200*time.Millisecond+2*time.Second)
}

func TestReplicasAreListedAndATwinIsNamed(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 2)
	for _, s := range c.replicas {
		eventually(t, "both are listed", func() bool { return len(asList(s.get("/v1/summary")["replicas"])) == 2 })
		assert.Equal(t, "[]", s.reasons())
	}
	twin := serve(t, t.TempDir(),
		slices.Concat([]string{"--cluster", c.name, "--identity", "a", "--consul-addr", c.consul}, c.args)...)
	eventually(t, "two under one name are named", func() bool {
		return strings.Contains(c.replicas[0].reasons()+twin.reasons(), "another process runs under the identity")
	})
}

// A wildcard is no address: the others are told the one that Consul's agent advertises.
func TestReplicasThatListenEverywhereReachOneAnother(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 2, "--listen", "0.0.0.0:0", "--insecure-no-auth")
	for i, s := range c.replicas {
		s.drain(identity(i))
	}
	for _, s := range c.replicas {
		assert.Len(t, items(t, s.get("/v1/peers?status=draining")), 2)
	}
}

func asList(v any) []any {
	list, _ := v.([]any)
	return list
}
