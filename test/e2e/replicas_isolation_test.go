//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
)

func (s *service) ready() bool {
	status, _, _ := s.try(http.MethodGet, "/readyz", nil)
	return status == http.StatusOK
}

// awaitIsolation returns the reasons of /readyz once it fails for that cause.
func (s *service) awaitIsolation() (reasons string) {
	s.t.Helper()
	eventually(s.t, "it is isolated", func() bool {
		status, answer, _ := s.try(http.MethodGet, "/readyz", nil)
		reasons = fmt.Sprint(answer["reasons"])
		return status == http.StatusServiceUnavailable && strings.Contains(reasons, "isolated")
	})
	return reasons
}

// through returns the address of a store behind a new proxy.
func through(t *testing.T, store string) (string, *loopback.Proxy) {
	t.Helper()
	host := store
	if strings.Contains(store, "://") {
		u, err := url.Parse(store)
		require.NoError(t, err)
		host = u.Host
	}
	proxy := loopback.NewProxy(t, host)
	return strings.Replace(store, host, proxy.Addr(), 1), proxy
}

func TestNoWorkMovesWhenOneReplicaOfThreeLosesTheStore(t *testing.T) {
	t.Parallel()
	const timeout, workers = 12 * time.Second, 4
	for name, c := range map[string]struct {
		store string
		// leads is true if the leader loses the store, and false if a standby does.
		leads bool
	}{
		"the leader loses PostgreSQL": {"PostgreSQL", true},
		"a standby loses PostgreSQL":  {"PostgreSQL", false},
		"the leader loses Consul":     {"Consul", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := stores[c.store](t)
			all := newCluster(t, store, "--heartbeat-timeout", timeout.String())
			var paths []*loopback.Proxy
			for i := range 3 {
				var path *loopback.Proxy
				all.store, path = through(t, store)
				paths = append(paths, path)
				all.replicas = append(all.replicas, all.start(i))
			}
			front := behindHAProxy(t, all.replicas...)
			for i := range workers {
				wrap(t, front, fmt.Sprint("w", i), shard, "--each", fmt.Sprint("s-", i))
			}
			eventually(t, "all work runs", func() bool {
				_, list, _ := all.replicas[0].try(http.MethodGet, "/v1/workloads/default/subscriptions", nil)
				return strings.Count(fmt.Sprint(list), "phase:serving") == workers
			})

			at := all.leader() // on a busy machine, it may have changed since the start
			witness := all.replicas[(at+2)%3]
			if !c.leads {
				at = (at + 1) % 3
			}
			loser := all.replicas[at]
			paths[at].Refuse()
			if c.store == "Consul" { // or the test waits for twice the session's TTL
				all.destroySession(consulOf(t))
			}
			if c.leads {
				loser.awaitIsolation()
			}
			lost := time.Now()
			for i := range workers {
				witness.outlives(fmt.Sprint("w", i), lost, timeout)
			}
			assert.Empty(t, witness.events("peer.stale"))
			status, _, _ := loser.try(http.MethodPost, "/v1/heartbeats", object{"instance_id": "direct"})
			assert.Equal(t, !c.leads, status == http.StatusOK, "a standby keeps forwarding")
			assert.Equal(t, !c.leads, loser.ready())
			paths[at].Restore()
			loser.takes("/v1/heartbeats", object{"instance_id": "back"})
			eventually(t, "it is ready again", loser.ready)
		})
	}
}

func TestOneOfTwoReplicasOnPostgresIsIsolatedWhenItCannotReachTheLeader(t *testing.T) {
	t.Parallel()
	c := startCluster(t, postgresURL(t), 1)
	address := strings.TrimPrefix(c.replicas[0].url, "http://")
	c.replicas[0].terminate()
	path := loopback.NewProxy(t, address)
	c.replicas[0] = c.start(0, "--listen", address, "--replica-url", "http://"+path.Addr())
	c.leader()
	standby := c.start(1)
	standby.takes("/v1/heartbeats", object{"instance_id": "w"})
	path.Refuse()
	standby.awaitIsolation()
	path.Restore()
	eventually(t, "it is ready again", standby.ready)
}
