package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// network is the way to the replicas, by host. One without a handler is away.
type network struct {
	mu       sync.Mutex
	replicas map[string]http.HandlerFunc
	deposed  string
}

// depose has a replica refuse the status of others.
func (n *network) depose(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deposed = host
}

func (n *network) set(host string, replica http.HandlerFunc) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.replicas[host] = replica
}

// RoundTrip implements http.RoundTripper. A handler that panics breaks the connection.
func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	n.mu.Lock()
	replica, deposed := n.replicas[r.URL.Host], n.deposed == r.URL.Host
	n.mu.Unlock()
	if replica == nil {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	if r.URL.Path == statusPath { // what replicas tell one another is no request of a caller
		replica = answers(`{"replicas":7,"urls":["http://c"]}`)
		if deposed {
			replica = func(w http.ResponseWriter, _ *http.Request) { refuseNotExecuted(w) }
		}
	}
	in := r.Clone(r.Context())
	in.RequestURI = r.URL.RequestURI()
	response := make(chan *http.Response, 1)
	go func() {
		defer close(response)
		defer func() { _ = recover() }()
		w := httptest.NewRecorder()
		replica(w, in)
		response <- w.Result()
	}()
	select {
	case resp, whole := <-response:
		if !whole {
			return nil, io.ErrUnexpectedEOF
		}
		return resp, nil
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}
}

// rig is a standby on a network, in a bubble, with whoever leads.
type rig struct {
	*network

	*Replica

	t       *testing.T
	elector *follower
}

// follower is the elector of a replica that never leads.
type follower struct {
	*Standalone

	leader atomic.Pointer[ports.Address]
	renews atomic.Bool
}

func (f *follower) LeaderRenewedAt() (at time.Time) {
	if f.renews.Load() {
		at = time.Now()
	}
	return at
}

func (f *follower) Address() ports.Address { return *f.leader.Load() }

const secret = "known to replicas"

// newRig returns a standby on real connections. It knows no leader before run.
func newRig(t *testing.T) *rig {
	t.Helper()
	calls, err := readContract()
	require.NoError(t, err)
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	r := &rig{t: t, elector: &follower{Standalone: NewStandalone("b", "", nil, log)}}
	r.leads("")
	r.Replica = New(Options{
		Elector: r.elector, Coordinator: coordinator.New(coordinator.Options{Elector: r.elector}), Contract: calls,
		ReadOnly: true, Wait: 5 * time.Second, Logger: log, OnForwarded: func(bool) {}, OnRejected: func() {},
	})
	return r
}

func (r *rig) run() {
	ended := make(chan error, 1)
	go func() { ended <- r.Run(r.t.Context(), nil) }()
	r.t.Cleanup(func() { require.ErrorIs(r.t, <-ended, context.Canceled) })
}

// bubble runs a test in virtual time.
func bubble(t *testing.T, test func(t *testing.T, r *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.network = &network{replicas: map[string]http.HandlerFunc{}}
		r.transport, r.probes, r.maxWaiting = r.network, r.network, 3
		r.run()
		test(t, r)
	})
}

// leads makes a host the leader; "" for none.
func (r *rig) leads(host string) {
	var address ports.Address
	if host != "" {
		address = ports.Address{URL: "http://" + host, Secret: secret}
	}
	r.elector.leader.Store(&address)
	r.elector.Notify()
}

// pass lets time go by.
func (r *rig) pass(d time.Duration) {
	r.t.Helper()
	time.Sleep(d)
	synctest.Wait()
}

func answers(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }
}

func hangs(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func breaks(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

// ask makes a request and answers what came when.
func (r *rig) ask(method, path, body string) (status int, response string, took time.Duration) {
	r.t.Helper()
	began := time.Now()
	w := httptest.NewRecorder()
	r.ServeHTTP(w, httptest.NewRequestWithContext(r.t.Context(), method, path, strings.NewReader(body)))
	if w.Code == http.StatusServiceUnavailable {
		assert.Equal(r.t, "1", w.Header().Get("Retry-After"))
	}
	return w.Code, w.Body.String(), time.Since(began)
}

var readContract = sync.OnceValues(func() (*contract.Contract, error) { return contract.Read(coordsvc.OpenAPI) })
