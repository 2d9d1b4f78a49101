//go:build e2e

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

func TestTheDemonstrationShowsEverything(t *testing.T) {
	t.Parallel()
	// With a shorter timeout, living workers turn stale on a busy machine, and scenes get lost.
	cmd := command(t.Context(), "demo", "--join", "--listen", "127.0.0.1:0", "--heartbeat-timeout", "4s", "--rounds",
		"1")
	cmd.Env = append(cmd.Env, "TMPDIR="+t.TempDir())
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	require.NoError(t, cmd.Run(), "%s%s", out.String(), errOut.String())
	for _, want := range []string{
		"dashboard  http://127.0.0.1:", "billing-3 crashes", "is rolled", "is back as a new incarnation",
		"claims payments.card", "waits until its old owner is done", "takes over payments.card (fencing token ",
		"peer.stale · billing-3", "orphan.detected · billing-3 · cause stale", "orphan.escalated",
		"ended as taken_over", "ended as recovered", "subscription.conflict · group search",
		"subscription.conflict_resolved", "group.mass_staleness · group billing",
	} {
		assert.Contains(t, out.String(), want)
	}
	rollout := regexp.MustCompile(`as v2: 12 moves for 12 subscriptions, the longest stood still for (\S+)`).
		FindStringSubmatch(out.String())
	require.NotNil(t, rollout, out.String())
	gap, err := time.ParseDuration(rollout[1])
	require.NoError(t, err)
	timed.Within(t, "the longest gap of a rollout", gap, time.Second)
	assert.NotContains(t, out.String(), "signature is wrong")
	assert.NotContains(t, out.String(), "does not answer")
	assert.NotContains(t, out.String(), "the service failed")
	assert.NotContains(t, errOut.String(), "level=ERROR")
}

func TestTheDemonstrationJoinsAServiceAndLeavesItClean(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	cmd := command(context.WithoutCancel(t.Context()), "demo", "--server", s.url, "--heartbeat-timeout", "2s")
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	printed := make(chan string, 1000)
	go func() {
		defer close(printed)
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			printed <- lines.Text()
		}
	}()
	deadline := time.After(patience)
	for seen := false; !seen; {
		select {
		case line, open := <-printed:
			require.True(t, open, "the demonstration ended")
			seen = strings.Contains(line, "is rolled")
		case <-deadline:
			require.Fail(t, "nobody is rolled")
		}
	}
	require.GreaterOrEqual(t, len(items(t, s.get("/v1/peers"))), 13)
	require.Len(t, items(t, s.get("/v1/webhooks")), 1)
	began := time.Now()
	require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
	for range printed { //nolint:revive // until the output ends
	}
	require.NoError(t, cmd.Wait(), "Ctrl-C is a clean end")
	timed.Within(t, "from Ctrl-C to the end", time.Since(began), 5*time.Second)
	assert.Empty(t, items(t, s.get("/v1/webhooks")), "its webhook is taken back")
}

func TestTheDemonstrationLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cmd := command(context.WithoutCancel(t.Context()), "demo", "--listen", "127.0.0.1:0")
	cmd.Env = append(cmd.Env, "TMPDIR="+dir)
	require.NoError(t, cmd.Start())
	eventually(t, "it has begun", func() bool {
		made, err := filepath.Glob(filepath.Join(dir, "coordsvc-demo-*", "*"))
		return err == nil && len(made) > 0
	})
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait())
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	assert.Empty(t, left)
}

func TestDemoJoinsOnlyACoordsvcAndOnlyIfAsked(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer other.Close()
	for server, join := range map[string]string{s.url: "--join=false", other.URL: "--join"} {
		out, err := command(t.Context(), "demo", join, "--listen", server[len("http://"):]).CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(out), "address already in use")
		assert.Contains(t, string(out), "choose another --listen")
	}
	assert.Empty(t, items(t, s.get("/v1/peers")))
}
