//go:build e2e && engines

package e2e

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"
)

// The peer stays healthy on every replica that lives while each in its turn is killed and started again; under `make
// stress` while its host burns all cores.
func TestAGoWorkerSurvivesEveryReplicaKilledInTurn(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 3, "--heartbeat-timeout", "4s")
	var sick atomic.Pointer[client.PeerStatus]
	w, leave := goWorker(t, "w1", client.Options{
		Subscriptions: []string{"invoices"}, RequestTimeout: time.Second,
		OnStatus: func(_ context.Context, s client.PeerStatus) {
			if s != rest.PeerStatusHealthy && s != rest.PeerStatusDraining && s != rest.PeerStatusUnknown {
				sick.Store(&s)
			}
		},
	}, c.replicas...)
	for i := range c.replicas {
		eventually(t, "it beats", func() bool {
			return w.Snapshot().Err == nil && w.Snapshot().Status == rest.PeerStatusHealthy
		})
		at := slices.IndexFunc(c.replicas, func(s *service) bool { return s.url == w.Snapshot().Server })
		require.GreaterOrEqual(t, at, 0)
		began := time.Now()
		c.replicas[at].kill()
		eventually(t, "another replica has heard it", func() bool {
			s := w.Snapshot()
			return s.Err == nil && s.AnsweredAt.After(began)
		})
		assert.False(t, w.Snapshot().Isolated)
		c.replicas[at] = c.start(at, "--listen", c.replicas[at].url[len("http://"):])
		assert.Nil(t, sick.Load(), "round %d", i)
		c.leader()
	}
	for _, s := range c.replicas {
		assert.Empty(t, about(s.events("peer.stale"), "w1"))
	}
	leave()
	<-w.Done()
	eventually(t, "it has left", func() bool { return c.replicas[0].status("w1") == "terminated" })
}
