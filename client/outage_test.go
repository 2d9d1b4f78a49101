package client_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// outages are the ways in which the host "a" can fail. Each returns when the outage is over.
var outages = map[string]func(n *network, d time.Duration){
	"refuses": func(n *network, d time.Duration) { answering(n, d, nil) },
	"is a proxy's page": func(n *network, d time.Duration) {
		answering(n, d, func(request) (int, any) { return http.StatusOK, object{"status": "ok"} })
	},
	"hangs": func(n *network, d time.Duration) {
		n.hang("a", true)
		pass(d)
		n.hang("a", false)
	},
}

func answering(n *network, d time.Duration, with func(request) (int, any)) {
	before := n.answers["a"]
	n.set("a", with)
	pass(d)
	n.set("a", before)
}

func TestCampaign_SurvivesAnOutageOfNineSecondsWheneverItBegins(t *testing.T) {
	for name, outage := range outages {
		synctest.Test(t, func(t *testing.T) {
			n, u, l := newNetwork(), &urn{}, &leading{}
			n.set("a", u.answer)
			w, _ := n.worker(t, client.Options{}, "a")
			_, err := w.Campaign(client.Candidacy{Name: "e", Lead: l.lead})
			require.NoError(t, err)
			for phase := range 50 {
				pass(5*time.Second + time.Duration(phase)*100*time.Millisecond)
				outage(n, 9*time.Second)
			}
			pass(time.Minute)
			assert.Empty(t, l.ended, "the service %s", name)
		})
	}
}

func TestCampaign_OnceRetriesForHalfOfTheLeaseAndThenWithdraws(t *testing.T) {
	for away, want := range map[time.Duration][]int64{6 * time.Second: {1}, 9 * time.Second: nil} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			w, _ := n.worker(t, client.Options{JoinLater: true}, "a")
			var terms []int64
			e, err := w.Campaign(client.Candidacy{
				Name: "e", Once: true, Lead: func(_ context.Context, epoch int64) { terms = append(terms, epoch) },
			})
			require.NoError(t, err)
			pass(away)
			n.set("a", (&urn{}).answer)
			<-e.Done()
			w.Drain(client.Departure{})
			<-w.Done()
			assert.Equal(t, want, terms)
			assert.Len(t, n.to("/v1/elections/e/release"), 1-len(want))
			assert.Empty(t, n.beats())
			assert.Empty(t, n.to("/v1/shutdowns"))
		})
	}
}

func TestCampaign_OnceDoesNotRepeatAJobThatRanDuringItsOutage(t *testing.T) {
	for ended, attempts := range map[time.Duration]int{3 * time.Second: 0, -time.Second: 1} {
		synctest.Test(t, func(t *testing.T) {
			n, u, endedAt := newNetwork(), &urn{}, time.Now().Add(ended)
			w, _ := n.worker(t, client.Options{JoinLater: true}, "a")
			e, err := w.Campaign(client.Candidacy{Name: "e", Once: true, Lead: func(context.Context, int64) {}})
			require.NoError(t, err)
			pass(6 * time.Second)
			n.set("a", func(r request) (int, any) {
				if r.method == http.MethodGet {
					return http.StatusOK, object{"state": "expired", "ended_at": endedAt}
				}
				return u.answer(r)
			})
			<-e.Done()
			require.NoError(t, e.Err())
			assert.Equal(t, attempts, u.epoch)
		})
	}
}

func TestBeat_RetriesBeforeTheTimeoutTryNoOtherServerAfterIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		n.worker(t, client.Options{}, "a", "b", "c")
		pass(time.Second)
		for _, host := range []string{"a", "b", "c"} {
			n.hang(host, true)
		}
		pass(14*time.Second + 200*time.Millisecond)
		before := len(n.beats())
		require.Greater(t, before, 10)
		pass(5 * time.Second)
		assert.Len(t, hostsOf(n.beats()[before:]), 2, "only the newest heartbeat goes on")
	})
}

func TestBeat_NumbersOutOfRangeDoNotStopHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{}, "a")
		w.SetProgress(-1)
		w.SetInFlight(math.MaxInt64)
		for _, f := range []float64{math.NaN(), math.Inf(1), -1} {
			w.SetLoadFactor(f)
			pass(5 * time.Second)
			assert.NotContains(t, n.last(t, "/v1/heartbeats").body, "load_factor")
		}
		assert.Len(t, n.beats(), 4)
		assert.InDelta(t, 0, n.last(t, "/v1/heartbeats").body["progress"], 0)
		assert.InDelta(t, 1<<53-1, n.last(t, "/v1/heartbeats").body["in_flight_count"], 0)
	})
}

func TestTakeOver_ReadsEveryPageOfOrphans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", func(r request) (int, any) {
			if r.path != "/v1/orphans" {
				return serving(nil)(r)
			}
			page := len(r.query.Get("cursor"))
			list := object{"items": []object{{"subscription": fmt.Sprint("page ", page)}}}
			if page < 2 {
				list["next_cursor"] = r.query.Get("cursor") + "+"
			}
			return http.StatusOK, list
		})
		n.worker(t, client.Options{TakeOver: func(s string) bool { return s == "page 2" }}, "a")
		pass(50 * time.Millisecond)
		assert.Equal(t, "page 2", n.last(t, "/v1/claims").body["subscription"])
	})
}

func TestDrain_RepeatsItsLastMessageUntilEightSecondsAfterItBegan(t *testing.T) {
	for _, c := range []struct {
		stop, outage, done time.Duration
		accepted           bool
	}{
		{0, 5 * time.Second, 6 * time.Second, true},
		{0, time.Minute, 8 * time.Second, false},
		{20 * time.Second, time.Minute, 21 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork("a")
			w, end := n.worker(t, client.Options{OnDrain: func(context.Context, client.Departure) error {
				time.Sleep(c.stop)
				return nil
			}}, "a")
			pass(time.Second)
			began, accepted := time.Now(), false
			n.set("a", func(r request) (int, any) {
				if time.Since(began) < c.outage {
					return http.StatusServiceUnavailable, object{}
				}
				finished, _ := r.body["finished"].(bool)
				accepted = accepted || finished
				return serving(nil)(r)
			})
			end()
			<-w.Done()
			assert.Equal(t, c.accepted, accepted)
			assert.InDelta(t, c.done.Seconds()-0.5, time.Since(began).Seconds(), 0.5)
		})
	}
}

func TestRun_ReturnsSoonAfterAnOutageAlsoWithALongInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		stop := p.run(t, map[string]client.Handler{"s": p.handler(0)})
		p.mu.Lock()
		p.list = object{"etag": "e", "next_heartbeat_seconds": 1200, "heartbeat_timeout_seconds": 3600}
		p.mu.Unlock()
		pass(5 * time.Second)
		answering(p.network, 10*time.Second, nil)
		pass(20 * time.Second)
		assert.Len(t, p.give(2, "continue", map[string]int64{"s": 1}), 1)
		p.give(3, "continue", nil)
		stop()
	})
}
