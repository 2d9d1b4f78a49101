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

	"github.com/coordsvc/coordsvc/test/timed"
)

// crowd lets a replica open only 128 files, and makes its client connect anew for each request.
func (s *service) crowd() *service {
	s.t.Helper()
	require.NoError(s.t, unix.Prlimit(s.cmd.Process.Pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 128, Max: 128}, nil))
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
	s := serve(t, t.TempDir()).crowd()
	occupy(t, s, 200, "")
	began := time.Now()
	eventually(t, "a heartbeat is answered", func() bool { return heartbeatStatus(s) == http.StatusOK })
	timed.Within(t, "until a worker gets in", time.Since(began), 2*time.Second)
}

func TestAWorkerThatCannotGetInDoesNotTurnStale(t *testing.T) {
	t.Parallel()
	keepOut(t, serve(t, t.TempDir(), "--heartbeat-timeout", "4s").crowd())
}

// keepOut fills a replica with streams for longer than the heartbeat timeout.
func keepOut(t *testing.T, s *service) {
	t.Helper()
	require.Equal(t, http.StatusOK, heartbeatStatus(s))
	stream := "GET /v1/events HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n"
	var releases []func()
	refusedSince := time.Now()
	asked := refusedSince
	eventually(t, "streams keep the worker out for longer than its timeout", func() bool {
		previous := asked
		asked = time.Now()
		admitted := heartbeatStatus(s) == http.StatusOK
		if admitted {
			releases = append(releases, occupy(t, s, 20, stream))
		}
		if admitted || time.Since(previous) > 2*time.Second { // after a stall, the worker may rightly be stale
			refusedSince = time.Now()
		}
		return time.Since(refusedSince) > 6*time.Second
	})
	refusedUntil := time.Now()
	assert.Equal(t, http.StatusServiceUnavailable, heartbeatStatus(s))
	assert.Contains(t, s.text("/readyz"), "ready")
	assert.Regexp(t, `coordsvc_dropped_total\{reason="connection_limit"\} [1-9]`, s.text("/metrics"))
	assert.Contains(t, s.logged(), "limit reached; refusing callers")

	for _, release := range releases {
		release()
	}
	eventually(t, "it gets in again", func() bool { return heartbeatStatus(s) == http.StatusOK })
	for _, e := range s.events("peer.stale") { // before and after the refusals, only the test can have been late
		at := moment(t, e["timestamp"])
		assert.False(t, at.After(refusedSince.Add(2*time.Second)) && at.Before(refusedUntil),
			"it turned stale while it was refused")
	}
	eventually(t, "a crash is noticed again", func() bool { return s.status("a") == "stale" })
}

func TestProbesAnswerAfterTheLimitWasLoweredBelowTheOpenConnections(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	occupy(t, s, 200, "GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
	s.get("/v1/peers")      // the service has accepted them all
	s.crowd().get("/livez") // idle connections end by themselves only after two minutes
}

func TestProbesAnswerWhileBodiesStall(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir()).crowd()
	const stalled = "POST /v1/heartbeats HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n" +
		"Content-Length: 100\r\n\r\n{"
	eventually(t, "they fill the service", func() bool {
		occupy(t, s, 20, stalled)
		return heartbeatStatus(s) != http.StatusOK
	})
	occupy(t, s, 40, stalled)
	answers := func() bool {
		status, _, _ := s.try(http.MethodGet, "/livez", nil)
		return status == http.StatusOK
	}
	began := time.Now()
	eventually(t, "the probe answers", answers)
	timed.Within(t, "until the probe answers; the bodies time out after 30 s", time.Since(began), 20*time.Second)
}
