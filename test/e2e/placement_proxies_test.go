//go:build e2e && timed

package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func TestNoLiveWorkerTurnsStaleBehindProxiesThatDropConnections(t *testing.T) {
	t.Parallel()
	s, o := serve(t, t.TempDir(), "--heartbeat-timeout", "15s"), newOwners(t)
	var proxies []*loopback.Proxy
	var workers []*client.Worker
	for i := range 30 {
		proxy, id := loopback.NewProxy(t, strings.TrimPrefix(s.url, "http://")), fmt.Sprint("w", i)
		w, _ := goWorker(t, id, o.placed(id, "p{1..30}"), &service{url: "http://" + proxy.Addr()})
		proxies, workers = append(proxies, proxy), append(workers, w)
	}
	o.await(30, "w")
	pace := time.Tick(100 * time.Millisecond)
	for range times(40, 1000) {
		proxies[rand.IntN(len(proxies))].Reset()
		<-pace
	}
	for _, proxy := range proxies { // as if they were one that restarts, while some workers stop
		proxy.Refuse()
	}
	for _, w := range workers[:3] {
		w.Drain(client.Departure{Within: 4 * time.Second})
	}
	for range 10 {
		<-pace
	}
	for _, proxy := range proxies {
		proxy.Restore()
	}
	judged := time.Now().Add(4 * time.Second)
	eventually(t, "all were answered after the disconnect timeout", func() bool {
		return !slices.ContainsFunc(workers[3:],
			func(w *client.Worker) bool { return w.Snapshot().AnsweredAt.Before(judged) })
	})
	assert.Empty(t, s.events("peer.stale"))
	o.await(30, "w")
}
