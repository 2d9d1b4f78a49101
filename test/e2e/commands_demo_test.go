//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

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
			seen = strings.Contains(line, "order-events rolls out 2.15.0")
		case <-deadline:
			require.Fail(t, "nobody is rolled")
		}
	}
	require.GreaterOrEqual(t, len(items(t, s.get("/v1/peers"))), 13)
	require.Len(t, items(t, s.get("/v1/webhooks")), 1)
	began := time.Now()
	require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
	for range printed { // until the output ends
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
