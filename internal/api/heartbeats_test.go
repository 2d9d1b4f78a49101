package api

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/pipes"
)

// gatedStore stores an entry only while its gate is empty.
type gatedStore struct {
	ledger.Store
	gate chan struct{}
}

func (s *gatedStore) Append(ctx context.Context, term string, e ledger.Entry) error {
	s.gate <- struct{}{}
	<-s.gate
	return s.Store.Append(ctx, term, e)
}

// startOnPipes returns a service in a bubble, and a connection to it.
func startOnPipes(t *testing.T, store *gatedStore, protocols *http.Protocols) (*harness, net.Conn) {
	t.Helper()
	network := pipes.Listen()
	h := startWith(t, setup{
		network: network,
		service: func(o *coordinator.Options) { store.Store, o.Store = o.Store, store },
		server: func(s *httptest.Server) {
			var callers cluster.Inbounds
			s.Config.Protocols = protocols
			s.Config.ConnContext = callers.ConnContext
			s.Config.ConnState = callers.ConnState
		},
	})
	conn, err := network.Dial(t.Context(), "", "")
	require.NoError(t, err)
	h.client = &http.Client{Transport: &http.Transport{
		Protocols:   protocols,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
	}}
	return h, conn
}

func TestHeldHeartbeat_ACloseWhileItIsStoredShowsACrash(t *testing.T) {
	t.Parallel()
	var http1, http2 http.Protocols
	http1.SetHTTP1(true)
	http2.SetUnencryptedHTTP2(true)
	for name, c := range map[string]struct {
		protocols  *http.Protocols
		keepAlive  string
		closeAfter time.Duration
		want       model.Status
	}{
		"HTTP/1.1":               {&http1, "true", 100 * time.Millisecond, model.StatusStale},
		"HTTP/2":                 {&http2, "true", 100 * time.Millisecond, model.StatusStale},
		"without keep-alive":     {&http1, "", 100 * time.Millisecond, model.StatusHealthy},
		"a client's timeout":     {&http1, "true", 600 * time.Millisecond, model.StatusHealthy},
		"a timeout under HTTP/2": {&http2, "true", 600 * time.Millisecond, model.StatusHealthy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				store := &gatedStore{gate: make(chan struct{}, 1)}
				h, conn := startOnPipes(t, store, c.protocols)
				h.want(200, "POST", heldPath, `{"instance_id": "a", "incarnation": "1"}`)
				time.Sleep(2 * coordinator.CloseWindow)

				store.gate <- struct{}{}
				time.AfterFunc(time.Second, func() { <-store.gate })
				time.AfterFunc(c.closeAfter, func() { _ = conn.Close() })
				news := strings.NewReader(`{"instance_id": "a", "incarnation": "1", "subscriptions": ["s"]}`)
				r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, h.url+heldPath, news)
				require.NoError(t, err)
				r.Header.Set("Content-Type", "application/json")
				r.Header.Set("Coordsvc-Keep-Alive", c.keepAlive)
				_, err = h.client.Do(r) //nolint:bodyclose // there is no answer
				require.Error(t, err)

				time.Sleep(time.Second)
				_, err = h.service.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "shows-that-the-proxy-works"})
				require.NoError(t, err)

				time.Sleep(4 * time.Second)
				peer, _ := h.service.Reader().Peer(model.PeerKey{Group: model.DefaultGroup, InstanceID: "a"})
				assert.Equal(t, c.want, peer.Status)
			})
		})
	}
}

func TestHeartbeat_HasTheDateOfItsResponse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		for range 4 {
			r := h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"w"}`)
			assert.Equal(t, []string{time.Now().UTC().Format(http.TimeFormat)}, r.header["Date"])
			time.Sleep(600 * time.Millisecond)
		}
	})
}
