//go:build e2e && linux

package e2e

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// crowded returns a service that may open 128 files, and whose client connects anew for each request.
func crowded(t *testing.T) *service {
	t.Helper()
	s := serve(t, t.TempDir(), "--heartbeat-timeout", "4s")
	require.NoError(t, unix.Prlimit(s.cmd.Process.Pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 128, Max: 128}, nil))
	s.client = &http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	return s
}

// occupy opens connections, and sends a text on each.
func occupy(t *testing.T, s *service, n int, text string) (release func()) {
	t.Helper()
	var all []net.Conn
	for range n {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", strings.TrimPrefix(s.url, "http://"))
		require.NoError(t, err)
		_, _ = io.WriteString(c, text) // the service may have closed it
		all = append(all, c)
	}
	release = func() {
		for _, c := range all {
			_ = c.Close()
		}
	}
	t.Cleanup(release)
	return release
}

func heartbeatStatus(s *service) int {
	status, _, _ := s.try(http.MethodPost, "/v1/heartbeats", object{"instance_id": "a", "subscriptions": []string{"s"}})
	return status
}

func TestIdleConnectionsKeepNoWorkerOut(t *testing.T) {
	t.Parallel()
	s := crowded(t)
	occupy(t, s, 200, "")
	began := time.Now()
	eventually(t, "a heartbeat is answered", func() bool { return heartbeatStatus(s) == http.StatusOK })
	promptly(t, "until a worker gets in", time.Since(began), 2*time.Second)
}

func TestAWorkerThatCannotGetInDoesNotTurnStale(t *testing.T) {
	t.Parallel()
	s := crowded(t)
	require.Equal(t, http.StatusOK, heartbeatStatus(s))
	stream := "GET /v1/events HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n"
	var releases []func()
	refusedSince := time.Now()
	eventually(t, "streams keep the worker out for longer than its timeout", func() bool {
		if heartbeatStatus(s) == http.StatusOK {
			releases = append(releases, occupy(t, s, 20, stream))
			refusedSince = time.Now()
		}
		return time.Since(refusedSince) > 6*time.Second
	})
	assert.Equal(t, http.StatusServiceUnavailable, heartbeatStatus(s))
	assert.Contains(t, curl(t, s.url+"/readyz"), "ready")
	assert.Regexp(t, `coordsvc_dropped_total\{reason="connection_limit"\} [1-9]`, curl(t, s.url+"/metrics"))
	assert.Contains(t, s.logged(), "limit of open files reached")

	for _, release := range releases {
		release()
	}
	eventually(t, "it gets in again", func() bool { return heartbeatStatus(s) == http.StatusOK })
	assert.Empty(t, s.events("peer.stale"))
	eventually(t, "a crash is noticed again", func() bool { return s.status("a") == "stale" })
}
