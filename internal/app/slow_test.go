package app

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// pipes is a listener whose connections live in memory, so that their deadlines follow a bubble's clock.
type pipes struct {
	connections chan net.Conn
	closed      chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.connections:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	close(p.closed)
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.UnixAddr{Name: "memory", Net: "unix"} }

func TestNewServer_SlowClientsAreCutAtTheLimit(t *testing.T) {
	t.Parallel()
	const head = "POST / HTTP/1.1\r\nHost: service\r\nContent-Length: 10\r\n"
	for name, c := range map[string]struct {
		sent  string
		limit time.Duration
	}{
		"says nothing":          {"", readHeaderTimeout},
		"never ends its header": {head, readHeaderTimeout},
		"never ends its body":   {head + "\r\nhalf", readTimeout},
		"asks nothing more":     {"GET / HTTP/1.1\r\nHost: service\r\n\r\n", idleTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { assert.Equal(t, c.limit, untilCut(t, c.sent)) })
		})
	}
}

// untilCut sends the beginning of a request and measures how long the server keeps the connection.
func untilCut(t *testing.T, sent string) time.Duration {
	t.Helper()
	server := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusRequestTimeout)
		}
	}), slog.New(slog.DiscardHandler))
	listener := &pipes{make(chan net.Conn), make(chan struct{})}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()

	ours, theirs := net.Pipe()
	listener.connections <- theirs
	began := time.Now()
	written := make(chan error, 1)
	go func() {
		_, err := io.WriteString(ours, sent)
		written <- err
	}()
	_, err := io.Copy(io.Discard, ours)
	took := time.Since(began)
	require.NoError(t, err)
	require.NoError(t, <-written)
	require.NoError(t, ours.Close())
	require.NoError(t, server.Close())
	require.ErrorIs(t, <-served, http.ErrServerClosed)
	return took
}
