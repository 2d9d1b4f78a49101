//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/loopback"
)

func TestReplicasAreListedAndATwinIsNamed(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 2)
	for _, s := range c.replicas {
		eventually(t, "both are listed", func() bool { return len(asList(s.get("/v1/summary")["replicas"])) == 2 })
		eventually(t, "it is ready", func() bool { return s.reasons() == "[]" })
	}
	twin := serve(t, t.TempDir(),
		slices.Concat([]string{"--cluster", c.name, "--identity", "a", "--consul-addr", c.store}, c.args)...)
	eventually(t, "both name the other", func() bool {
		status, answer, err := twin.try(http.MethodGet, "/readyz", nil)
		assert.Equal(t, http.StatusServiceUnavailable, status, "the twin never gets ready: %v", err)
		return strings.Contains(fmt.Sprint(answer["reasons"]), "give each its own --cluster") &&
			strings.Contains(c.replicas[0].reasons(), "another process runs under the identity")
	})
	c.replicas[0].get("/readyz")
	for range 4 {
		old := c.leader()
		c.replicas[old].takes("/v1/leader/handoff", nil)
		eventually(t, "the other replica leads", func() bool { return leads(c.replicas[1-old]) })
	}
	assert.NotContains(t, twin.logged(), "leadership gained")
}

// A wildcard is no address: the others are told the one that Consul's agent advertises, or one of the machine's.
func TestASecondInstallationIsToldSoThoughItCannotReachTheFirst(t *testing.T) {
	t.Parallel()
	c := newCluster(t, consulOf(t).Addr(1), "--consul-trust-window", "50s", "--consul-lock-delay", "55s",
		"--consul-session-ttl", "2m")
	first := c.start(0, "--installation", "production", "--replica-url", "http://"+loopback.ReserveAddr(t))
	eventually(t, "the first leads", func() bool { return leads(first) })
	second := c.start(0, "--installation", "staging")
	eventually(t, "the second names both", func() bool {
		_, answer, _ := second.try(http.MethodGet, "/readyz?verbose", nil)
		return strings.Contains(fmt.Sprint(answer), `"staging" and "production" share a store`) &&
			strings.Contains(second.logged(), "no other installation has this --cluster") &&
			strings.Contains(second.logged(), "the leader belongs to another installation")
	})
}

func TestReplicasThatListenEverywhereReachOneAnother(t *testing.T) {
	t.Parallel()
	for name, store := range stores {
		c := startCluster(t, store(t), 2, "--listen", "0.0.0.0:0", "--insecure-no-auth")
		for i, s := range c.replicas {
			s.drain(identity(i))
		}
		for _, s := range c.replicas {
			assert.Len(t, items(t, s.get("/v1/peers?status=draining")), 2, name)
		}
	}
}
