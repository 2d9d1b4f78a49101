//go:build e2e

package e2e

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/program"
)

// restorable is a service with a way to back its store up, as the manual has it. backUp returns the restore.
type restorable struct {
	*service
	backUp func() (restore func())
}

func onEmbedded(t *testing.T, args ...string) *restorable {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	r := &restorable{service: serve(t, dir, args...)}
	copyWhileStopped := func(from, to string) {
		r.terminate()
		require.NoError(t, os.RemoveAll(to))
		require.NoError(t, os.CopyFS(to, os.DirFS(from)))
		r.service = serve(t, dir, append(args, "--listen", strings.TrimPrefix(r.url, "http://"))...)
	}
	r.backUp = func() func() {
		copyWhileStopped(dir, dir+".backup")
		return func() { copyWhileStopped(dir+".backup", dir) }
	}
	return r
}

// nextToken waits for an agent's program to start, and returns the token that it prints.
func (w *wrapped) nextToken() int64 {
	w.t.Helper()
	select {
	case line := <-w.lines:
		token, err := strconv.ParseInt(line, 10, 64)
		require.NoError(w.t, err)
		return token
	case <-time.After(patience):
		require.Fail(w.t, "its program did not start")
		return 0
	}
}

func TestAfterARestoreFormerOwnersAndLeadersStartWithHigherTokens(t *testing.T) {
	t.Parallel()
	checkTokensAfterARestore(t, onEmbedded)
}

func checkTokensAfterARestore(t *testing.T, start func(*testing.T, ...string) *restorable) {
	t.Helper()
	const job = `echo $COORDSVC_FENCING_TOKEN; exec sleep 600`
	s := start(t, "--heartbeat-timeout", "6s")
	agents := func(id string) []*wrapped {
		return []*wrapped{
			wrap(t, s.url, id, job, "--each", "stock"),
			wrap(t, s.url, id+"-candidate", job, "--elect", "chief", "--lease", "6s"),
		}
	}
	former := agents("a")
	for _, w := range former {
		w.nextToken()
	}
	restore := s.backUp()
	latter := agents("b")
	for _, w := range former {
		w.signal(syscall.SIGSTOP)
	}
	highest := []int64{latter[0].nextToken(), latter[1].nextToken()}
	for _, w := range former {
		w.signal(syscall.SIGCONT)
	}
	eventually(t, "a has stopped its work", func() bool {
		peer := s.get("/v1/peers/a")
		return peer["status"] == "healthy" && len(asList(peer["subscriptions"])) == 0
	})
	for _, w := range latter { // else either may get the work
		w.signal(syscall.SIGKILL)
	}
	const pause = "/v1/workloads/default/subscriptions/stock/pause" // a must not get it back before the restore
	s.post(http.StatusOK, pause, object{"reason": "r"})

	restore()
	for i, w := range former {
		assert.Greater(t, w.nextToken(), highest[i])
	}
}

func TestAClaimFromBeforeARestoreGetsANewTokenForItsStart(t *testing.T) {
	t.Parallel()
	s := onEmbedded(t)
	claim := object{"instance_id": "a", "subscription": "stock"}
	s.beat("a", nil)
	first := s.post(http.StatusCreated, "/v1/claims", claim)
	assert.NotContains(t, first, "inherited")
	restore := s.backUp()
	s.call(http.StatusOK, http.MethodDelete, "/v1/claims/"+first["id"].(string), nil)
	second := s.post(http.StatusCreated, "/v1/claims", object{"instance_id": "b", "subscription": "stock"})
	restore()
	assert.Equal(t, true, s.post(http.StatusOK, "/v1/claims", claim)["inherited"])

	tokens := make(chan int64, 1)
	goWorker(t, "a", client.Options{OnClaim: func(_ context.Context, c client.Claim) error {
		tokens <- c.FencingToken
		return nil
	}}, s.service)
	eventually(t, "it starts", func() bool { return len(tokens) > 0 })
	assert.Greater(t, float64(<-tokens), second["fencing_token"])
}

func TestAStallOutlastsARestoreUntilTheNewRunReports(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "6s")
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default",
		object{"subscriptions": []string{"stock"}, "report_within_seconds": 2})
	mended := filepath.Join(t.TempDir(), "mended")
	w := wrap(t, s.url, "a", `echo $COORDSVC_FENCING_TOKEN; while sleep 0.1; do [ ! -e `+mended+` ] || `+
		`curl -sS "$COORDSVC_AGENT/progress" -d '{"position": 7}'; done`, "--each", "stock")
	w.nextToken()
	events := func(kind string) int { return len(asList(s.get("/v1/events?type=subscription." + kind)["items"])) }
	eventually(t, "it stalls", func() bool { return events("stalled") > 0 })
	backup, dir := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	s.prints("store", "backup", backup)
	s.terminate()
	s.prints("store", "restore", backup, "--data-dir", dir)
	s = serve(t, dir, "--heartbeat-timeout", "6s", "--listen", strings.TrimPrefix(s.url, "http://"))
	w.nextToken()
	eventually(t, "the new run is stalled", func() bool {
		return strings.Contains(s.prints("workload", "show", "default"), " stock stalled")
	})
	assert.Zero(t, events("stall_ended"))
	require.NoError(t, os.WriteFile(mended, nil, 0o600))
	eventually(t, "the stall ends", func() bool { return events("stall_ended") == 1 })
}
