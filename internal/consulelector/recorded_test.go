//go:build engines

package consulelector

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/test/engine"
)

// refusal is an answer that Consul gives in a state, or a version, that the tests cannot bring about.
type refusal struct {
	path   string
	status int
	body   string
}

// relay stands before the real Consul, and answers requests itself while it has a refusal for them.
type relay struct {
	refusal atomic.Pointer[refusal]
	refused atomic.Int64
}

func relayed(t *testing.T) (*relay, Options) {
	t.Helper()
	r := &relay{}
	consul := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: engine.SharedConsul(t).Addr(1)})
	consul.Transport, consul.ErrorLog = &http.Transport{DisableKeepAlives: true}, log.New(io.Discard, "", 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if no := r.refusal.Load(); no != nil && strings.HasPrefix(req.URL.Path, no.path) {
			r.refused.Add(1)
			http.Error(w, no.body, no.status)
			return
		}
		consul.ServeHTTP(w, req)
	}))
	t.Cleanup(server.Close)
	return r, Options{
		Client: clientAt(t, server.URL, engine.SharedConsul(t).Token()), Key: keyOf(t), Identity: "a",
		Epoch: counter(),
	}
}

func TestRenewKeepsTheTermWhileConsulReplaysItsLog(t *testing.T) {
	r, options := relayed(t)
	e, gained, _ := started(t, options)
	first := await(t, gained)
	r.refusal.Store(&refusal{"/v1/session/renew", http.StatusNotFound, "Session id not found"})
	until(t, "the leader doubts", func() bool { return !e.IsLeader() })
	r.refusal.Store(nil)
	assert.Equal(t, first.fence, await(t, gained).fence)
}

func TestWatchLeaderFreesAKeyThatItsOwnReleaseLeftLocked(t *testing.T) {
	r, options := relayed(t)
	options.SessionTTL, options.Abstain = time.Hour, time.Millisecond
	e, gained, _ := started(t, options)
	first := await(t, gained)
	r.refusal.Store(&refusal{"/", http.StatusInternalServerError, "No cluster leader"})
	require.Error(t, e.Release(t.Context()))
	r.refusal.Store(nil)
	assert.Greater(t, await(t, gained).fence.Epoch, first.fence.Epoch)
}

func TestTakeEpochHasNoDeadlineAndRenewsTheSession(t *testing.T) {
	r, options := relayed(t)
	r.refusal.Store(&refusal{"/v1/session/renew", http.StatusInternalServerError, "counted"})
	options.Epoch = func(ctx context.Context, session string) (uint64, error) {
		_, bounded := ctx.Deadline()
		assert.False(t, bounded)
		until(t, "two renewals", func() bool { return r.refused.Load() >= 2 })
		r.refusal.Store(nil)
		_, err := options.Client.Session().Destroy(session, new(api.WriteOptions))
		require.NoError(t, err)
		until(t, "the load is given up", func() bool { return ctx.Err() != nil })
		return 0, context.Cause(ctx)
	}
	_, err := open(t, options).TryAcquire(t.Context())
	assert.ErrorIs(t, err, elector.ErrLost)
}

func TestExplainNamesTheClusterWhenConsulRefusesItsKey(t *testing.T) {
	r, options := relayed(t)
	r.refusal.Store(&refusal{"/v1/kv", http.StatusInternalServerError, "invalid key name"})
	_, err := open(t, options).TryAcquire(t.Context())
	assert.ErrorContains(t, err, "--cluster")
}
