//go:build engines

package redis

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestExpected_WaitsAWhileForAReplicaThatHasLeft(t *testing.T) {
	t.Parallel()
	var h replicaCounter
	for _, step := range []struct {
		process        string
		at             time.Duration
		replicas, want int
	}{{"a", 0, 2, 2}, {"a", replicaGrace, 1, 2}, {"a", replicaGrace + 1, 1, 1}, {"promoted", replicaGrace + 2, 0, 0}} {
		now := &settings{process: step.process, readAt: time.Unix(0, 0).Add(step.at), replicas: step.replicas}
		assert.Equal(t, step.want, h.expected(now), step)
	}
}

func TestReadSettings_KnowsWhatAServerOffers(t *testing.T) {
	t.Parallel()
	const replicas = "slave0:state=online,offset=9,lag=1\r\nslave1:state=online,offset=9,lag=0\r\n" +
		"slave2:state=online,offset=1,lag=12\r\nslave3:state=wait_bgsave,offset=0,lag=0\r\n"
	for version, waits := range map[string]bool{"7.0.15": false, "7.2.4": true, "10.0.0": true} {
		s := readSettings("# Server\r\nredis_version:" + version + "\r\naof_enabled:1\r\n" + replicas)
		s.fsync = "everysec"
		assert.Equal(t, waits, s.waitsForDisk(), version)
		assert.Equal(t, 2, s.replicas)
		assert.Contains(t, s.caution(), "min-replicas-to-write")
	}
}

func TestReadSettings_CountsMemoryUnlessRedisCanEvictIt(t *testing.T) {
	t.Parallel()
	for info, percent := range map[string]int{
		"noeviction\r\ndb0:keys=100,expires=90":                          80,
		"volatile-lru\r\ndb0:keys=100,expires=10":                        80,
		"volatile-lru\r\ndb0:keys=3,expires=0\r\ndb1:keys=90,expires=90": 0,
	} {
		s := readSettings("# Memory\r\nused_memory:80\r\nmaxmemory:100\r\nmaxmemory_policy:" + info)
		assert.Equal(t, percent, s.fill.Percent(), info)
	}
}
