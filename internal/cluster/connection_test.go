package cluster

import (
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// server is a replica at an address, "" for any.
func server(t *testing.T, address string, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	s := httptest.NewUnstartedServer(handler)
	if address != "" {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
		require.NoError(t, err)
		_ = s.Listener.Close()
		s.Listener = listener
	}
	s.Start()
	t.Cleanup(s.Close)
	return s
}

func standbyOf(t *testing.T, leader *httptest.Server) *rig {
	t.Helper()
	r := newRig(t)
	r.leads(leader.Listener.Addr().String())
	r.run()
	return r
}

func TestForwardReusesConnectionsOnlyForRepeatableCalls(t *testing.T) {
	t.Parallel()
	r := standbyOf(t, server(t, "", func(w http.ResponseWriter, in *http.Request) { answers(in.RemoteAddr)(w, in) }))
	connection := func(path string) string { _, from, _ := r.ask(http.MethodPost, path, "body"); return from }
	used := map[string]bool{}
	for range 10 {
		used[connection("/v1/heartbeats")] = true
	}
	assert.LessOrEqual(t, len(used), 3, "status reports add theirs to the pool")
	assert.NotContains(t, used, connection("/v1/plans"))
}

func TestForwardKeepsAMalformedQuery(t *testing.T) {
	t.Parallel()
	r := standbyOf(t, server(t, "", func(w http.ResponseWriter, in *http.Request) { answers(in.RequestURI)(w, in) }))
	_, got, _ := r.ask(http.MethodGet, "/v1/peers/a%2Fb?group=%zz;x", "")
	assert.Equal(t, "/v1/peers/a%2Fb?group=%zz;x", got)
}

func TestForwardReturnsTheRefusalOfAnUnreadBody(t *testing.T) {
	t.Parallel()
	r := standbyOf(t, server(t, "", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
	}))
	for _, path := range []string{"/v1/heartbeats/batch", "/v1/plans"} {
		status, _, _ := r.ask(http.MethodPost, path, strings.Repeat("x", 64<<20))
		assert.Equal(t, http.StatusRequestEntityTooLarge, status, path)
	}
}

// All connections to a restarted leader have ended. Trying one after the other would take two seconds.
func TestForwardReachesARestartedLeaderAtOnce(t *testing.T) {
	t.Parallel()
	var asking, answered sync.WaitGroup
	const callers = 100
	asking.Add(callers)
	old := server(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != statusPath {
			asking.Done()
			asking.Wait()
		}
		answers("old")(w, r)
	})
	r := standbyOf(t, old)
	ask := func() string { _, response, _ := r.ask(http.MethodPost, "/v1/heartbeats", "body"); return response }
	for range callers {
		answered.Go(func() { assert.Equal(t, "old", ask()) })
	}
	answered.Wait()
	old.Close()
	server(t, old.Listener.Addr().String(), answers("new"))
	r.opts.Wait = time.Second
	assert.Equal(t, "new", ask())
}

// With TLS, a connection for each retry would cost the struggling leader a handshake.
func TestRetry_KeepsTheConnectionAfterARefusal(t *testing.T) {
	t.Parallel()
	const refusals = 10
	from := make(chan string, refusals)
	r := standbyOf(t, server(t, "", func(w http.ResponseWriter, in *http.Request) {
		if in.URL.Path != statusPath && len(from) < refusals {
			from <- in.RemoteAddr
			refuseNotExecuted(w)
		}
		answers("text")(w, in)
	}))
	r.opts.Wait = time.Minute
	status, _, _ := r.ask(http.MethodPost, "/v1/heartbeats", "body")
	require.Equal(t, http.StatusOK, status)
	used := map[string]bool{}
	for range refusals {
		used[<-from] = true
	}
	assert.LessOrEqual(t, len(used), 3, "status reports add theirs to the pool")
}

func TestProbe_KeepsAConnectionToEachReplica(t *testing.T) {
	t.Parallel()
	from := make(chan string, 1)
	notReady := func(w http.ResponseWriter, in *http.Request) {
		from <- in.RemoteAddr
		http.Error(w, "not ready", http.StatusServiceUnavailable)
	}
	others := []*httptest.Server{server(t, "", notReady), server(t, "", notReady)}
	r := newRig(t)
	defer r.close()
	used := map[string]bool{}
	for _, other := range slices.Repeat(others, 5) {
		require.Equal(t, hasNoLeader, r.probe(t.Context(), other.URL))
		used[<-from] = true
	}
	assert.Len(t, used, len(others))
}
