//go:build e2e && engines

package e2e

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The steps are those of docs/details/upgrades.md.
func TestMoveToConsulAndBackStartsEmptyAndKeepsNumbersGrowing(t *testing.T) {
	t.Parallel()
	dir, last := t.TempDir(), 0.0
	c := newCluster(t, consulOf(t).Addr(1))
	for _, args := range [][]string{
		nil,
		{"--consul-addr", c.store, "--cluster", c.name},
		{"--data-dir", t.TempDir()},
	} {
		s := serve(t, dir, append(args, "--leader-wait", "1m")...)
		for _, list := range []string{"peers", "webhooks", "claims", "elections"} {
			assert.Empty(t, items(t, s.get("/v1/"+list)), list)
		}
		s.beat("a", nil)
		r := newReceiver(t)
		r.register(s, "orphan.claimed")
		claim := s.call(http.StatusCreated, http.MethodPost, "/v1/claims",
			object{"instance_id": "a", "subscription": "s"})
		term := s.call(http.StatusOK, http.MethodPost, "/v1/elections/e/acquire",
			object{"identity": "a", "ttl_seconds": 1})
		for _, number := range []any{claim["fencing_token"], term["epoch"]} {
			require.Greater(t, number, last)
			last, _ = number.(float64)
		}
		eventually(t, "the old secret verifies", func() bool { return len(r.deliveries("orphan.claimed")) > 0 })
		s.terminate()
	}
}
