//go:build e2e && engines && kubernetes

package e2e

import (
	"crypto/tls"
	encoding "encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/timed"
)

// failOver ends the leader, and returns how long it took until the next one answered.
func (c *cluster) failOver(signal syscall.Signal) time.Duration {
	c.t.Helper()
	old := c.leader()
	asked := c.replicas[(old+1)%len(c.replicas)]
	asked.get("/v1/summary")
	time.Sleep(rand.N(time.Second)) // any moment between two renewals
	began := time.Now()
	c.replicas[old].signal(signal)
	eventually(c.t, "the next leader answers", func() bool {
		status, answer, err := asked.try(http.MethodGet, "/v1/summary", nil)
		leader, _ := answer["leader"].(object)
		return err == nil && status == http.StatusOK && leader["identity"] != identity(old)
	})
	took := time.Since(began)
	<-c.replicas[old].exited
	c.replicas[old] = c.start(old)
	return took
}

func TestOnKubernetesTheNextLeaderAnswersInTime(t *testing.T) {
	k := engine.SharedKubernetes(t)
	_, args := onKubernetes(t, k)
	c := startCluster(t, k.URL(), 3, args...)
	for signal, promise := range map[syscall.Signal]time.Duration{
		syscall.SIGKILL: 6 * time.Second, syscall.SIGTERM: time.Second,
	} {
		var took []time.Duration
		for range 10 {
			took = append(took, c.failOver(signal))
		}
		report(t, signal.String()+": until the next leader's first answer", promise, took)
	}
}

func TestOnKubernetesThrottlingAtMostDoublesAFailover(t *testing.T) {
	k := engine.SharedKubernetes(t)
	namespace, accountDir := k.Namespace(t)
	token, err := os.ReadFile(accountDir + "/token")
	require.NoError(t, err)
	next := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's own server
	var busy atomic.Bool
	store := throttled(t, k.URL(), next, func(w http.ResponseWriter, r *http.Request) bool {
		r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
		if !busy.Load() || rand.N(5) > 0 {
			return false
		}
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
		return true
	})
	c := startCluster(t, store, 3, "--kubernetes-namespace", namespace, "--leader-wait", "1m")
	var usual, slowed []time.Duration
	for range 5 {
		busy.Store(false)
		usual = append(usual, c.failOver(syscall.SIGKILL))
		busy.Store(true)
		slowed = append(slowed, c.failOver(syscall.SIGKILL))
	}
	report(t, "without throttling", 6*time.Second, usual)
	report(t, "with 429 for a fifth of the requests", 2*slices.Max(usual), slowed)
}

func TestOnKubernetesKilledLeadersLoseNothing(t *testing.T) {
	k := engine.SharedKubernetes(t)
	_, args := onKubernetes(t, k)
	killLeaders(t, 50, k.URL(), append(args, "--kubernetes-lease", "1s")...)
}

func TestOnKubernetesTenThousandPeersFit(t *testing.T) {
	const peers, batch = 10_000, 500
	k := engine.SharedKubernetes(t)
	namespace, args := onKubernetes(t, k)
	c := startCluster(t, k.URL(), 3, args...)
	s := c.replicas[c.leader()]
	for round := range 6 {
		began := time.Now()
		for first := 0; first < peers; first += batch {
			var beats []object
			for i := first; i < first+batch; i++ {
				beats = append(beats, object{
					"instance_id": fmt.Sprint("worker-", i), "subscriptions": []string{fmt.Sprint("work-", i)},
					"labels": object{"version": fmt.Sprint("v", round)},
				})
			}
			s.call(http.StatusOK, http.MethodPost, "/v1/heartbeats/batch", object{"heartbeats": beats})
		}
		t.Logf("round %d: all peers joined or changed in %v", round, time.Since(began).Round(time.Millisecond))
	}
	timed.Within(t, "from a stop to the next leader's answer", c.failOver(syscall.SIGTERM), time.Second)
	assert.EqualValues(t, peers, c.replicas[c.leader()].get("/v1/peers?limit=1")["total"])
	secrets := asList(k.Call(t, http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets", nil)["items"])
	t.Logf("%d Secrets", len(secrets))
	assert.Less(t, len(secrets), 100)
}

func TestOnKubernetesTheServiceOutlastsTheAPIServer(t *testing.T) {
	k := engine.StartKubernetes(t)
	_, args := onKubernetes(t, k)
	c := startCluster(t, k.URL(), 3, append(args, "--leader-wait", "1s")...)
	s := c.replicas[0]
	s.drain("before")
	k.Kill(1)
	eventually(t, "there is no leader", func() bool {
		status, _, _ := s.try(http.MethodPost, "/v1/heartbeats", object{"instance_id": "during"})
		return status == http.StatusServiceUnavailable
	})
	k.Start(1)
	c.leader()
	c.assertEachEventOnce(1)
}

func TestOnKubernetesStoreCopyMovesInAndOut(t *testing.T) {
	k := engine.SharedKubernetes(t)
	_, inCluster := onKubernetes(t, k)
	inCluster = append(inCluster, "--kubernetes-url", k.URL())
	copyStore := func(from, to, dir string) {
		args := []string{"store", "copy", "--from", from, "--to", to, "--data-dir", dir}
		out, err := command(t.Context(), slices.Concat(args, inCluster)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	first, last := t.TempDir(), t.TempDir()
	s := serve(t, first, timeless...)
	token := s.token("a")
	s.terminate()

	copyStore("embedded", "kubernetes", first)
	s = serve(t, t.TempDir(), slices.Concat(inCluster, timeless)...)
	assert.Greater(t, s.token("b"), token)
	s.kill() // the copy waits for its lease

	copyStore("kubernetes", "embedded", last)
	assert.Len(t, items(t, serve(t, last, timeless...).get("/v1/claims")), 2)
}

func TestOnKubernetesKeysRotateWhileReplicasServe(t *testing.T) {
	k := engine.SharedKubernetes(t)
	namespace, args := onKubernetes(t, k)
	newCluster(t, k.URL(), args...).rotateKeys(func() string {
		var stored strings.Builder
		secrets := k.Call(t, http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets", nil)
		for _, secret := range secrets["items"].([]any) {
			for key, value := range secret.(object)["data"].(object) {
				text := decodeValues(value.(string))
				if key == "tail" {
					text = currentValues([]byte(text))
				}
				stored.WriteString(text)
			}
		}
		return stored.String()
	})
}

// currentValues returns the newest value of each key in the store's log. The log keeps older values until a compaction.
func currentValues(log []byte) string {
	field := func() string {
		length, n := encoding.Uvarint(log) // the length plus one, or 0 for a deletion
		end := n + max(int(length)-1, 0)
		text := string(log[n:end])
		log = log[end:]
		return text
	}
	values := map[string]string{}
	for len(log) > 0 {
		key := field()
		values[key] = field()
	}
	return fmt.Sprint(values)
}

func TestOnKubernetesACheckpointOutlastsItsOwnerAndTheLeader(t *testing.T) {
	k := engine.SharedKubernetes(t)
	_, args := onKubernetes(t, k)
	startCluster(t, k.URL(), 2, args...).passCheckpoints()
}
