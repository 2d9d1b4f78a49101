//go:build e2e && engines

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/timed"
)

// consulCall asks a Consul agent over its HTTP API.
func consulCall(t *testing.T, c *engine.Consul, method, path string, body, answer any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+c.Addr(1)+path, jsonOf(t, body))
	require.NoError(t, err)
	req.Header.Set("X-Consul-Token", c.Token())
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode, "%s %s: %s", method, path, content)
	if answer != nil {
		require.NoError(t, json.Unmarshal(content, answer))
	}
}

// session is the one that holds the cluster's leader key; "" when it is free.
func (c *cluster) session(consul *engine.Consul) string {
	c.t.Helper()
	var pairs []struct{ Session string }
	consulCall(c.t, consul, http.MethodGet, "/v1/kv/coordsvc/"+url.PathEscape(url.PathEscape(c.name))+"/leader", nil,
		&pairs)
	require.Len(c.t, pairs, 1)
	return pairs[0].Session
}

func (c *cluster) destroySession(consul *engine.Consul) (destroyed string) {
	c.t.Helper()
	eventually(c.t, "a session holds the lock", func() bool {
		destroyed = c.session(consul)
		return destroyed != ""
	})
	consulCall(c.t, consul, http.MethodPut, "/v1/session/destroy/"+destroyed, nil, nil)
	return destroyed
}

// watchForTwo asks two replicas in turn, again and again until stop is called, whether they lead: one that says so
// before and after the other does has led at the same time.
func watchForTwo(t *testing.T, a, b *service) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			if leads(a) && leads(b) && leads(a) || leads(b) && leads(a) && leads(b) {
				assert.Fail(t, "two replicas lead at once")
				return
			}
		}
	})
	stop = sync.OnceFunc(func() { cancel(); done.Wait() })
	t.Cleanup(stop)
	return stop
}

func TestADestroyedSessionMovesOrRenewsLeadershipAtOnce(t *testing.T) {
	t.Parallel()
	consul := consulOf(t)
	c := startCluster(t, consul.Addr(1), 2)
	defer watchForTwo(t, c.replicas[0], c.replicas[1])()
	leader := c.replicas[c.leader()]
	epoch := c.acts(leader, epochOf(leader)-1)
	c.destroySession(consul)
	eventually(t, "the leader stops", func() bool { return !leads(leader) })
	c.acts(leader, epoch)
}

// The way to Consul falls silent: no error tells the leader, only its clock.
func TestALeaderCutOffFromConsulStopsBeforeAnotherLeads(t *testing.T) {
	t.Parallel()
	consul := consulOf(t)
	proxy := loopback.NewProxy(t, consul.Addr(1))
	c := newCluster(t, proxy.Addr())
	c.replicas = append(c.replicas, c.start(0))
	c.leader()
	c.store = consul.Addr(1)
	c.replicas = append(c.replicas, c.start(1))
	cutOff, other := c.replicas[0], c.replicas[1]
	epoch := c.leadsBeside(cutOff, other)
	defer watchForTwo(t, cutOff, other)()

	proxy.Cut()
	c.destroySession(consul)
	eventually(t, "the one that is cut off stops", func() bool { return !leads(cutOff) })
	c.acts(other, epoch)
	cutOff.call(http.StatusServiceUnavailable, http.MethodPost, "/v1/shutdowns", draining("w1"))

	proxy.Restore()
	eventually(t, "the one that was cut off follows",
		func() bool { return cutOff.get("/v1/leader")["identity"] == "b" })
	cutOff.drain("w1")
	assert.Equal(t, "draining", other.status("w1"))
}

// A leader that was stopped past its session's end wakes up believing nothing.
func TestALeaderThatWasPausedCommitsAndTellsNothingAfterwards(t *testing.T) {
	t.Parallel()
	consul := consulOf(t)
	c := startCluster(t, consul.Addr(1), 2)
	old := c.leader()
	paused, other := c.replicas[old], c.replicas[1-old]
	hook := newReceiver(t)
	hook.register(other, "peer.draining", "orphan.detected")
	epoch := c.acts(other, epochOf(paused)-1)
	// Some work is on its way when the leader stops, some comes while it is stopped.
	for i := range 10 {
		other.drain(fmt.Sprintf("before-%d", i))
	}
	paused.signal(syscall.SIGSTOP)
	t.Cleanup(func() { _ = paused.cmd.Process.Signal(syscall.SIGCONT) })
	next := c.acts(other, epoch)
	for i := range 10 {
		other.drain(fmt.Sprintf("during-%d", i))
	}
	session := c.session(consul)
	paused.signal(syscall.SIGCONT)
	defer watchForTwo(t, paused, other)()
	for i := range 10 {
		other.drain(fmt.Sprintf("after-%d", i))
	}
	eventually(t, "it follows", func() bool { return paused.get("/v1/leader")["identity"] == identity(1-old) })
	eventually(t, "everything is told", func() bool { return len(timesDelivered(hook)) == 60 })
	assert.Equal(t, session, c.session(consul), "the term goes on")
	for e, n := range timesDelivered(hook) {
		// What was on its way when the leader stopped may come again from the next; nothing else may.
		assert.True(t, n == 1 || n == 2 && strings.Contains(e, "before-"), "%s came %d times", e, n)
	}
	assertDeliveries(t, hook.deliveries("*"))
	// Every event behind the new leader's first one is the new leader's.
	seen := false
	for _, e := range other.events() {
		data, ok := e["data"].(object)
		require.True(t, ok)
		seen = seen || e["type"] == "leader.changed" && data["epoch"] == next
		assert.Equal(t, seen, data["epoch"] == next, "%v", e)
	}
}

// timesDelivered counts the deliveries of each event.
func timesDelivered(r *receiver) map[string]int {
	times := map[string]int{}
	for _, d := range r.deliveries("*") {
		times[d.event.ID+" about "+d.event.Data.InstanceID]++
	}
	return times
}

// Without Consul nobody can lead: callers are asked to come again, and nothing that happened meanwhile is held
// against a worker.
func TestConsulAwayNobodyIsBlamedAndItRecoversByItself(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	c := startCluster(t, consul.Addr(1), 2, "--leader-wait", "100ms", "--heartbeat-timeout", "8s")
	s := c.replicas[0]
	s.drain("kept")
	keep := s.keepBeating("w1", always(object{"subscriptions": []string{"s"}}))
	consul.Kill(1)
	away := time.Duration(times(9, 60)) * time.Second
	for _, r := range c.replicas {
		eventually(t, "no leader", func() bool { return !leads(r) && r.get("/v1/leader")["identity"] == nil })
	}
	assert.Contains(t, s.page(), "This is the state at")
	assert.Contains(t, s.page(), "w1")
	assert.Regexp(t, "(?s)there is no leader.*Consul cannot be reached", c.replicas[1].page())
	restarted := make(chan *service, 1)
	go func() { restarted <- c.start(2) }() // a replica that starts in the outage waits for its end
	for until := time.Now().Add(away); time.Now().Before(until); <-time.After(200 * time.Millisecond) {
		resp, err := http.Post(s.url+"/v1/heartbeats", "application/json", jsonOf(t, object{"instance_id": "w2"})) //nolint:noctx // a test's own server
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		assert.Equal(t, http.StatusServiceUnavailable, resp.StatusCode)
		assert.NotEmpty(t, resp.Header.Get("Retry-After"))
		assert.Contains(t, s.reasons(), "Consul")
	}
	consul.Start(1)
	consul.Wait()
	back := time.Now()
	c.replicas = append(c.replicas, <-restarted) // it may be the one that leads
	c.leader()
	timed.Within(t, "somebody leads after Consul came back", time.Since(back), 5*time.Second)
	for i, r := range c.replicas {
		eventually(t, "shutdowns are taken again", func() bool {
			status, _, err := r.try(http.MethodPost, "/v1/shutdowns", draining(identity(i)))
			return err == nil && status == http.StatusAccepted
		})
	}
	assert.Len(t, items(t, s.get("/v1/peers?status=draining")), 4)
	keep()
	assert.Empty(t, s.events("peer.stale"), "the outage was held against a worker")
}

// page is the dashboard's first page, whatever its status.
func (s *service) page() string {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+"/", http.NoBody)
	require.NoError(s.t, err)
	req.Header.Set("Accept", "text/html")
	resp, err := s.client.Do(req)
	require.NoError(s.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(s.t, err)
	return string(text)
}

func jsonOf(t *testing.T, body any) io.Reader {
	t.Helper()
	text, err := json.Marshal(body)
	require.NoError(t, err)
	return bytes.NewReader(text)
}

func TestNoFactIsLostWithConsulsLeader(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 3)
	dead := consul.Leader()
	c := startCluster(t, consul.Addr(dead%3+1), 2)
	epoch := c.acts(c.replicas[0], epochOf(c.replicas[c.leader()])-1)
	for i := range 20 {
		c.replicas[i%2].drain(fmt.Sprintf("before-%d", i))
	}
	consul.Kill(dead)
	taken := 20
	eventually(t, "20 more are taken", func() bool {
		status, _, err := c.replicas[taken%2].try(http.MethodPost, "/v1/shutdowns",
			draining(fmt.Sprintf("during-%d", taken)))
		if err == nil && status == http.StatusAccepted {
			taken++
		}
		return taken == 40
	})
	for _, s := range c.replicas {
		eventually(t, "every accepted fact is known and told", func() bool {
			return s.get("/v1/peers?status=draining")["total"].(float64) >= float64(taken) &&
				len(s.events("peer.draining")) >= taken
		})
	}
	assert.LessOrEqual(t, len(c.replicas[0].events("leader.changed")), int(epoch)+1, "leadership moved once at most")
}

// documentedPolicy is what docs/details/stores.md says that the token needs, and nothing else is allowed.
const documentedPolicy = `
key_prefix "" { policy = "deny" }
service_prefix "" { policy = "deny" }
node_prefix "" { policy = "deny" }
agent_prefix "" { policy = "deny" }
operator = "deny"

key_prefix "coordsvc/" { policy = "write" }
session_prefix ""      { policy = "write" }
service "coordsvc"     { policy = "write" }
`

func TestTheDocumentedPolicySuffices(t *testing.T) {
	t.Parallel()
	consul := consulOf(t)
	name := fmt.Sprintf("coordsvc-%d", time.Now().UnixNano())
	consulCall(t, consul, http.MethodPut, "/v1/acl/policy", object{"Name": name, "Rules": documentedPolicy}, nil)
	var token struct{ SecretID string }
	consulCall(t, consul, http.MethodPut, "/v1/acl/token", object{"Policies": []object{{"Name": name}}}, &token)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(token.SecretID+"\n"), 0o600))

	c := startCluster(t, consul.Addr(1), 2, "--consul-token-file", file)
	c.replicas[0].drain("w1")
	for _, s := range c.replicas {
		eventually(t, "the fact shows everywhere",
			func() bool { return s.get("/v1/peers?status=draining")["total"] == 1.0 })
		eventually(t, "Consul refuses nothing", func() bool { return s.reasons() == "[]" })
		eventually(t, "the check is allowed, too", func() bool {
			return strings.Contains(s.logged(), "Consul's check reaches this replica")
		})
	}
}

// Consul's check still reaches the leader. If only the answers are lost, its renewals reach Consul too.
func TestALeaderThatCannotReachConsulIsReplacedBeforeItsSessionEnds(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*loopback.Proxy){
		"refused": (*loopback.Proxy).Refuse, "answers lost": (*loopback.Proxy).LoseAnswers,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := loopback.NewProxy(t, consulOf(t).Addr(1))
			c := startCluster(t, path.Addr(), 1, "--consul-session-ttl", "1h")
			c.store = consulOf(t).Addr(1)
			standby := c.start(1)
			epoch := c.leadsBeside(c.replicas[0], standby)
			began := time.Now()
			fault(path)
			c.acts(standby, epoch)
			timed.Within(t, "until the next leader acts", time.Since(began), 6*time.Second)
		})
	}
}
