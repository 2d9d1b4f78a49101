package coordinator

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// holder is a worker that sends held heartbeats in a loop, and runs the subscriptions in its list.
type holder struct {
	c  *Coordinator
	id string

	mu      sync.Mutex
	cut     context.CancelFunc
	away    time.Duration
	answers []HeartbeatReply
}

func holders(t *testing.T, c *Coordinator, n int, canServe ...string) (all []*holder) {
	t.Helper()
	for i := range n {
		h := &holder{c: c, id: strconv.Itoa(i)}
		all = append(all, h)
		go h.run(t.Context(), model.Heartbeat{InstanceID: h.id, Incarnation: h.id, CanServe: canServe})
	}
	time.Sleep(4 * time.Second)
	return all
}

func (h *holder) run(life context.Context, hb model.Heartbeat) {
	for seen := ""; life.Err() == nil; {
		ctx, cut := context.WithCancel(life)
		h.mu.Lock()
		h.cut = cut
		h.mu.Unlock()
		reply, err := hold(ctx, h.c, hb, seen)
		cut()
		h.mu.Lock()
		away := h.away
		h.answers = append(h.answers, reply)
		h.mu.Unlock()
		seen = reply.ETag
		if err != nil {
			seen = ""
			select {
			case <-time.After(away):
			case <-life.Done():
			}
		} else if reply.List != nil {
			hb.Subscriptions, hb.Follows = nil, int64(reply.List.Revision)
			for _, g := range reply.List.Grants {
				hb.Subscriptions = append(hb.Subscriptions, g.Subscription)
			}
		}
	}
}

func (h *holder) disconnect(away time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.away = away
	h.cut()
}

func (h *holder) take() []HeartbeatReply {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	answers := h.answers
	h.answers = nil
	return answers
}

func (h *holder) stale() bool {
	p, _ := h.c.reader.Peer(model.PeerKey{Group: model.DefaultGroup, InstanceID: h.id})
	return p.Status == model.StatusStale
}

func TestHeldHeartbeat_RepliesOnChangeOrWhenTheNextIsDue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{Jitter: func() float64 { return 0 }})
		all := holders(t, c, 2, "s")
		time.Sleep(30 * time.Second) // until the fleet is settled
		all[0].take()
		all[1].take()
		written := c.View().Number
		time.Sleep(time.Minute)
		assert.Len(t, all[0].take(), 12)
		assert.Len(t, all[1].take(), 12)
		assert.Equal(t, written, c.View().Number, "a heartbeat that changes nothing writes nothing")

		_, _, err := c.RequestDrain(t.Context(), model.PeerKey{Group: model.DefaultGroup, InstanceID: "1"}, "")
		require.NoError(t, err)
		assert.Len(t, all[1].take()[0].Directives, 1)
		assert.Empty(t, all[0].take(), "it does not concern the other")
		assert.Equal(t, 2, c.reader.HeldHeartbeats())
	})
}

func TestHeldHeartbeat_ACrashedRunEndsWhenItsConnectionClosed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{Jitter: func() float64 { return 0 }})
		owner := holders(t, c, 1, "s")[0]
		time.Sleep(32 * time.Second)
		closed := time.Now()
		owner.disconnect(time.Hour)
		time.Sleep(5 * time.Second)
		assert.Equal(t, closed.UTC(), c.View().Runs.Of(model.DefaultGroup, "s")[0].EndedAt)
	})
}

func TestHeldHeartbeat_EndsWhenTheNextOneWouldProveASuspectHealthy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{Jitter: func() float64 { return 0.9 }})
		for _, incarnation := range []string{"first", "second", "third"} {
			h := &holder{c: c, id: "w"}
			hb := model.Heartbeat{InstanceID: h.id, Incarnation: incarnation, CanServe: []string{"a", "b"}}
			go h.run(t.Context(), hb)
			time.Sleep(4 * time.Second)
			if incarnation != "third" {
				h.disconnect(time.Hour)
				time.Sleep(4 * time.Second)
			}
		}
		record := func(sub string) *state.Placement {
			return c.View().Placements.Get(state.Name(model.DefaultGroup, sub))
		}
		require.False(t, record("b").Owned())
		time.Sleep(20 * time.Second)
		assert.WithinDuration(t, record("a").Since.Add(failures.MinHealthyRun), record("b").Since, 100*time.Millisecond)
	})
}

func TestLifelineClosed_WorkersThatDieTogetherCostEachSubscriptionOneCrash(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{Jitter: func() float64 { return 0 }})
		all := holders(t, c, 9, "s{1..18}")
		time.Sleep(30 * time.Second)
		for _, h := range all[:6] {
			h.disconnect(time.Hour)
			c.LifelineClosed(model.PeerKey{Group: model.DefaultGroup, InstanceID: h.id}, h.id)
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(1100 * time.Millisecond)
		crashes := 0
		for name, x := range c.View().Placements.All() {
			assert.Contains(t, []string{"6", "7", "8"}, x.ServingOn(), name)
			crashes += x.Crashes()
		}
		assert.Equal(t, 12, crashes)
	})
}

func TestLifelineClosed_AGroupThatCrashedWaitsOnlyForItsOwnWorkers(t *testing.T) {
	t.Parallel()
	// Two seconds pass after each step but the last. +a joins, -a crashes, and ~a drains.
	for steps, waits := range map[string]bool{
		"+a, , -a, +b":                    false,
		"+a, , -a, +a":                    false,
		"+a, , -a, +b, -b, +c":            false,
		"+a, , -a, , , , , , , , , +b":    true,
		"+a +b +c, , -a -b -c, +a +d":     true,
		"+a +b +c, , -a -b -c, +a +d +e":  false,
		"+a +b +c, , -a, -b, -c, +d +e":   true,
		"+a +b +c, , ~a ~b, -c, +d +e":    true,
		"+a +b +c, , -a, ~b ~c, +d +e +f": true,
	} {
		synctest.Test(t, func(t *testing.T) {
			c := inMemory(t, Options{Jitter: func() float64 { return 0 }})
			running := map[string]*holder{}
			for i, step := range strings.Split(steps, ",") {
				time.Sleep(2 * time.Second)
				for action := range strings.FieldsSeq(step) {
					who := model.PeerKey{Group: model.DefaultGroup, InstanceID: action[1:]}
					switch id := who.InstanceID; action[0] {
					case '+':
						running[id] = &holder{c: c, id: strconv.Itoa(i)}
						go running[id].run(t.Context(),
							model.Heartbeat{InstanceID: id, Incarnation: running[id].id, CanServe: []string{"s"}})
					case '-':
						running[id].disconnect(time.Hour)
						c.LifelineClosed(who, running[id].id)
					case '~':
						running[id].disconnect(time.Hour)
						_, err := c.HandleShutdown(t.Context(), model.Shutdown{
							InstanceID: id, Incarnation: running[id].id, Intent: model.IntentGraceful, Finished: true,
						})
						require.NoError(t, err)
					}
				}
			}
			synctest.Wait()
			assert.Equal(t, waits, c.View().Fleets.Gathering(model.DefaultGroup), steps)
		})
	}
}

func TestHeartbeat_TheFirstWorkerBackAfterANetworksOutageWaitsForTheOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		waitsAfter := func(id string) bool {
			hb := model.Heartbeat{InstanceID: id, Incarnation: id, CanServe: []string{"s"}}
			_, err := c.Heartbeat(t.Context(), hb)
			require.NoError(t, err)
			return c.View().Fleets.Gathering(model.DefaultGroup)
		}
		waitsAfter("a")
		waitsAfter("b")
		time.Sleep(20 * time.Second)
		assert.True(t, waitsAfter("a"))
		assert.False(t, waitsAfter("b"))
	})
}

func TestHeldHeartbeat_ReplacedRequestIsNoDisconnect(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, hb := inMemory(t, Options{}), model.Heartbeat{InstanceID: "a", Incarnation: "1"}
		first, err := hold(t.Context(), c, hb, "")
		require.NoError(t, err)
		time.AfterFunc(time.Second, func() { _, _ = hold(t.Context(), c, hb, "") })
		began := time.Now()
		_, err = hold(t.Context(), c, hb, first.ETag)
		require.NoError(t, err)
		assert.Equal(t, time.Second, time.Since(began))
		time.Sleep(10 * time.Second)
		assert.False(t, (&holder{c: c, id: "a"}).stale())
	})
}

func TestHeldHeartbeat_TellsACrashFromAMassDisconnect(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for name, c := range map[string]struct {
		// others are how long the other broken connections stay away. The first worker never comes back.
		others []time.Duration
		stop   bool
		// staleAfter is from the break; 11 s is the usual timeout.
		staleAfter time.Duration
	}{
		"alone":                        {nil, false, 3 * time.Second},
		"another is back at once":      {[]time.Duration{0}, false, 3 * time.Second},
		"another comes back late":      {[]time.Duration{3900 * time.Millisecond}, false, 6 * time.Second},
		"two die together":             {[]time.Duration{never}, false, 11 * time.Second},
		"more than a tenth":            {[]time.Duration{0, 0, 0, 0, 0}, false, 11 * time.Second},
		"work that must not run twice": {nil, true, 11 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				service, w := inMemory(t, Options{}), model.DefaultWorkload(model.DefaultGroup)
				w.StopWhenCutOff = c.stop
				_, err := service.Declare(t.Context(), w, DeclareOptions{})
				require.NoError(t, err)
				all := holders(t, service, 40)
				for i, away := range append([]time.Duration{never}, c.others...) {
					all[i].disconnect(away)
				}
				time.Sleep(c.staleAfter - 10*time.Millisecond)
				assert.False(t, all[0].stale())
				time.Sleep(400 * time.Millisecond)
				assert.True(t, all[0].stale())
				for i, away := range c.others {
					assert.Equal(t, away == never, all[i+1].stale())
				}
			})
		})
	}
}

func TestHeartbeat_StallsOnlyIfBehindAndNotAdvancing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		report := func(moving, standing int64) {
			_, err := c.Heartbeat(t.Context(), model.Heartbeat{
				InstanceID: "a", Subscriptions: []string{"moving", "standing", "idle"},
				Work: map[string]model.Work{
					"moving":   {Position: moving, HasPosition: true, BehindSeconds: 900},
					"standing": {Position: standing, HasPosition: true, BehindSeconds: float64(moving + 1)},
					"idle":     {Position: 7, HasPosition: true, BehindSeconds: -1}, "not served": {BehindSeconds: 1e6},
				},
			})
			require.NoError(t, err)
			time.Sleep(5 * time.Second)
		}
		for i := range int64(59) {
			report(i, 42)
		}
		assert.Zero(t, c.reader.Summary().Stalled)
		report(59, 42)
		report(60, 42)
		var order []string
		for _, lag := range c.reader.Lags(model.DefaultGroup, 10) {
			order = append(order, lag.Subscription+" "+strconv.FormatBool(lag.Stalled))
			assert.Len(t, lag.Curve, 32)
		}
		assert.Equal(t, []string{"moving false", "standing true", "idle false"}, order)
		report(61, 43)
		events, err := c.reader.Events(query.EventQuery{Types: []string{"subscription.*"}})
		require.NoError(t, err)
		require.Len(t, events.Items, 2)
		assert.Equal(t, model.EventSubscriptionStallEnded, events.Items[0].Event.Type)
		assert.Equal(t, int64(42), *events.Items[1].Event.Data.Position)
		time.Sleep(time.Minute)
		assert.Empty(t, c.reader.Lags("", 10), "the peer is stale")
	})
}

func TestHeartbeat_CostDoesNotGrowWithTheFleet(t *testing.T) {
	cost := func(workers int) (allocations float64) {
		synctest.Test(t, func(t *testing.T) {
			c, offer := inMemory(t, Options{}), []string{"s{1.." + strconv.Itoa(10*workers) + "}"}
			all := holders(t, c, workers, offer...)
			time.Sleep(2 * time.Second)
			answers := all[0].take()
			hb := model.Heartbeat{InstanceID: "0", Incarnation: "0", CanServe: offer, Follows: int64(c.View().Number)}
			for _, g := range answers[len(answers)-1].List.Grants {
				hb.Subscriptions = append(hb.Subscriptions, g.Subscription)
			}
			require.Len(t, hb.Subscriptions, 10)
			written := c.View().Number
			allocations = testing.AllocsPerRun(20, func() { _, _ = c.Heartbeat(t.Context(), hb) })
			assert.Equal(t, written, c.View().Number)
		})
		return allocations
	}
	assert.InDelta(t, cost(10), cost(300), 10)
}

func hold(ctx context.Context, c *Coordinator, hb model.Heartbeat, seen string) (reply HeartbeatReply, err error) {
	err = c.HeldHeartbeat(ctx, nil, &hb, seen, &reply)
	return reply, err
}

func TestHoldFor_EndsLongHoldsAtCommonInstants(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		time.Sleep(10 * ms)
		for advised, want := range map[time.Duration]time.Duration{
			999 * ms: 999 * ms, 1000 * ms: 990 * ms, 4739 * ms: 4690 * ms, 4740 * ms: 4740 * ms,
			time.Hour: maxHold - 10*ms,
		} {
			assert.Equal(t, want, longPollDuration(&HeartbeatReply{NextHeartbeat: advised}), advised)
		}
	})
}

func TestLifelineOpened_ThePeerShowsHowSoonItsCrashWouldBeNoticed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		who := model.PeerKey{Group: model.DefaultGroup, InstanceID: holders(t, c, 1, "s")[0].id}
		shown := func(who model.PeerKey) string {
			time.Sleep(time.Second)
			p, err := c.reader.Peer(who)
			require.NoError(t, err)
			return fmt.Sprint(p.CrashDetection.By, " ", p.CrashDetection.After)
		}
		assert.Equal(t, "connection 3s", shown(who))
		c.LifelineOpened(t.Context(), who, "an earlier process", true)
		assert.Equal(t, "connection 3s", shown(who))
		c.LifelineOpened(t.Context(), who, who.InstanceID, true)
		assert.Equal(t, "lifeline 1s", shown(who))
		c.LifelineOpened(t.Context(), who, who.InstanceID, false)
		assert.Equal(t, "connection 3s", shown(who))

		plain := model.Heartbeat{Group: "g", InstanceID: "curl"}
		_, err := c.Heartbeat(t.Context(), plain)
		require.NoError(t, err)
		assert.Equal(t, "timeout 15s", shown(plain.Key()))
	})
}
