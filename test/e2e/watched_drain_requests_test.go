//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The demonstration's workers follow directives, as real ones should.
func TestAWorkerThatIsAskedToDrainLeaves(t *testing.T) {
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
	// search-3 has no part in the script.
	const path = "/v1/peers/search-3/directives?group=search"
	eventually(t, "search-3 can be asked", func() bool {
		status, _, err := s.try(http.MethodPost, path, object{"type": "drain", "reason": "test"})
		return err == nil && status == http.StatusCreated
	})
	deadline := time.After(patience)
	for heard := false; !heard; {
		select {
		case line, open := <-printed:
			require.True(t, open, "the demonstration ended")
			heard = strings.Contains(line, "search-3 is asked by an operator to drain, and does")
		case <-deadline:
			require.Fail(t, "search-3 did not hear of it")
		}
	}
	eventually(t, "it leaves", func() bool { return len(about(s.events("peer.draining"), "search-3")) == 1 })
	status, refused, err := s.try(http.MethodPost, path, object{"type": "drain"})
	require.NoError(t, err)
	assert.Equal(t, http.StatusConflict, status, "%v", refused)
	require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
	for range printed { // until the output ends
	}
	require.NoError(t, cmd.Wait())
}

func TestARequestToDrainOutlivesAKill(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	s.beat("worker-1", object{"subscriptions": []string{"orders"}})
	s.call(http.StatusCreated, http.MethodPost, "/v1/peers/worker-1/directives", object{
		"type": "drain", "reason": "maintenance",
	})
	s.kill()
	s = serve(t, dir)
	asked, ok := s.beat("worker-1", object{"subscriptions": []string{"orders"}})["directives"].([]any)
	require.True(t, ok)
	assert.Len(t, asked, 1)
	eventually(t, "it is told", func() bool { return len(about(s.events("peer.drain_requested"), "worker-1")) == 1 })
}
