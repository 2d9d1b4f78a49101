package app

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// refusedWriter keeps only the status.
type refusedWriter struct {
	header http.Header
	status int
}

func (w *refusedWriter) Header() http.Header         { return w.header }
func (w *refusedWriter) WriteHeader(status int)      { w.status = status }
func (w *refusedWriter) Write(p []byte) (int, error) { return len(p), nil }

func TestServeHTTP_AMillionStrangersLeaveMemoryAndMetricsFlat(t *testing.T) {
	o := Defaults()
	o.DataDir = t.TempDir()
	o.AuthFile = filepath.Join(t.TempDir(), "tokens.yaml")
	o.Limits.Rate = 10
	token, err := auth.Append(o.AuthFile, auth.Entry{Principal: auth.Principal{Name: "ann", Scope: auth.Viewer}})
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	p, err := build(t.Context(), o, &net.TCPAddr{IP: net.IPv6loopback}, log)
	require.NoError(t, err)
	defer func() { assert.NoError(t, p.close(log)) }()

	series := func() int {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", http.NoBody)
		r.Header.Set("Authorization", "Bearer "+token)
		w := httptest.NewRecorder()
		p.api.ServeHTTP(w, r)
		require.Equal(t, http.StatusOK, w.Code)
		return strings.Count(w.Body.String(), "\n")
	}
	address := netip.MustParseAddr("10.0.0.0")
	r := httptest.NewRequestWithContext(context.Background(), http.MethodGet, "/v1/peers", http.NoBody)
	w := &refusedWriter{header: http.Header{}}
	heapAfter := func(strangers int) int64 {
		for i := range strangers {
			address = address.Next()
			r.RemoteAddr = address.String() + ":1"
			r.Header.Set("Authorization", fmt.Sprintf("Bearer coordsvc_%08d_%052d", i, strangers))
			p.api.ServeHTTP(w, r)
			if w.status != http.StatusUnauthorized {
				t.Fatalf("%s got %d", address, w.status)
			}
		}
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	series()
	heap := heapAfter(100_000)
	lines := series()
	assert.Less(t, heapAfter(900_000)-heap, int64(1<<20))
	assert.Equal(t, lines, series())
}
