package cluster

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
)

// alone runs a single replica below /base.
func alone(t *testing.T, test func(t *testing.T, r *rig, running *atomic.Int64)) {
	t.Helper()
	store, err := file.Open(t.Context(), file.Options{Dir: t.TempDir()})
	require.NoError(t, err)
	r := newRig(t)
	o := &r.opts
	o.BasePath, o.Elector = "/base", NewStandalone("a", "http://a",
		func(ctx context.Context, session string) (uint64, error) { return o.Coordinator.Begin(ctx, session) },
		o.Logger)
	o.Coordinator = coordinator.New(coordinator.Options{Store: store, Elector: o.Elector})
	r.network = &network{replicas: map[string]http.HandlerFunc{"a": r.ServeHTTP}}
	r.transport, r.probes, r.Handler = r.network, r.network, answers("here")
	hasLeader := r.LeaderChanged()
	var running atomic.Int64
	var parts sync.WaitGroup
	parts.Go(func() { _ = o.Elector.Run(t.Context()) })
	parts.Go(func() { _ = o.Coordinator.Run(t.Context()) })
	parts.Go(func() { _ = r.Run(t.Context(), func() func() { running.Add(1); return func() { running.Add(-1) } }) })
	t.Cleanup(func() { parts.Wait(); assert.NoError(t, store.Close()) })
	<-hasLeader
	test(t, r, &running)
}

func TestRunServesEachTerm(t *testing.T) {
	alone(t, func(t *testing.T, r *rig, running *atomic.Int64) {
		require.True(t, r.Leads())
		first := r.Term()
		require.NoError(t, first.Err())
		require.NoError(t, r.opts.Elector.Release(t.Context()))
		_, response, _ := r.ask(http.MethodPost, "/base/v1/plans", "")
		assert.Equal(t, "here", response)
		require.Eventually(t, func() bool { return r.Term() != first && r.Leads() }, time.Minute, time.Millisecond)
		require.Error(t, first.Err())
		require.NoError(t, r.Term().Err())
		assert.EqualValues(t, 1, running.Load())
		r.Stop()
		assert.Error(t, r.Term().Err())
	})
}

func TestServeStatusWorksBelowABasePath(t *testing.T) {
	alone(t, func(t *testing.T, r *rig, _ *atomic.Int64) {
		in := httptest.NewRequestWithContext(t.Context(), http.MethodPost, statusPath, http.NoBody)
		in.Header.Set(headerCaller, caller{address: "replica"}.String())
		in = r.addressTo(in, r.leader.Load(), []byte(`{"identity":"b","run":"2"}`), true)
		in.URL.Path = "/base" + statusPath // as the server adds it
		r.ServeHTTP(httptest.NewRecorder(), in)
		assert.Contains(t, names(r.Views()), "b")
	})
}

func TestServeHTTPReadsTheContractBelowABasePath(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.opts.BasePath, r.Handler = "/base", answers("here")
		for path, want := range map[string]int{
			"/readyz": 200, "/static/app.css": 200, "/docs/runbooks.md": 200, "/v1/peers": 503,
		} {
			status, _, _ := r.ask(http.MethodOptions, "/base"+path, "") // HAProxy's default check
			assert.Equal(t, want, status, path)
		}
		for path, want := range map[string]bool{"/base/v1/elections/a%2Fb/renew": true, "/base/v1/plans": false} {
			assert.Equal(t, want, r.repeatable(httptest.NewRequestWithContext(t.Context(), "POST", path, http.NoBody)))
		}
	})
}
