package app

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The last event's deadline must not break off the end of the answer, which a client takes for a lost connection.
func TestTimeToEnd_AStreamEndsInOrderLongAfterItsLastEvent(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, err := io.WriteString(w, "data: 1\n\n")
		assert.NoError(t, err)
		control := http.NewResponseController(w)
		assert.NoError(t, control.Flush())
		assert.NoError(t, control.SetWriteDeadline(time.Now().Add(-time.Second)))
	}), slog.New(slog.DiscardHandler))
	server.Start()
	defer server.Close()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, http.NoBody)
	require.NoError(t, err)
	resp, err := server.Client().Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	got, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	assert.Equal(t, "data: 1\n\n", string(got))
}

func TestBehindProxies_OnlyTrustedProxiesSetTheClientAddress(t *testing.T) {
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")}
	for name, c := range map[string]struct {
		remote     string
		forwarded  []string
		host       string
		wantRemote string
		wantHost   string
	}{
		"nobody trusted": {
			remote: "192.0.2.1:99", forwarded: []string{"198.51.100.1"}, host: "evil", wantRemote: "192.0.2.1:99",
			wantHost: "service",
		},
		"one proxy": {
			remote: "10.0.0.1:99", forwarded: []string{"198.51.100.1"}, host: "public", wantRemote: "198.51.100.1:0",
			wantHost: "public",
		},
		"two proxies": {
			remote: "10.0.0.1:99", forwarded: []string{"198.51.100.1, 10.0.0.2"}, wantRemote: "198.51.100.1:0",
			wantHost: "service",
		},
		"a client that lies": {
			remote: "10.0.0.1:99", forwarded: []string{"127.0.0.1", "198.51.100.1"}, wantRemote: "198.51.100.1:0",
			wantHost: "service",
		},
		"nonsense": {
			remote: "10.0.0.1:99", forwarded: []string{"unknown"}, host: "a, b", wantRemote: "10.0.0.1:99",
			wantHost: "service",
		},
		"no header": {remote: "[::1]:99", wantRemote: "[::1]:99", wantHost: "service"},
		"an IPv4 address in IPv6": {
			remote: "[::ffff:10.0.0.1]:99", forwarded: []string{"198.51.100.1"}, wantRemote: "198.51.100.1:0",
			wantHost: "service",
		},
		"an IPv6 client": {
			remote: "10.0.0.1:99", forwarded: []string{"2001:db8::1"}, wantRemote: "[2001:db8::1]:0",
			wantHost: "service",
		},
		"only proxies on the path": {
			remote: "10.0.0.1:99", forwarded: []string{"10.0.0.3, 10.0.0.2"}, wantRemote: "10.0.0.3:0",
			wantHost: "service",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got *http.Request
			handler := behindProxies(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = r }),
				trusted)
			req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://service/", http.NoBody)
			req.RemoteAddr = c.remote
			for _, f := range c.forwarded {
				req.Header.Add("X-Forwarded-For", f)
			}
			if c.host != "" {
				req.Header.Set("X-Forwarded-Host", c.host)
			}
			handler.ServeHTTP(httptest.NewRecorder(), req)
			assert.Equal(t, c.wantRemote, got.RemoteAddr)
			assert.Equal(t, c.wantHost, got.Host)
		})
	}
}

// A browser tells where its page came from; behind a proxy that is the proxy's host, not the service's.
func TestBehindProxies_APageBehindAProxyIsNoOtherSite(t *testing.T) {
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	origins := http.NewCrossOriginProtection()
	handler := behindProxies(serveWithoutBasePath(origins.Handler(http.HandlerFunc(func(w http.ResponseWriter,
		_ *http.Request,
	) {
		w.WriteHeader(http.StatusNoContent)
	})), "/coordination"), trusted)
	for name, c := range map[string]struct {
		remote string
		header []string
		want   int
	}{
		"the page itself": {
			"10.0.0.1:9", []string{"X-Forwarded-Host", "ops.example", "Origin", "https://ops.example"}, 204,
		},
		"another site": {
			"10.0.0.1:9", []string{"X-Forwarded-Host", "ops.example", "Origin", "https://evil.example"}, 403,
		},
		"a site that names itself as the host": {
			"192.0.2.1:9", []string{"X-Forwarded-Host", "evil.example", "Origin", "https://evil.example"}, 403,
		},
		"the service's own host, seen directly": {
			"192.0.2.1:9", []string{"Origin", "http://service"}, 204,
		},
		"a proxy that rewrites the host, told by the browser": {
			"10.0.0.1:9", []string{"Origin", "https://ops.example", "Sec-Fetch-Site", "same-origin"}, 204,
		},
		"a proxy that rewrites the host, and a browser that is too old": {
			"10.0.0.1:9", []string{"Origin", "https://ops.example"}, 403,
		},
		"a worker": {"10.0.0.1:9", []string{"X-Forwarded-Host", "ops.example"}, 204},
	} {
		for _, path := range []string{"/v1/claims", "/coordination/v1/claims", "/coordination/actions/drain"} {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://service"+path, http.NoBody)
			r.RemoteAddr = c.remote
			for i := 0; i < len(c.header); i += 2 {
				r.Header.Set(c.header[i], c.header[i+1])
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			assert.Equal(t, c.want, w.Code, "%s, %s", name, path)
		}
	}
}
