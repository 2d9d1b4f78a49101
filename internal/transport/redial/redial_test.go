package redial_test

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/transport/redial"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func TestTransport_OneTimeoutGivesUpAllSilentConnections(t *testing.T) {
	t.Parallel()
	for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const callers = 3
			var arrived sync.WaitGroup
			arrived.Add(callers)
			server, proxy := loopback.NewTLSServer(t, http2, func(w http.ResponseWriter, r *http.Request) {
				switch r.URL.Path {
				case "/together":
					arrived.Done()
					arrived.Wait()
				case "/stream":
					_ = http.NewResponseController(w).Flush()
					<-r.Context().Done()
				}
			})
			pool := server.Client().Transport.(*http.Transport)
			pool.MaxIdleConnsPerHost = callers
			client := &http.Client{Transport: redial.Transport{Next: pool}}
			get := func(path string, within time.Duration) (*http.Response, error) {
				ctx, cancel := context.WithTimeout(t.Context(), within)
				t.Cleanup(cancel)
				url := "https://" + proxy.Addr() + path
				request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
				require.NoError(t, err)
				return client.Do(request)
			}
			answered := func(path string, within time.Duration) bool {
				response, err := get(path, within)
				return err == nil && response.Body.Close() == nil
			}
			stream, err := get("/stream", time.Minute) // an HTTP/2 connection with a stream is not idle
			require.NoError(t, err)
			defer stream.Body.Close()
			var calling sync.WaitGroup
			for range callers {
				calling.Go(func() { assert.True(t, answered("/together", time.Minute)) })
			}
			calling.Wait()

			proxy.Silence()
			assert.False(t, answered("/", 100*time.Millisecond))
			// The client learns from another goroutine that an HTTP/2 connection is closed, so one request may fail.
			assert.True(t, answered("/", 20*time.Second) || http2 && answered("/", 20*time.Second))
		})
	}
}
