package client_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func startOn(t *testing.T, n *network, o client.Options) *client.Worker {
	t.Helper()
	o.InstanceID, o.HTTPClient = "w1", &http.Client{Transport: n}
	if o.Servers == nil {
		o.Servers = []string{"http://a"}
	}
	w, err := client.Start(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() {
		w.Abandon()
		<-w.Done()
	})
	return w
}

func deciding(outcome string, subs []string, otherwise func(request) (int, any)) func(request) (int, any) {
	return func(r request) (int, any) {
		if r.path != "/v1/replacements" {
			return otherwise(r)
		}
		return http.StatusOK, object{
			"outcome": outcome, "subscriptions": subs, "detail": "because", "start_within_seconds": 60,
		}
	}
}

func TestReplace_StartsNothingWithoutAConfirmation(t *testing.T) {
	for name, c := range map[string]struct {
		first, later func(request) (int, any)
		after        time.Duration
	}{
		"no server":                     {nil, nil, 5 * time.Minute},
		"an outage after a first reply": {deciding("wait", nil, nil), nil, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			n.set("a", c.first)
			time.AfterFunc(time.Millisecond, func() { n.set("a", c.later) })
			_, err := startOn(t, n, client.Options{JoinLater: true}).Replace(t.Context(), []string{"s"})
			require.ErrorIs(t, err, client.ErrUnconfirmed, name)
			assert.Equal(t, c.after, time.Since(n.began), name)
			assert.Empty(t, n.to("/v1/heartbeats"), name)
		})
	}
}

func TestReplace_DrainsWhenItLosesASubscription(t *testing.T) {
	for lost, intent := range map[string]string{"s": "preemption", "never granted": "health_failure"} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			n.set("a", deciding("start", []string{"s"}, serving(func() object {
				return object{"lost": []object{{"subscription": lost, "holder": "w2", "fencing_token": 0}}}
			})))
			w := startOn(t, n, client.Options{JoinLater: true})
			granted, err := w.Replace(t.Context(), []string{"s", "u"})
			require.NoError(t, err)
			assert.Equal(t, []string{"s"}, granted)
			<-w.Done()
			assert.Equal(t, true, n.to("/v1/heartbeats")[0].body["replacement"])
			assert.Equal(t, intent, n.to("/v1/shutdowns")[0].body["intent"])
			assert.Equal(t, []string{"s"}, w.Subscriptions())
		})
	}
}

func TestAwaitReplacements_EndsAlsoDuringAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		// first is what the service does at first, and then what it does after 1.2 seconds.
		first, then string
		want        time.Duration
	}{
		"there is none":              {"free", "free", 0},
		"the connection is refused":  {"down", "down", 0},
		"the service hangs":          {"hangs", "hangs", 3 * time.Second},
		"the replacement stops":      {"replaced", "free", 1500 * time.Millisecond},
		"an outage during the drain": {"replaced", "down", time.Second + 15*time.Second + client.DefaultDrainTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			var replaced atomic.Bool
			act := func(how string) {
				replaced.Store(how == "replaced")
				n.hang("a", how == "hangs")
				n.set("a", serving(func() object {
					if replaced.Load() {
						return object{"awaits_replacement": true, "next_heartbeat_seconds": 0.5}
					}
					return nil
				}))
				if how == "down" {
					n.set("a", nil)
				}
			}
			act(c.first)
			defer time.AfterFunc(1200*time.Millisecond, func() { act(c.then) }).Stop()
			startOn(t, n, client.Options{Subscriptions: []string{"s"}}).AwaitReplacements(t.Context())
			assert.Equal(t, c.want, time.Since(n.began), name)
		})
	}
}

func TestAwaitReplacements_FindsTheLeaderBeforeItGivesUp(t *testing.T) {
	leaderless := func(r request) (int, any) {
		if r.path == "/livez" {
			return http.StatusOK, object{"status": "alive"}
		}
		return http.StatusServiceUnavailable, object{"type": "urn:coordsvc:problem:unavailable"}
	}
	elected := func(r request) (int, any) {
		if r.path == "/livez" {
			return leaderless(r)
		}
		return serving(nil)(r)
	}
	proxyAlone := func(request) (int, any) { return http.StatusBadGateway, "no upstream" }
	for name, c := range map[string]struct {
		// The first two servers hang. third is what the third does at first, and then what it does after 4 seconds.
		third, then    func(request) (int, any)
		job            time.Duration
		least, longest time.Duration
		warns          bool
	}{
		"the third leads":     {third: serving(nil), least: 500 * time.Millisecond, longest: 500 * time.Millisecond},
		"the third is down":   {least: 3 * time.Second, longest: 4 * time.Second, warns: true},
		"a proxy responds":    {third: proxyAlone, least: 3 * time.Second, longest: 4 * time.Second, warns: true},
		"a leader is elected": {third: leaderless, then: elected, least: 4 * time.Second, longest: 9 * time.Second},
		"no leader is elected": {
			third: leaderless, then: leaderless, least: 10 * time.Second, longest: 10 * time.Second, warns: true,
		},
		"a job": {third: leaderless, job: time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			n.hang("a", true)
			n.hang("b", true)
			n.set("c", c.third)
			defer time.AfterFunc(4*time.Second, func() { n.set("c", c.then) }).Stop()
			var log bytes.Buffer
			w := startOn(t, n, client.Options{
				Servers: []string{"http://a", "http://b", "http://c"}, Subscriptions: []string{"s"},
				NextRunWithin: c.job, Logger: slog.New(slog.NewTextHandler(&log, nil)),
			})
			w.AwaitReplacements(t.Context())
			assert.WithinRange(t, time.Now(), n.began.Add(c.least), n.began.Add(c.longest), name)
			w.Abandon()
			<-w.Done()
			assert.Equal(t, c.warns, strings.Contains(log.String(), "starting without a response"), name)
		})
	}
}
