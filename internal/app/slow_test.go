package app

import (
	"bufio"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/pipes"
)

func TestNewServer_SlowClientsAreCutAtTheLimit(t *testing.T) {
	t.Parallel()
	const head = "POST / HTTP/1.1\r\nHost: service\r\nContent-Length: 10\r\n"
	const linger = 500 * time.Millisecond // net/http waits so long after a response to a request that it has not read
	for name, c := range map[string]struct {
		sent  string
		limit time.Duration
	}{
		"says nothing":          {"", readHeaderTimeout},
		"never ends its header": {head, readHeaderTimeout},
		"never ends its body":   {head + "\r\nhalf", readTimeout + linger},
		"asks nothing more":     {"GET / HTTP/1.1\r\nHost: service\r\n\r\n", idleTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { assert.Equal(t, c.limit, untilCut(t, c.sent)) })
		})
	}
}

func TestNewServer_SlowReadersAreCutAtTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cut := make(chan time.Time, 1)
		conn := connect(t, "GET / HTTP/1.1\r\nHost: service\r\n\r\n", func(w http.ResponseWriter, _ *http.Request) {
			_, err := w.Write(make([]byte, 1<<20))
			assert.Error(t, err)
			cut <- time.Now()
		})
		began := time.Now()
		for err := error(nil); err == nil; time.Sleep(time.Second) {
			_, err = conn.Read(make([]byte, 100))
		}
		assert.Equal(t, writeTimeout, (<-cut).Sub(began))
	})
}

func TestNewServer_LargeHeadersAreRefused(t *testing.T) {
	t.Parallel()
	const slack = 4 << 10 // net/http reads one buffer more than its limit
	for size, want := range map[int]int{
		maxHeaderBytes - 100: http.StatusOK, maxHeaderBytes + slack: http.StatusRequestHeaderFieldsTooLarge,
	} {
		synctest.Test(t, func(t *testing.T) {
			sent := "GET / HTTP/1.1\r\nHost: service\r\nX-Large: " + strings.Repeat("x", size) + "\r\n\r\n"
			conn := connect(t, sent, func(http.ResponseWriter, *http.Request) {})
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			assert.Equal(t, want, response.StatusCode)
			time.Sleep(time.Second) // net/http lingers after a refusal
		})
	}
}

// untilCut sends the beginning of a request and measures how long the server keeps the connection.
func untilCut(t *testing.T, sent string) time.Duration {
	t.Helper()
	conn := connect(t, sent, func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusRequestTimeout)
		}
	})
	began := time.Now()
	_, err := io.Copy(io.Discard, conn)
	require.NoError(t, err)
	return time.Since(began)
}

// connect sends text to a new server, and returns the client's end of the connection.
func connect(t *testing.T, sent string, handler http.HandlerFunc) net.Conn {
	t.Helper()
	server := NewServer(handler, slog.New(slog.DiscardHandler))
	listener := pipes.Listen()
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()

	ours, err := listener.Dial(t.Context(), "", "")
	require.NoError(t, err)
	go func() { _, _ = io.WriteString(ours, sent) }() // the server may hang up before the end
	t.Cleanup(func() {
		require.NoError(t, ours.Close())
		require.NoError(t, server.Close())
		require.ErrorIs(t, <-served, http.ErrServerClosed)
	})
	return ours
}
