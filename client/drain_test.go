package client_test

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func TestDrain_TheEndOfTheContextIsAnnouncedAccompaniedAndSealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		var window time.Duration
		w, end := n.worker(t, client.Options{
			DrainTimeout: 20 * time.Second,
			OnDrain: func(ctx context.Context, _ client.Departure) error {
				deadline, _ := ctx.Deadline()
				window = time.Until(deadline)
				time.Sleep(12 * time.Second)
				return nil
			},
		}, "a")
		w.SetInFlight(4)
		pass(7 * time.Second)
		end()
		<-w.Announced()
		assert.Equal(t, 7*time.Second, time.Since(n.began))
		// What a host says while it drains does not end the drain before OnDrain has returned.
		w.SetSubscriptions(nil)
		w.SetInFlight(0)
		<-w.Done()
		assert.Equal(t, 19*time.Second, time.Since(n.began))
		assert.Equal(t, 20*time.Second, window)
		notices := n.to("/v1/shutdowns")
		require.Len(t, notices, 2)
		assert.NotContains(t, notices[0].body, "finished")
		assert.Equal(t, "graceful", notices[0].body["intent"])
		assert.InDelta(t, 20, notices[0].body["drain_timeout_seconds"], 0.001)
		assert.Equal(t, []string{"invoices"}, names(notices[0].body["subscriptions"]))
		assert.InDelta(t, 4, notices[0].body["in_flight_count"], 0)
		last := notices[1]
		assert.Equal(t, 19*time.Second, last.at)
		assert.Equal(t, true, last.body["finished"])
		assert.Equal(t, []string{"invoices"}, names(last.body["subscriptions"]))
	})
}

func TestDrain_WithoutOnDrainTheWorkerHasFinishedWhenNothingIsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, end := n.worker(t, client.Options{}, "a")
		w.SetInFlight(2)
		pass(time.Second)
		end()
		pass(4 * time.Second)
		w.AddInFlight(-1)
		pass(4 * time.Second)
		w.AddInFlight(-1)
		<-w.Done()
		assert.Equal(t, 9*time.Second, time.Since(n.began))
	})
}

// Whoever still works after its window says so, for it would be taken for gone otherwise.
func TestDrain_AWorkerThatIsOverdueGoesOnBeating(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, end := n.worker(t, client.Options{
			DrainTimeout: 10 * time.Second,
			OnDrain: func(ctx context.Context, _ client.Departure) error {
				<-ctx.Done()
				time.Sleep(19 * time.Second)
				return nil
			},
		}, "a")
		synctest.Wait() // for the first heartbeat, which may otherwise be that of the drain
		end()
		<-w.Done()
		assert.Equal(t, 29*time.Second, time.Since(n.began))
		assert.Len(t, n.beats(), 7)
		assert.Equal(t, []string{"invoices"}, names(n.beats()[5].body["pending"]), "or the service takes it back")
	})
}

// losing is an error that has more to tell.
type losing int

func (l losing) Error() string { return strconv.Itoa(int(l)) }

func (l losing) Metadata() map[string]any { return map[string]any{"lost": int(l)} }

func TestDrain_ADrainThatFailedIsReportedAsSuch(t *testing.T) {
	for name, fails := range map[string]func() error{
		"error": func() error { return fmt.Errorf("messages were lost: %w", losing(2)) },
		"panic": func() error { panic("at the disco") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork("a")
				w, end := n.worker(t, client.Options{OnDrain: func(context.Context, client.Departure) error {
					time.Sleep(time.Second)
					return fails()
				}}, "a")
				end()
				<-w.Done()
				last := n.last(t, "/v1/shutdowns").body
				assert.Equal(t, "health_failure", last["intent"])
				assert.InDelta(t, 0, last["drain_timeout_seconds"], 0)
				assert.Equal(t, []string{"invoices"}, names(last["subscriptions"]))
				assert.NotContains(t, last, "finished", "work may still run")
				if name == "error" {
					assert.Equal(t, object{"lost": 2.0}, last["metadata"])
				}
			})
		})
	}
}

func TestDrain_HandOverReleasesASubscriptionInADrainAndCeaseDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, end := n.worker(t, client.Options{Subscriptions: []string{"quick", "ceased", "slow"}}, "a")
		w.SetInFlight(1)
		end()
		<-w.Announced()
		w.Cease("ceased")
		w.HandOver("quick")
		pass(200 * time.Millisecond)
		beat := n.last(t, "/v1/heartbeats").body
		assert.Equal(t, []string{"slow"}, names(beat["subscriptions"]))
		assert.Equal(t, []string{"ceased", "slow"}, names(beat["pending"]))
	})
}

func TestDrain_ADepartureWithoutAWindowIsSaidOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{}, "a")
		pass(time.Second)
		w.Drain(client.Departure{Intent: client.HealthFailure, Metadata: map[string]any{"exit_code": 3}})
		w.Drain(client.Departure{Intent: client.Graceful})
		<-w.Done()
		notices := n.to("/v1/shutdowns")
		require.Len(t, notices, 1)
		assert.Equal(t, "health_failure", notices[0].body["intent"])
		assert.Equal(t, object{"exit_code": 3.0}, notices[0].body["metadata"])
		assert.Len(t, n.beats(), 1)
	})
}

func TestDrain_AServiceThatIsAwayHoldsTheEndUpNoLongerThanTheFarewell(t *testing.T) {
	for name, hangs := range map[string]bool{"refuses": false, "hangs": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n.hang("a", hangs)
				var ended time.Time
				w, end := n.worker(t, client.Options{
					FarewellTimeout: time.Second,
					OnDrain: func(context.Context, client.Departure) error {
						time.Sleep(5 * time.Second)
						ended = time.Now()
						return nil
					},
				}, "a")
				end()
				<-w.Done()
				assert.LessOrEqual(t, time.Since(ended), time.Second)
			})
		})
	}
}

func TestDrain_AServiceThatComesBackDuringTheDrainIsToldWhatIsLeftOfTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		w, end := n.worker(t, client.Options{OnDrain: func(context.Context, client.Departure) error {
			time.Sleep(20 * time.Second)
			return nil
		}}, "a")
		end()
		pass(10 * time.Second)
		n.set("a", func(r request) (int, any) {
			if time.Since(n.began) < 12*time.Second {
				return http.StatusServiceUnavailable, object{}
			}
			return serving(nil)(r)
		})
		<-w.Done()
		notices := n.to("/v1/shutdowns")
		left := notices[len(notices)-2].body["drain_timeout_seconds"]
		assert.InDelta(t, 17.5, left, 1)
	})
}

func TestDrain_AnOperatorsRequestToDrainIsFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", serving(func() object {
			return object{"directives": []object{{"type": "new one"}, {"type": "drain"}}}
		}))
		asked := &calls{}
		w, _ := n.worker(t, client.Options{
			OnDirective: func(_ context.Context, d client.Directive) { asked.add(d.Type) },
			OnDrain: func(_ context.Context, d client.Departure) error {
				asked.add(string(d.Intent))
				pass(20 * time.Second)
				return nil
			},
		}, "a")
		<-w.Done()
		assert.ElementsMatch(t, []string{"new one", "drain", "maintenance"}, asked.all(), "each once")
		assert.Equal(t, "maintenance", n.to("/v1/shutdowns")[0].body["intent"])
	})
}

func TestDrain_ADrainThatEndsWithWorkInFlightIsNotFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, end := n.worker(t, client.Options{}, "a")
		w.SetInFlight(3)
		end()
		<-w.Done()
		assert.NotContains(t, n.last(t, "/v1/shutdowns").body, "finished")
	})
}

func TestDrain_ADrainNamesWhatOnClaimIsBeginning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", serving(func() object {
			return object{"claims": []object{{"id": "c", "subscription": "stock", "ready": true}}}
		}))
		w, end := n.worker(t, client.Options{OnClaim: func(ctx context.Context, _ client.Claim) error {
			<-ctx.Done()
			return nil
		}}, "a")
		pass(time.Second)
		end()
		<-w.Done()
		assert.Equal(t, []string{"invoices", "stock"}, names(n.to("/v1/shutdowns")[0].body["subscriptions"]))
	})
}

func TestDrain_APatientDrainAnnouncesAnHourAndReportsWorkAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, end := n.worker(t, client.Options{
			PatientDrain: true,
			OnDrain: func(context.Context, client.Departure) error {
				time.Sleep(time.Second)
				return nil
			},
		}, "a")
		pass(time.Second)
		end()
		<-w.Done()
		assert.EqualValues(t, 3600, n.to("/v1/shutdowns")[0].body["drain_timeout_seconds"])
		assert.Subset(t, n.beats()[1].body,
			object{"pending": []any{"invoices"}, "in_flight_count": 1.0, "progress": 0.0})
	})
}

func TestDrain_AJobRetriesItsResultOnlyUntilTheNextRunIsNear(t *testing.T) {
	refusing := func(request) (int, any) {
		return http.StatusUnauthorized, object{"type": "urn:coordsvc:problem:unauthorized", "status": 401}
	}
	for name, c := range map[string]struct {
		service      func(request) (int, any)
		within, want time.Duration
	}{
		"a daily job":     {nil, 25 * time.Hour, 2 * time.Minute},
		"a frequent job":  {nil, time.Minute, 15 * time.Second},
		"a refused token": {refusing, 25 * time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			n.set("a", c.service)
			w := startOn(t, n, client.Options{NextRunWithin: c.within})
			w.Drain(client.Departure{})
			<-w.Done()
			assert.Equal(t, c.want, time.Since(n.began), name)
		})
	}
}
