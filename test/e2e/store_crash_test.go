//go:build e2e

package e2e

import (
	"net/http"
	"net/url"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// killsOr is how often a test kills: as often as given, which keeps the ordinary run short, or as COORDSVC_KILLS says,
// which `make crash` sets to 200.
func killsOr(t *testing.T, few int) int {
	t.Helper()
	text := os.Getenv("COORDSVC_KILLS")
	if text == "" {
		return few
	}
	n, err := strconv.Atoi(text)
	require.NoError(t, err, "COORDSVC_KILLS")
	return n
}

// Killed at random instants under load, the service forgets nothing that it acknowledged as durable, no peer that it
// has known for a second, and no webhook event; what is told twice has the same id.
func TestKillAtRandomInstantsLosesNothingAcknowledged(t *testing.T) {
	t.Parallel()
	kills, l := killsOr(t, 12), newLoad(t)
	dir, hook := t.TempDir(), newReceiver(t)
	s := serve(t, dir, "--heartbeat-timeout", "10s")
	hook.register(s, "peer.draining")
	var epoch float64
	for round := range kills {
		began := len(l.facts)
		l.fresh = map[string]time.Time{}
		l.rush(s, s, rushTime(l.random, round))
		killed := time.Now()
		s = serve(t, dir, "--heartbeat-timeout", "10s")
		next := epochOf(s)
		require.Greater(t, next, epoch, "round %d: the epoch grows", round)
		epoch = next
		l.verify(s, l.facts[began:])
		l.verifyPeers(s, killed)
		if t.Failed() {
			t.Logf("round %d\n%s", round, s.logged())
			return
		}
	}
	l.verify(s, l.facts)
	l.verifyEvents(s, hook, kills)
	code, _ := s.terminate()
	assert.Zero(t, code)
}

func (l *load) verify(s *service, facts []fact) {
	l.t.Helper()
	for _, f := range facts {
		if err := f.holds(s); err != nil {
			assert.Fail(l.t, "acknowledged and lost: "+f.what, err.Error())
		}
	}
}

// verifyPeers looks for the peers that had been known for more than a second when the service was killed.
func (l *load) verifyPeers(s *service, killed time.Time) {
	l.t.Helper()
	there := map[string]bool{}
	for cursor := ""; ; {
		page := s.get("/v1/peers?limit=1000&q=peer-&cursor=" + url.QueryEscape(cursor))
		for _, p := range items(l.t, page) {
			if id, ok := p["instance_id"].(string); ok {
				there[id] = true
			}
		}
		next, more := page["next_cursor"].(string)
		if !more {
			break
		}
		cursor = next
	}
	for id, since := range l.fresh {
		if killed.Sub(since) > time.Second {
			l.known[id] = true
		}
	}
	for id := range l.known {
		assert.True(l.t, there[id], "forgotten: %s, fresh since %s", id, l.fresh[id])
	}
	l.known = there
}

// verifyEvents waits for the webhook to have heard of every acknowledged drain.
func (l *load) verifyEvents(s *service, hook *receiver, kills int) {
	l.t.Helper()
	l.t.Logf("%d kills, %d facts acknowledged, %d peers known, %d tokens contended for", kills, len(l.facts),
		len(l.known), len(l.holders))
	missing := func() []string {
		heard := map[string]bool{}
		for _, d := range hook.deliveries("peer.draining") {
			heard[d.event.Data.InstanceID] = true
		}
		var names []string
		for _, f := range l.facts {
			if f.event != "" && !heard[f.event] {
				names = append(names, f.event)
			}
		}
		return names
	}
	assert.Eventually(l.t, func() bool { return len(missing()) == 0 }, patience, 50*time.Millisecond,
		"an acknowledged drain is never told")
	for _, id := range missing() {
		_, peer, err := s.try(http.MethodGet, "/v1/peers/"+id, nil)
		assert.Fail(l.t, "acknowledged and never told", "%s\npeer: %v %v\nevents: %v", id, peer, err,
			s.get("/v1/events?instance_id="+id))
	}
	assertDeliveries(l.t, hook.deliveries("*"))
	events := map[string]string{}
	for _, d := range hook.deliveries("peer.draining") {
		if id, seen := events[d.event.Data.InstanceID]; seen {
			assert.Equal(l.t, id, d.event.ID, "%s began to drain twice", d.event.Data.InstanceID)
		}
		events[d.event.Data.InstanceID] = d.event.ID
	}
}
