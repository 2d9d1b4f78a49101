//go:build e2e && engines

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnAgentFollowsMembersAndTheirConfigsAcrossAKilledLeader(t *testing.T) {
	t.Parallel()
	for name, store := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, store(t), 2)
			leader, s := c.replicas[c.leader()], c.replicas[1-c.leader()]
			const job = `trap 'echo stop $COORDSVC_SUBSCRIPTION; exit' TERM; sleep 600 & ` +
				`echo $COORDSVC_SUBSCRIPTION $COORDSVC_SUBSCRIPTION_CONFIG; wait`
			w := wrap(t, s.url, "a", job, "--each", "t-{..}")
			assert.Equal(t, "1 added, 0 changed, 0 removed", s.prints("workload", "add", "default", "t-a", "--config", `{"n": 1}`))
			w.awaitLine(`t-a {"n":1}`)
			leader.kill()
			s.prints("workload", "add", "default", "t-a", "--config", `{"n": 2}`, "--timeout", "1m")
			w.awaitLine(`t-a {"n":2}`)
			s.prints("workload", "remove", "default", "t-a")
			w.awaitLine("stop t-a")
			eventually(t, "nothing is left", func() bool {
				return len(items(t, s.get(defaultWorkload+"/subscriptions"))) == 0
			})
			assert.Empty(t, items(t, s.get("/v1/orphans")))
		})
	}
}
