package cluster

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
)

const keepAliveLine = headerKeepAlive + ": true\r\n"

func watchingServer(t *testing.T, handler http.Handler) *httptest.Server {
	t.Helper()
	var callers Inbounds
	s := httptest.NewUnstartedServer(handler)
	s.Config.ConnContext = callers.ConnContext
	s.Config.ConnState = callers.ConnState
	s.Start()
	t.Cleanup(s.Close)
	return s
}

func dial(t *testing.T, s *httptest.Server) net.Conn {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", s.Listener.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// beatOn sends a held heartbeat with further header lines, and returns the answer's body.
func beatOn(t *testing.T, conn net.Conn, headers string) string {
	t.Helper()
	_, err := fmt.Fprintf(conn, "POST /v1/heartbeats/held HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n%s\r\n", headers)
	require.NoError(t, err)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return string(body)
}

func TestOnCallerClose_WatchesOnlyAWorkersOwnConnection(t *testing.T) {
	t.Parallel()
	leader := watchingServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		in := inboundOf(r)
		in.onClose = nil // a standby reuses its connections
		OnCallerClose(r, func() {})
		_, _ = fmt.Fprint(w, in.onClose != nil)
	}))
	forwarding := standbyOf(t, leader)
	standby := watchingServer(t, forwarding)
	for headers, want := range map[string]string{
		keepAliveLine:                           "true",
		"coordsvc-keep-alive: True\r\n":         "true",
		"":                                      "false",
		"Connection: keep-alive\r\n":            "false",
		headerKeepAlive + ": false\r\n":         "false",
		keepAliveLine + "Connection: close\r\n": "false",
		keepAliveLine + "X-Forwarded-For: 192.0.2.1\r\n": "false",
		keepAliveLine + "X-Real-IP: 192.0.2.1\r\n":       "false",
		keepAliveLine + "Forwarded: for=192.0.2.1\r\n":   "false",
		keepAliveLine + "X-Forwarded-Proto: https\r\n":   "false",
		keepAliveLine + "Via: 1.1 proxy\r\n":             "false",
	} {
		assert.Equal(t, want, beatOn(t, dial(t, leader), headers), "at the leader: %q", headers)
		assert.Equal(t, want, beatOn(t, dial(t, standby), headers), "at a standby: %q", headers)
	}
	forwarding.Stop()
	assert.Equal(t, "false", beatOn(t, dial(t, standby), keepAliveLine), "the standby's exit is no worker's crash")
}

func TestOnCallerClose_AStandbyForwardsTheCloseOfThatCallerAlone(t *testing.T) {
	t.Parallel()
	var closed atomic.Value
	leader := watchingServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := r.Header.Get("Name")
		OnCallerClose(r, func() { closed.Store(name) })
		_, _ = io.WriteString(w, r.RemoteAddr)
	}))
	standby := watchingServer(t, standbyOf(t, leader))
	a := dial(t, standby)
	b := dial(t, standby)
	upstreamOfA := beatOn(t, a, keepAliveLine+"Name: a, earlier\r\n")
	upstreamOfB := beatOn(t, b, keepAliveLine+"Name: b\r\n")
	assert.NotEqual(t, upstreamOfA, upstreamOfB)
	assert.Equal(t, upstreamOfA, beatOn(t, a, keepAliveLine+"Name: a\r\n"))
	assert.Nil(t, closed.Load())

	require.NoError(t, a.Close())
	require.Eventually(t, func() bool { return closed.Load() != nil }, time.Minute, time.Millisecond)
	assert.Equal(t, "a", closed.Load())
	assert.Equal(t, upstreamOfB, beatOn(t, b, ""), "a caller occupies one connection, also without the header")
}

func TestOnCallerClose_AStoppingStandbyClosesTooLateToLookLikeACrash(t *testing.T) {
	t.Parallel()
	closedAfter := make(chan time.Duration, 1)
	leader := watchingServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		answered := time.Now()
		OnCallerClose(r, func() { closedAfter <- time.Since(answered) })
	}))
	forwarding := standbyOf(t, leader)
	standby := watchingServer(t, forwarding)
	asked := time.Now()
	beatOn(t, dial(t, standby), keepAliveLine)
	forwarding.Stop()
	standby.Close()
	forwarding.close()
	assert.Greater(t, time.Since(asked), coordinator.CloseWindow, "the process may exit")
	assert.Greater(t, <-closedAfter, coordinator.CloseWindow)
}

// After one connection has failed, the others may be silent.
func TestCloseIdle_AlsoGivesUpTheConnectionsOfCallers(t *testing.T) {
	t.Parallel()
	leader := server(t, "", func(w http.ResponseWriter, r *http.Request) { answers(r.RemoteAddr)(w, r) })
	forwarding := standbyOf(t, leader)
	caller := dial(t, watchingServer(t, forwarding))
	suspect := beatOn(t, caller, keepAliveLine)
	require.Equal(t, suspect, beatOn(t, caller, keepAliveLine))
	pool, _ := forwarding.transport.(*connPool)
	pool.closeIdle()
	fresh := beatOn(t, caller, keepAliveLine)
	assert.NotEqual(t, suspect, fresh)
	assert.Equal(t, fresh, beatOn(t, caller, keepAliveLine))
}
