//go:build e2e && engines

package e2e

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestACheckpointOutlastsItsOwnerAndTheLeader(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	for name, store := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			startCluster(t, store(t), 2).passCheckpoints()
		})
	}
}

func (c *cluster) passCheckpoints() {
	const job = `save() { curl -fsS "$COORDSVC_AGENT/checkpoint" -d $1; }; trap 'save 2; exit' TERM; ` +
		`echo "from [$COORDSVC_CHECKPOINT]"; save 1 && curl -fsS -X POST "$COORDSVC_AGENT/flush" && echo flushed; ` +
		`sleep 600 & wait`
	i := c.leader()
	leader, standby := c.replicas[i], c.replicas[1-i]
	first := wrap(c.t, standby.url, "a", job, "--each", "s")
	first.awaitLine("from []")
	first.awaitLine("flushed")
	leader.kill()
	eventually(c.t, "the standby leads", func() bool { return leads(standby) })
	assert.Contains(c.t, standby.prints("workload", "checkpoint", "default", "s", "--timeout", "1m"), " a 1")

	second := wrap(c.t, standby.url, "b", job, "--each", "s")
	awaitJoin(standby, "b")
	first.signal(syscall.SIGTERM)
	second.awaitLine("from [2]")
}
