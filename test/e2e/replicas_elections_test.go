//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

func (s *service) acquire(name, who string, ttl float64) object {
	s.t.Helper()
	return s.call(http.StatusOK, http.MethodPost, "/v1/elections/"+name+"/acquire", object{
		"identity": who, "ttl_seconds": ttl,
	})
}

func (s *service) holder(want int, call, who string, epoch float64) object {
	s.t.Helper()
	return s.call(want, http.MethodPost, "/v1/elections/report/"+call, object{"identity": who, "epoch": epoch})
}

// A term goes on over the death of the replica that granted it and led, and ends everywhere when its holder
// does not renew.
func TestAnElectionOutlivesTheReplicaThatGrantedIt(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 3, "--leader-wait", "1m")
	granter := c.leader()
	a, b := c.replicas[(granter+1)%3], c.replicas[(granter+2)%3]
	won := c.replicas[granter].acquire("report", "w1", 5)
	require.Equal(t, true, won["is_leader"], "%v", won)
	epoch, _ := won["epoch"].(float64)
	c.replicas[granter].kill()
	for range 4 { // longer than one lease, and than it takes to elect another replica
		assert.Equal(t, won["epoch"], a.holder(http.StatusOK, "renew", "w1", epoch)["epoch"])
		lost := b.acquire("report", "w2", 5)
		assert.Equal(t, false, lost["is_leader"], "%v", lost)
		assert.Equal(t, "w1", lost["current_leader"])
		time.Sleep(2 * time.Second)
	}
	renewed := time.Now()
	held := a.holder(http.StatusOK, "renew", "w1", epoch)
	ended := b.get("/v1/elections/report?wait=9s&version=" + held["version"].(string))
	assert.GreaterOrEqual(t, time.Since(renewed), 5*time.Second, "%v", ended)
	assert.Equal(t, "expired", ended["state"])
	next := b.acquire("report", "w2", 5)
	assert.Equal(t, true, next["is_leader"])
	assert.Greater(t, next["epoch"], epoch)
	for _, s := range []*service{a, b} {
		for _, call := range []string{"renew", "release"} {
			refused := s.holder(http.StatusConflict, call, "w1", epoch)
			assert.Equal(t, "urn:coordsvc:problem:not-holder", refused["type"])
			assert.Equal(t, "w2", refused["holder"])
		}
	}
}

func TestOfManyCandidatesAtThreeReplicasOneWins(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 3)
	last := 0.0
	for round := range 3 {
		var won atomic.Int64
		var wg sync.WaitGroup
		for i := range 60 {
			wg.Go(func() {
				who := fmt.Sprintf("w%d-%d", round, i)
				status, answer, err := c.replicas[i%3].try(http.MethodPost, "/v1/elections/report/acquire",
					object{"identity": who, "ttl_seconds": 60})
				assert.NoError(t, err)
				assert.Equal(t, http.StatusOK, status, "%v", answer)
				if leads, _ := answer["is_leader"].(bool); leads {
					won.Add(1)
				}
			})
		}
		wg.Wait()
		assert.Equal(t, int64(1), won.Load())
		e := c.replicas[0].acquire("report", "nobody", 1)
		assert.Greater(t, e["epoch"], last)
		last, _ = e["epoch"].(float64)
		c.replicas[round].holder(http.StatusOK, "release", e["current_leader"].(string), e["epoch"].(float64))
	}
}

func TestWorkThatComesUpAtOneReplicaAnswersWhoWaitsAtAnother(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 3)
	found := make(chan object, 1)
	go func() {
		_, answer, err := c.replicas[2].try(http.MethodGet, "/v1/orphans?claimable=true&wait=9s", nil)
		assert.NoError(t, err)
		found <- answer
	}()
	c.replicas[0].drain("w0")
	assert.InDelta(t, 1, (<-found)["total"], 0)
	// A stop answers who waits, and is not held up.
	go func() {
		_, answer, err := c.replicas[1].try(http.MethodGet, "/v1/orphans?claimable=true&group=none&wait=9s", nil)
		assert.NoError(t, err)
		found <- answer
	}()
	eventually(t, "it waits", func() bool {
		return slices.ContainsFunc(c.replicas, func(s *service) bool { return s.scrapes("coordsvc_long_polls 1") })
	})
	code, took := c.replicas[1].terminate()
	assert.Zero(t, code)
	timed.Within(t, "the end of a replica where a request waits", took, 5*time.Second)
	assert.InDelta(t, 0, (<-found)["total"], 0)
}
