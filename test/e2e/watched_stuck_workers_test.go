//go:build e2e

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAStuckPeerStaysStuckAcrossARestartOfTheService(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir, "--stuck-after", "1s")
	stuck := func() bool {
		s.beat("worker-1", object{"subscriptions": []string{"orders"}, "in_flight_count": 3, "progress": 7})
		return len(items(t, s.get("/v1/peers?stuck=true"))) == 1
	}
	eventually(t, "it is stuck", stuck)
	s.kill()
	s = serve(t, dir, "--stuck-after", "1h")
	assert.True(t, stuck())
	assert.Len(t, about(s.events("peer.stuck"), "worker-1"), 1)
}
