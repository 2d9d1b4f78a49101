//go:build e2e && engines

package e2e

import (
	"bufio"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEventsFollowMissesNothingWhenItsReplicaIsKilled(t *testing.T) {
	t.Parallel()
	c := startCluster(t, postgresURL(t), 2)
	leader, standby := c.replicas[c.leader()], c.replicas[1-c.leader()]
	leave := func(s *service, id string) { s.takes("/v1/shutdowns", object{"instance_id": id, "intent": "graceful"}) }
	leave(leader, "earlier")
	follow := command(t.Context(), "events", "-f", "--type", "peer.draining", "--server", leader.url+","+standby.url)
	out, err := follow.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, follow.Start())
	lines := bufio.NewScanner(out)
	next := func(id string) {
		require.True(t, lines.Scan())
		assert.Contains(t, lines.Text(), "worker="+id)
	}
	next("earlier")
	leave(leader, "before")
	next("before")
	leader.kill()
	leave(standby, "after")
	next("after")
	require.NoError(t, follow.Process.Signal(syscall.SIGINT))
	assert.False(t, lines.Scan(), lines.Text())
	assert.NoError(t, follow.Wait())
}
