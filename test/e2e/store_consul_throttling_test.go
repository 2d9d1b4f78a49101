//go:build e2e && engines

package e2e

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// throttled returns the URL of a proxy before an engine. It forwards the requests that refuse has not answered.
func throttled(
	t *testing.T, engine string, next http.RoundTripper, refuse func(http.ResponseWriter, *http.Request) bool,
) string {
	t.Helper()
	target, err := url.Parse(engine)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = next
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !refuse(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestAConsulThatThrottlesIsNoOutage(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	store := throttled(t, "http://"+consulOf(t).Addr(1), nil, func(w http.ResponseWriter, _ *http.Request) bool {
		switch requests.Add(1) % 6 {
		case 0:
			http.Error(w, "RPC rate limit exceeded", http.StatusTooManyRequests)
		case 3:
			http.Error(w, "rate limit exceeded, try again later", http.StatusServiceUnavailable)
		default:
			return false
		}
		return true
	})
	c := startCluster(t, store, 2)
	old := c.leader()
	c.replicas[old].drain("before")
	c.replicas[old].terminate()
	eventually(t, "the other replica leads", func() bool { return leads(c.replicas[1-old]) })
	for _, s := range c.replicas {
		assert.NotContains(t, s.logged(), "rate limit")
	}
}
