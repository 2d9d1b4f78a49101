//go:build clients

package clients_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestEveryClientOffersItsConfirmedValueToAnEmptyStore(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, server: serve(t, briefly)}
			front := newBalancer(t, f.server)
			new(output).run(t, command(t, "copying"), "COORDSVC_SERVER="+front.url)
			require.Equal(t, "[7]", f.copyOf("v-1", "7"))

			f.server = serve(t, briefly)
			front.target.Store(&f.server)
			var list rest.FormerCheckpointList
			soon(t, "the store has a former value", func() bool {
				f.call("GET", "/v1/workloads/default/former-checkpoints?cause=restore", "", &list)
				return len(list.Items) == 1
			})
			assert.Equal(t, "[7]", string(*list.Items[0].Value))
		})
	}
}

func TestEveryClientKeepsItsRunAndItsTokenThroughACut(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, server: serve(t, briefly)}
			f.call("PUT", "/v1/workloads/default", `{"subscriptions":["s"]}`, new(any))
			link := loopback.NewProxy(t, strings.TrimPrefix(f.server, "http://"))
			var w output
			w.run(t, command(t, "stepping"), "COORDSVC_SERVER=http://"+link.Addr(), "COORDSVC_WORKER_STOP_SECONDS=0")
			steps := func() int { return strings.Count(w.all(), "from s ") }
			soon(t, "it steps", func() bool { return steps() > 0 && f.placement("s").Phase == "serving" })
			token := f.placement("s").FencingToken
			link.Cut()
			soon(t, "it is stale", func() bool { return f.placement("s").Owner == nil })

			link.Restore()
			soon(t, "it is the owner again", func() bool { return f.placement("s").Phase == "serving" })
			backAt := steps()
			soon(t, "it steps on", func() bool { return steps() > backAt+1 })
			assert.Equal(t, token, f.placement("s").FencingToken)
			assert.Equal(t, 1, strings.Count(w.all(), fmt.Sprintf("from s %d\n", backAt)), "it repeats a step")
		})
	}
}

func TestEveryClientGoesOnFromAValueThatItCouldNotSaveAfterAnOutage(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, server: serve(t, briefly)}
			// Without a declaration, the subscription would disappear with its only worker.
			f.call("PUT", "/v1/workloads/default", `{"subscriptions":["s"]}`, new(any))
			front := newBalancer(t, f.server)
			var w output
			w.run(t, command(t, "stepping"), "COORDSVC_SERVER="+front.url, "COORDSVC_WORKER_STOP_SECONDS=0")
			steps := func() int { return strings.Count(w.all(), "from s ") }
			soon(t, "it steps", func() bool { return steps() > 0 })
			front.unheard.Store(f.placement("s").FencingToken)
			front.target.Store(nil)
			cutAt := steps()
			soon(t, "it steps on alone", func() bool { return f.placement("s").Owner == nil && steps() > cutAt+2 })

			front.target.Store(&f.server)
			soon(t, "it has a new run", func() bool { return f.placement("s").Phase == "serving" })
			backAt := steps()
			soon(t, "that steps", func() bool { return steps() > backAt })
			assert.Equal(t, 1, strings.Count(w.all(), fmt.Sprintf("from s %d\n", cutAt)), "it repeats the outage")
		})
	}
}

func TestEveryClientSendsARefusedValueAgainWhenItStops(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "coordsvc.yaml")
	require.NoError(t, os.WriteFile(config, []byte("groups: {default: {max_checkpoints: 1}}"), 0o600))
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const group = "/v1/workloads/default"
			f := &fleet{t: t, server: serve(t, briefly, "--config", config)}
			f.call("PUT", group, `{"subscriptions":["s"],"alert_after_seconds":3}`, new(any))
			f.call("PUT", group+"/checkpoints/other", `{"value":1}`, new(any))
			var w output
			w.run(t, command(t, "daily"), "COORDSVC_SERVER="+f.server)
			soon(t, "the alarm is raised", func() bool {
				var workload any
				f.call("GET", group, "", &workload)
				return strings.Contains(fmt.Sprint(workload), "1 checkpoint is not stored")
			})
			in(t, ".", program.Current(t), "workload", "checkpoint", "default", "other", "--clear",
				"--server="+f.server)
			f.call("POST", group+"/restart", `{"all":true}`, new(any))
			soon(t, "it is stored", func() bool {
				var list rest.CheckpointList
				f.call("GET", group+"/checkpoints", "", &list)
				return len(list.Items) == 1 && list.Items[0].Value != nil
			})
			assert.Equal(t, 1, strings.Count(w.all(), "from 0\n"))
		})
	}
}

// balancer forwards to its target, or answers 503 without one.
type balancer struct {
	url    string
	target atomic.Pointer[string]
	// unheard is a token whose saves do not arrive, as if no heartbeat had room for them.
	unheard atomic.Int64
}

func newBalancer(t *testing.T, target string) *balancer {
	t.Helper()
	b := &balancer{}
	b.target.Store(&target)
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)
	b.url = server.URL
	return b
}

func (b *balancer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	target := b.target.Load()
	body, err := io.ReadAll(r.Body)
	if target == nil || err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	saves := regexp.MustCompile(fmt.Sprintf(`"fencing_token": ?%d\b`, b.unheard.Load()))
	body = saves.ReplaceAll(body, []byte(`"fencing_token":0`))
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	to := &url.URL{Scheme: "http", Host: strings.TrimPrefix(*target, "http://")}
	httputil.NewSingleHostReverseProxy(to).ServeHTTP(w, r)
}
