//go:build e2e && engines

package e2e

import (
	"cmp"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/timed"
)

// These serve all tests that do not break them. Each test has a cluster's name, and an exchange, of its own.
var consulOf, postgresOf, rabbitMQOf = engine.SharedConsul, engine.SharedPostgres, engine.SharedRabbitMQ

// stores are those that replicas can share. Each function returns the address of the one that tests do not break.
var stores = map[string]func(*testing.T) string{
	"Consul":     func(t *testing.T) string { t.Helper(); return consulOf(t).Addr(1) },
	"PostgreSQL": postgresURL,
}

// cluster is several replicas on one store.
type cluster struct {
	t        *testing.T
	name     string
	store    string // the address of Consul's agent, or the URL of PostgreSQL or of the API server
	program  string // of the replicas that start from now on; "": this build
	args     []string
	env      []string
	replicas []*service
}

var clusters atomic.Int64

// newCluster has no replicas yet. args are given to each.
func newCluster(t *testing.T, store string, args ...string) *cluster {
	t.Helper()
	test, _, _ := strings.Cut(strings.ToLower(t.Name()), "/")
	return &cluster{t: t, name: fmt.Sprintf("%s-%d", test, clusters.Add(1)), store: store, args: args}
}

// startCluster starts replicas a, b, c and waits until one of them leads.
func startCluster(t *testing.T, store string, replicas int, args ...string) *cluster {
	t.Helper()
	c := newCluster(t, store, args...)
	for i := range replicas {
		c.replicas = append(c.replicas, c.start(i))
	}
	c.leader()
	return c
}

func identity(i int) string { return string(rune('a' + i)) }

func (c *cluster) start(i int, args ...string) *service {
	c.t.Helper()
	s, err := c.tryStart(i, args...)
	require.NoError(c.t, err)
	return s
}

func (c *cluster) tryStart(i int, args ...string) (*service, error) {
	c.t.Helper()
	flag := "--consul-addr"
	switch {
	case strings.HasPrefix(c.store, "postgres://"):
		flag = "--postgres-url"
	case regexp.MustCompile("^(etcd|zk|redis)").MatchString(c.store):
		flag = "--store-url"
	case slices.Contains(c.args, "--kubernetes-namespace"):
		flag = "--kubernetes-url"
	}
	return tryServeWith(c.t, cmp.Or(c.program, binary), c.env, c.t.TempDir(),
		slices.Concat([]string{"--cluster", c.name, "--identity", identity(i), flag, c.store}, c.args,
			args)...)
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

// leadsBeside makes sure that the first of two replicas leads, and returns its epoch. On a busy machine, its first term
// may have ended by itself.
func (c *cluster) leadsBeside(leader, standby *service) float64 {
	c.t.Helper()
	eventually(c.t, "the first replica leads", func() bool {
		if leads(standby) {
			_, _, _ = standby.try(http.MethodPost, "/v1/leader/handoff", nil)
		}
		return leads(leader)
	})
	return c.acts(standby, epochOf(leader)-1)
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

func report(t *testing.T, what string, promise time.Duration, took []time.Duration) {
	t.Helper()
	slices.Sort(took)
	t.Logf("%s: median %v of %d", what, took[len(took)/2].Round(time.Millisecond), len(took))
	timed.Within(t, what+", at most", took[len(took)-1], promise)
}

// assertEachEventOnce demands that every replica's journal tells of each drained peer once, under one id.
func (c *cluster) assertEachEventOnce(peers int) {
	c.t.Helper()
	for _, s := range c.replicas {
		c.acts(s, 0) // one that was isolated refuses until it has reached the store again
		events := s.events("peer.draining")
		ids := map[any]bool{}
		for _, e := range events {
			assert.False(c.t, ids[e["id"]], "%v twice", e["id"])
			ids[e["id"]] = true
		}
		assert.Len(c.t, events, peers)
	}
}

// onKubernetes returns the settings of a store in a new namespace.
func onKubernetes(t *testing.T, k *engine.Kubernetes) (namespace string, args []string) {
	t.Helper()
	namespace, accountDir := k.Namespace(t)
	return namespace, []string{
		"--kubernetes-namespace", namespace, "--kubernetes-account-dir", accountDir, "--leader-wait", "1m",
	}
}
