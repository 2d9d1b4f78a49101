//go:build e2e && engines && chaos

package e2e

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/engine"
)

func TestOnEachEngineNobodySeesTheLeaderGo(t *testing.T) {
	for _, name := range engine.Stores() {
		t.Run(name, func(t *testing.T) {
			nobodySeesTheLeaderGo(t, engine.StartStore(t, name, 1).URL(), 6*time.Second, time.Second)
		})
	}
}

func TestOnEachEngineTheLossOfItsLeaderLosesNothing(t *testing.T) {
	for _, name := range []string{"etcd", "zookeeper"} {
		t.Run(name, func(t *testing.T) {
			nodes := engine.StartStore(t, name, 3)
			c := startCluster(t, nodes.URL(), 3, "--leader-wait", "1m")
			for round := range 4 {
				lose, mend := nodes.Kill, nodes.Start
				if round == 3 {
					lose, mend = nodes.Pause, nodes.Resume
				}
				leader := nodes.Leader()
				c.outlasts(round, func() { lose(leader) })
				mend(leader)
				nodes.Wait()
			}
		})
	}
	t.Run("redis", func(t *testing.T) { // its three nodes are a primary, a replica and a Sentinel
		nodes := engine.StartRedis(t, 1)
		startCluster(t, nodes.Sentinel(), 3, "--leader-wait", "1m").outlasts(0, func() { nodes.Kill(1) })
	})
}

// outlasts plays a fault of the store under load.
func (c *cluster) outlasts(round int, fault func()) {
	_, stop := keepCalling(c.replicas, 10)
	defer stop()
	c.replicas[c.leader()].drain(fmt.Sprint("w", round))
	began := time.Now()
	fault()
	eventually(c.t, "a change is stored", func() bool {
		status, _, _ := c.replicas[0].try(http.MethodPost, "/v1/heartbeats",
			object{"instance_id": fmt.Sprint("after-", round)})
		return status == http.StatusOK
	})
	c.t.Logf("changes were stored again after %v", time.Since(began).Round(time.Millisecond))
	c.assertEachEventOnce(round + 1)
	assert.Empty(c.t, c.replicas[0].events("store.rolled_back"))
}
