package standby

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// server is a replica at an address, "" for any, and how many connections were made to it.
func server(t *testing.T, address string, handler http.HandlerFunc) (s *httptest.Server, connections *atomic.Int64) {
	t.Helper()
	s, connections = httptest.NewUnstartedServer(handler), new(atomic.Int64)
	if address != "" {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
		require.NoError(t, err)
		_ = s.Listener.Close()
		s.Listener = listener
	}
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	s.Start()
	t.Cleanup(s.Close)
	return s, connections
}

// over makes a request over connections of its own.
func over(t *testing.T, cs *connections, method, url, body string) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	resp, err := cs.RoundTrip(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(text)
}

func TestAConnectionServesOneRequestAfterAnother(t *testing.T) {
	t.Parallel()
	s, made := server(t, "", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusEarlyHints)
		_, _ = io.Copy(w, r.Body)
	})
	cs := newConnections(nil, repeatable)
	defer cs.CloseIdleConnections()
	for _, method := range []string{http.MethodPost, http.MethodGet, http.MethodHead, http.MethodPost} {
		status, answer := over(t, cs, method, s.URL+"/v1/heartbeats", "body")
		assert.Equal(t, http.StatusOK, status)
		if method != http.MethodHead {
			assert.Equal(t, "body", answer, method)
		}
	}
	assert.EqualValues(t, 1, made.Load())
	over(t, cs, http.MethodPost, s.URL+"/v1/plans", "body")
	assert.EqualValues(t, 2, made.Load(), "what must not be done twice has one of its own")
}

func TestWhoRefusesABodyIsHeardThoughItIsNotWritten(t *testing.T) {
	t.Parallel()
	s, _ := server(t, "", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
	})
	cs := newConnections(nil, repeatable)
	defer cs.CloseIdleConnections()
	status, _ := over(t, cs, http.MethodPost, s.URL+"/v1/heartbeats/batch", strings.Repeat("x", 64<<20))
	assert.Equal(t, http.StatusRequestEntityTooLarge, status)
}

func TestARequestEndsWithItsCaller(t *testing.T) {
	t.Parallel()
	asked := make(chan bool, 1)
	s, _ := server(t, "", func(_ http.ResponseWriter, r *http.Request) { asked <- true; <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL, http.NoBody)
	require.NoError(t, err)
	go func() { <-asked; cancel() }()
	resp, err := newConnections(nil, repeatable).RoundTrip(r) //nolint:bodyclose // there is none
	require.Error(t, err)
	assert.Nil(t, resp)
}

// All connections to a leader that was started anew have ended. Trying one after the other would take two seconds.
func TestALeaderThatIsStartedAnewAnswersAtOnce(t *testing.T) {
	t.Parallel()
	var asking sync.WaitGroup
	const callers = 100
	asking.Add(callers)
	old, _ := server(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != WordPath {
			asking.Done()
			asking.Wait()
		}
		answers("old")(w, r)
	})
	s := New(Options{
		Repeatable: repeatable,
		Leader:     func() Leader { return Leader{URL: old.URL, Secret: secret} }, Wait: time.Second,
		Logger: slog.New(slog.DiscardHandler),
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	ask := func(method, path string) string {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody))
		return w.Body.String()
	}
	var answered sync.WaitGroup
	for range callers {
		answered.Go(func() { assert.Equal(t, "old", ask(http.MethodGet, "/v1/peers")) })
	}
	answered.Wait()
	old.Close()
	server(t, old.Listener.Addr().String(), answers("new"))
	assert.Equal(t, "new", ask(http.MethodGet, "/v1/peers"))
	cancel()
	require.ErrorIs(t, <-ended, context.Canceled)
}
