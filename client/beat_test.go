package client_test

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func TestStart_AWorkerBeatsAtOnceAndThenAsOftenAsAdvised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{Group: "orders", Labels: map[string]string{"zone": "a"}}, "a")
		w.SetProgress(7)
		pass(21 * time.Second)
		beats := n.beats()
		require.Len(t, beats, 5)
		for i, b := range beats {
			assert.Equal(t, time.Duration(i)*5*time.Second, b.at)
		}
		body := n.last(t, "/v1/heartbeats").body
		assert.Equal(t, "orders", body["group"])
		assert.Equal(t, []string{"invoices"}, names(body["subscriptions"]))
		assert.NotContains(t, body, "in_flight_count", "nobody said it")
		assert.InDelta(t, 7, body["progress"], 0)
		assert.NotEmpty(t, body["incarnation"])
		assert.Equal(t, client.PeerStatus("healthy"), w.Snapshot().Status)
	})
}

func TestStart_AnAbsurdAdviceNeitherEndsTheBeatNorFloodsTheService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", serving(func() object { return object{"next_heartbeat_seconds": 0} }))
		n.set("b", serving(func() object { return object{"next_heartbeat_seconds": 1e6} }))
		n.worker(t, client.Options{}, "a")
		pass(950 * time.Millisecond)
		assert.Len(t, n.beats(), 10)
		n.worker(t, client.Options{}, "b")
		pass(16 * time.Second)
		toB := 0
		for _, b := range n.beats() {
			if b.host == "b" {
				toB++
			}
		}
		assert.Equal(t, 2, toB)
	})
}

func TestAsk_TheNextServerIsAskedAndKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("b", "c")
		w, _ := n.worker(t, client.Options{}, "a", "b", "c")
		pass(11 * time.Second)
		assert.Equal(t, []string{"a", "b", "b", "b"}, hostsOf(n.beats()))
		assert.Equal(t, "http://b", w.Snapshot().Server)
		n.set("b", func(request) (int, any) { return http.StatusServiceUnavailable, object{} })
		pass(5 * time.Second)
		assert.Equal(t, []string{"a", "b", "b", "b", "b", "c"}, hostsOf(n.beats()))
	})
}

func TestAsk_AServerThatHangsCostsOneRequestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a", "b")
		w, _ := n.worker(t, client.Options{}, "a", "b")
		pass(time.Second)
		n.hang("a", true)
		pass(5 * time.Second) // its second heartbeat has been hanging for a second
		began := time.Now()
		w.SetSubscriptions([]string{"x", "y", "x"})
		w.SetInFlight(3)
		w.AddInFlight(-1)
		_ = w.Snapshot()
		assert.Zero(t, time.Since(began), "the host does not wait")
		pass(time.Second)
		synctest.Wait()
		first := n.last(t, "/v1/heartbeats")
		assert.Equal(t, "b", first.host)
		assert.Equal(t, 5*time.Second+client.DefaultRequestTimeout, first.at)
		pass(200 * time.Millisecond)
		body := n.last(t, "/v1/heartbeats").body
		assert.Equal(t, []string{"x", "y"}, names(body["subscriptions"]), "a change is told soon")
		assert.InDelta(t, 2, body["in_flight_count"], 0)
	})
}

func TestBeat_WithoutAnyServerTheWaitsGrowWithJitterUpToTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		w, _ := n.worker(t, client.Options{}, "a", "b")
		pass(2 * time.Minute)
		beats := n.beats()
		assert.Greater(t, len(beats), 40)
		assert.Less(t, len(beats), 100)
		for i := 2; i < len(beats); i += 2 {
			wait := beats[i].at - beats[i-1].at
			assert.GreaterOrEqual(t, wait, 100*time.Millisecond)
			assert.LessOrEqual(t, wait, 5*time.Second, "never rarer than advised")
		}
		assert.Less(t, beats[2].at, 400*time.Millisecond)
		require.Error(t, w.Snapshot().Err)
		assert.True(t, w.Snapshot().Isolated)
		n.set("a", serving(nil))
		pass(5 * time.Second)
		require.NoError(t, w.Snapshot().Err)
		assert.False(t, w.Snapshot().Isolated)
	})
}

// A service that refuses (a token that is not known, say) is asked on, for the answer may change; no other server is.
func TestAsk_ARefusalIsNotSpreadOverTheServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("b")
		n.set("a", func(request) (int, any) {
			return http.StatusForbidden, object{
				"type": "urn:coordsvc:problem:forbidden", "title": "Not yours", "status": 403,
				"detail": "w1 is not yours",
			}
		})
		w, _ := n.worker(t, client.Options{}, "a", "b")
		pass(time.Second)
		assert.NotContains(t, hostsOf(n.beats()), "b")
		var refused *client.RefusedError
		require.ErrorAs(t, w.Snapshot().Err, &refused)
		assert.Equal(t, http.StatusForbidden, refused.Status)
		assert.Equal(t, "w1 is not yours", refused.Detail)
	})
}

func TestBeat_CoalescesRapidChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{}, "a")
		for range 1000 {
			time.Sleep(time.Millisecond)
			w.Serve("more")
			w.Cease("more")
		}
		assert.LessOrEqual(t, len(n.beats()), 12)
		assert.Equal(t, []string{"invoices"}, w.Subscriptions())
	})
}

func TestAuthorize_AReplacedTokenFileIsUsedWithTheNextRequest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("one\n"), 0o600))
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{TokenFile: file}, "a")
		pass(time.Second)
		assert.Equal(t, "Bearer one", n.last(t, "/v1/heartbeats").authorization)
		require.NoError(t, os.WriteFile(file, []byte("two\n"), 0o600))
		pass(5 * time.Second)
		assert.Equal(t, "Bearer two", n.last(t, "/v1/heartbeats").authorization)
		require.NoError(t, os.Remove(file))
		pass(5 * time.Second)
		require.ErrorContains(t, w.Snapshot().Err, "read the token")
	})
}

func TestAuthorize_ATokenFileMayHaveAByteOrderMark(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("\ufeffone\r\n"), 0o600))
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		n.worker(t, client.Options{TokenFile: file}, "a")
		pass(time.Second)
		assert.Equal(t, "Bearer one", n.last(t, "/v1/heartbeats").authorization)
	})
}

func TestStartTakesNoTokenFromTheEnvironment(t *testing.T) {
	t.Setenv("COORDSVC_TOKEN", "secret")
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		n.worker(t, client.Options{}, "a")
		pass(time.Second)
		assert.Empty(t, n.last(t, "/v1/heartbeats").authorization)
	})
}

func TestValidate_WrongOptionsAreRefusedWithTheirName(t *testing.T) {
	good := client.Options{Servers: []string{"http://a"}, InstanceID: "w1"}
	for name, spoil := range map[string]func(*client.Options){
		"Options.Servers is empty":    func(o *client.Options) { o.Servers = nil },
		`Options.Servers[1]: "b:80"`:  func(o *client.Options) { o.Servers = []string{"http://a", "b:80"} },
		"Options.InstanceID is empty": func(o *client.Options) { o.InstanceID = "" },
		"Token and Options.TokenFile": func(o *client.Options) { o.Token, o.TokenFile = "x", "y" },
		"Options.DrainTimeout is -1s": func(o *client.Options) { o.DrainTimeout = -time.Second },
	} {
		o := good
		spoil(&o)
		_, err := client.Start(t.Context(), o)
		require.ErrorContains(t, err, name)
	}
}

func TestAbandon_AnAbandonedWorkerSaysNothingMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		var log bytes.Buffer
		w, _ := n.worker(t, client.Options{
			Logger:  slog.New(slog.NewTextHandler(&log, nil)),
			OnDrain: func(context.Context, client.Departure) error { panic("there is no drain") },
		}, "a")
		pass(6 * time.Second)
		w.Abandon()
		<-w.Done()
		<-w.Announced()
		pass(time.Minute)
		assert.Len(t, n.beats(), 2)
		assert.Empty(t, n.to("/v1/shutdowns"))
		assert.Empty(t, log.String())
	})
}
