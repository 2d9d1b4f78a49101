//go:build e2e

package e2e

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/engine"
)

// The old process has no connection when it loses its id. It returns, and stops more slowly than a cut-off one may.
func TestANewProcessWaitsForTheOldOneOfItsIDThatStillSendsHeartbeats(t *testing.T) {
	t.Parallel()
	const timeout, cutOffMargin = 8 * time.Second, 2 * time.Second
	s, o := serve(t, t.TempDir(), "--heartbeat-timeout", timeout.String()), newOwners(t)
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default",
		object{"subscriptions": []string{"s"}, "when_cut_off": "stop"})
	mayStop := make(chan struct{})
	slow := client.Options{DrainTimeout: time.Minute, Handlers: map[string]client.Handler{
		"s": func(_ context.Context, share *client.Share) error {
			o.begin("old", share.Subscription, share.Token)
			<-mayStop
			o.end(func(_, by string) bool { return by == "old" })
			return nil
		},
	}}
	proxy := engine.NewProxy(t, strings.TrimPrefix(s.url, "http://"))
	old, _ := goWorker(t, "w", slow, &service{url: "http://" + proxy.Addr()})
	stop := sync.OnceFunc(func() { close(mayStop) })
	t.Cleanup(stop)
	o.await(1, "old")
	eventually(t, "its heartbeat is held", func() bool { return held(s) == "1" })
	first := s.get("/v1/peers/w")["incarnation"]

	proxy.Refuse()
	eventually(t, "its connection is gone", func() bool { return held(s) == "0" })
	goWorker(t, "w", o.placed("new", "s"), s)
	eventually(t, "the new process has the id", func() bool { return s.get("/v1/peers/w")["incarnation"] != first })
	countsAsStopped := time.Now().Add(timeout + cutOffMargin)
	proxy.Restore()
	eventually(t, "the old process has outlasted a cut-off one", func() bool {
		return old.Snapshot().AnsweredAt.After(countsAsStopped.Add(time.Second))
	})
	o.await(1, "old")
	stop()
	o.await(1, "new")
}
