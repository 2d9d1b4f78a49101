//go:build clients

package clients_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/program"
)

// stagedWorker is a worker whose handler for "s" obeys a file.
type stagedWorker struct {
	*fleet
	output

	orders string
	// sentLoad is true once a request has had the handler's load.
	sentLoad atomic.Bool
}

func startStaged(t *testing.T, args []string) *stagedWorker {
	t.Helper()
	w := &stagedWorker{fleet: &fleet{t: t, server: serve(t, briefly)}, orders: filepath.Join(t.TempDir(), "orders")}
	w.order("wait")
	w.call("PUT", "/v1/workloads/default", `{"subscriptions":["s"],"report_within_seconds":3}`, new(any))
	w.keepOldWorker()
	w.run(t, args, "COORDSVC_SERVER="+w.tap(), "ORDERS="+w.orders)
	return w
}

// keepOldWorker sends the heartbeats of another version that does not offer "s". A worker is unready only in a rollout.
func (w *stagedWorker) keepOldWorker() {
	old, err := client.Start(context.WithoutCancel(w.t.Context()), client.Options{
		Servers: []string{w.server}, InstanceID: "old", Labels: map[string]string{"version": "old"},
		Handlers: map[string]client.Handler{"other": func(ctx context.Context, _ *client.Share) error {
			<-ctx.Done()
			return nil
		}},
	})
	require.NoError(w.t, err)
	w.t.Cleanup(func() { old.Abandon(); <-old.Done() })
	w.until("the old worker has joined", old.Ready)
}

// tap returns the URL of a proxy that reads the worker's requests.
func (w *stagedWorker) tap() string {
	target, err := url.Parse(w.server)
	require.NoError(w.t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(w, "", 0)
	proxy := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the service refuses what is cut
		var sent rest.HeartbeatRequest
		if json.Unmarshal(body, &sent) == nil && sent.Work != nil {
			load := (*sent.Work)["s"].Load
			w.sentLoad.CompareAndSwap(false, load != nil && *load == 2.5)
		}
		if r.URL.Path == "/v1/heartbeats/held" {
			assert.Equal(w.t, "true", r.Header.Get("Coordsvc-Keep-Alive"))
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		forward.ServeHTTP(answer, r)
	}))
	w.t.Cleanup(proxy.Close)
	return proxy.URL
}

func (w *stagedWorker) order(what string) {
	require.NoError(w.t, os.WriteFile(w.orders, []byte(what), 0o600))
}

func (w *stagedWorker) placement() (p rest.Placement) {
	w.call("GET", "/v1/workloads/default/subscriptions/s", "", &p)
	return p
}

func (w *stagedWorker) until(what string, holds func() bool) {
	w.t.Helper()
	require.Eventually(w.t, holds, time.Minute, 100*time.Millisecond, what)
}

// ready asks the agent's probe. The packages print their readiness.
func (w *stagedWorker) ready() bool {
	probe := w.last(`probe_listen=(\S+)`)
	if probe == "" {
		return w.last(`(?m)^ready (\w+)`) == "true"
	}
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, "http://"+probe+"/readyz", http.NoBody)
	require.NoError(w.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(w.t, err)
	require.NoError(w.t, response.Body.Close())
	return response.StatusCode == http.StatusOK
}

func TestEveryClientStagesItsStartCountsItsReportsAndTurnsUnready(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program.Need(t, "curl")
			w := startStaged(t, command(t, "staged"))
			w.until("it starts", func() bool { return w.last(`(?m)^token (\d+)`) != "" })
			started := time.Now()
			w.until("a heartbeat has followed", func() bool {
				var peers rest.PeerList
				w.call("GET", "/v1/peers", "", &peers)
				return !slices.ContainsFunc(peers.Items, func(p rest.Peer) bool { return !p.LastSeen.After(started) })
			})
			p := w.placement()
			assert.Equal(t, "starting", p.Phase)
			assert.Equal(t, strconv.FormatInt(p.FencingToken, 10), w.last(`(?m)^token (\d+)`))
			assert.Empty(t, w.last(`(early token)`))
			assert.True(t, w.ready())

			w.order("ready")
			w.until("it serves", func() bool { return w.placement().Phase == "serving" })
			w.until("it sends its load", w.sentLoad.Load)
			w.order("report")
			w.until("it reports", func() bool {
				p := w.placement()
				return p.Work != nil && p.Work.Position != nil && !p.Stalled
			})
			w.order("wait")
			w.until("it stalls", func() bool { return w.placement().Stalled })

			w.order("fail")
			w.until("it is unready", func() bool { return !w.ready() })
			w.order("report")
			w.call("POST", "/v1/workloads/default/subscriptions/s/resume", "", new(any))
			w.until("a report ends its start", func() bool {
				return w.placement().Phase == "serving" && w.ready()
			})
		})
	}
}
