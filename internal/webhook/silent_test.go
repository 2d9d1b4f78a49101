package webhook

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func TestSend_SilentConnectionsCostOneAttempt(t *testing.T) {
	t.Parallel()
	for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const together = 3
			var arrived sync.WaitGroup
			arrived.Add(together)
			server, proxy := loopback.NewTLSServer(t, http2, func(_ http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/together" {
					arrived.Done()
					arrived.Wait()
				}
			})
			trust := server.Client().Transport.(*http.Transport).TLSClientConfig
			opts := Options{Timeout: 8 * time.Second, TLS: trust}.withDefaults()
			c := newClient(&opts, newGuard(nil, nil))
			t.Cleanup(c.close)
			delivered := func(path string) bool {
				endpoint := &state.Webhook{URL: "https://" + proxy.Addr() + path, Secret: newSecret()}
				_, v, err := c.send(t.Context(), endpoint, &state.Delivery{ID: "msg_1", Event: []byte(`{}`)}, []byte(`{}`))
				return err == nil && v.success
			}
			var sending sync.WaitGroup
			for range together {
				sending.Go(func() { assert.True(t, delivered("/together")) })
			}
			sending.Wait()

			proxy.Silence()
			require.False(t, delivered("/"))
			assert.True(t, delivered("/") || http2 && delivered("/")) // the ping may time out just after the attempt
		})
	}
}
