package preemption

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/metadata"
)

func TestWatch_AnInterruptionOfASpotInstanceIsHeardWithinFiveSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.AWS{}
		w := watch(t, service, Options{Clouds: []string{AWS}})
		defer w.end()
		pass(time.Hour + time.Second)
		require.Empty(t, w.notices())
		asked := service.Asked()
		assert.Equal(t, 1, count(asked, "/token", time.Time{}), "one token for all of it")
		assert.InDelta(t, 720, count(asked, "/instance-action", time.Time{}), 1)
		assert.InDelta(t, 720, count(asked, "/rebalance", time.Time{}), 1)
		service.Interrupt("terminate", time.Now().Add(2*time.Minute))
		pass(5 * time.Second)
		require.Len(t, w.notices(), 1)
		n := w.notices()[0]
		assert.Equal(t, "spot interruption: terminate", n.What)
		assert.InDelta(t, 118, n.Within.Seconds(), 2)
		assert.Empty(t, w.log.lines())
		before := len(service.Asked())
		pass(time.Minute)
		assert.Len(t, service.Asked(), before, "there is nothing left to ask")
	})
}

func TestWatch_TheTokenIsRenewedBeforeItExpiresAndWhenItIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.AWS{TokenLife: 100 * time.Second}
		var refused int
		var mu sync.Mutex
		w := watch(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			response := &noting{ResponseWriter: rw}
			service.ServeHTTP(response, r)
			mu.Lock()
			if response.status == http.StatusUnauthorized {
				refused++
			}
			mu.Unlock()
		}), Options{Clouds: []string{AWS}})
		defer w.end()
		pass(30 * time.Minute)
		mu.Lock()
		assert.Zero(t, refused, "no question with an expired token")
		mu.Unlock()
		assert.InDelta(t, 20, count(service.Asked(), "/token", time.Time{}), 2)
		service.Forget()
		service.Interrupt("stop", time.Now().Add(2*time.Minute))
		pass(5 * time.Second)
		require.Len(t, w.notices(), 1, "a refused token costs no look")
		mu.Lock()
		assert.Equal(t, 1, refused)
		mu.Unlock()
	})
}

// noting notes the status.
type noting struct {
	http.ResponseWriter
	status int
}

func (n *noting) WriteHeader(status int) {
	n.status = status
	n.ResponseWriter.WriteHeader(status)
}

func TestWatch_ATokenThatCannotBeRenewedIsUsedAsLongAsItIsTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.AWS{TokenLife: 100 * time.Second}
		w := watch(t, service, Options{Clouds: []string{AWS}})
		defer w.end()
		pass(30 * time.Second)
		service.Trouble(func(rw http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodPut && metadata.Failing(http.StatusForbidden)(rw, r)
		})
		pass(62 * time.Second) // it should have been renewed at 90 s
		service.Interrupt("terminate", time.Now().Add(2*time.Minute))
		pass(5 * time.Second)
		assert.Len(t, w.notices(), 1)
	})
}

func TestWatch_ARebalanceRecommendationIsLoggedOnceAndANoticeOnlyIfAskedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.AWS{}
		w := watch(t, service, Options{Clouds: []string{AWS}})
		service.Recommend(time.Now())
		pass(time.Minute)
		assert.Empty(t, w.notices())
		require.Len(t, w.log.lines(), 1)
		assert.Contains(t, w.log.lines()[0], "--drain-on-rebalance")
		for range 100 {
			service.Recommend(time.Now())
			pass(5 * time.Second)
		}
		assert.Len(t, w.log.lines(), 1, "a renewal is no news")
		pass(2 * time.Minute)
		service.Recommend(time.Now())
		pass(time.Hour)
		assert.LessOrEqual(t, len(w.log.lines()), 3)
		assert.Greater(t, len(w.log.lines()), 1, "a new one is")
		assert.Empty(t, w.notices())
		w.end()

		w = watch(t, service, Options{Clouds: []string{AWS}, Rebalance: true})
		defer w.end()
		pass(time.Second)
		assert.Equal(t, []Notice{{Cloud: AWS, What: "rebalance recommendation"}}, w.notices())
	})
}

func TestWatch_APreemptedInstanceIsHeardOfAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.GCP{}
		w := watch(t, service, Options{Clouds: []string{GCP}})
		defer w.end()
		pass(10*time.Minute + 30*time.Second)
		require.Empty(t, w.notices())
		assert.InDelta(t, 11, len(service.Asked()), 1, "it waits there")
		service.Preempt()
		synctest.Wait()
		assert.Equal(t, []Notice{{Cloud: GCP, What: "preempted", Within: 30 * time.Second}}, w.notices())
		assert.Equal(t, 10*time.Minute+30*time.Second, w.at)
		assert.Empty(t, w.log.lines())
	})
}

func TestWatch_APreemptionBetweenTwoQuestionsOrBeforeTheFirstIsNotMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.GCP{}
		w := watch(t, service, Options{Clouds: []string{GCP}})
		pass(61*time.Second + 500*time.Millisecond) // one question is over, and the next one is not yet asked
		service.Preempt()
		pass(time.Second)
		assert.Len(t, w.notices(), 1)
		w.end()
		w = watch(t, service, Options{Clouds: []string{GCP}})
		defer w.end()
		synctest.Wait()
		assert.Len(t, w.notices(), 1, "it was preempted before the agent was there")
	})
}

func TestWatchNamesHostNetworkWhenGKEsMetadataServerLacksThePath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watch(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			rw.Header().Set("Metadata-Flavor", "Google")
			http.NotFound(rw, r)
		}), Options{Clouds: []string{GCP}})
		defer w.end()
		pass(time.Minute)
		require.NotEmpty(t, w.log.lines())
		assert.Contains(t, w.log.lines()[0], "hostNetwork")
	})
}

// A proxy or a captive page answers everything with 200.
func TestWatch_WhoeverIsNotTheMetadataServerIsNotBelieved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		page := http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte("TRUE")) })
		w := watch(t, page, Options{Clouds: []string{AWS, GCP, Azure}})
		defer w.end()
		pass(time.Hour)
		assert.Empty(t, w.notices())
	})
}

func TestWatch_AScheduledEventCountsWhenItTakesThisMachineAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.Azure{Name: "WestNO_0"}
		w := watch(t, service, Options{Clouds: []string{Azure}})
		defer w.end()
		service.Schedule("Preempt", time.Now().Add(time.Minute), "WestNO_1")
		service.Schedule("Freeze", time.Now().Add(15*time.Minute), "WestNO_0")
		service.Schedule("Reboot", time.Now().Add(15*time.Minute), "WestNO_0")
		service.Schedule("Redeploy", time.Now().Add(10*time.Minute), "WestNO_0")
		pass(time.Minute)
		require.Empty(t, w.notices())
		service.Schedule("Terminate", time.Now().Add(5*time.Minute), "WestNO_0")
		service.Schedule("Preempt", time.Now().Add(30*time.Second), "WestNO_1", "westno_0")
		pass(2 * time.Second)
		require.Len(t, w.notices(), 1)
		assert.Equal(t, "Preempt", w.notices()[0].What, "the sooner one")
		assert.InDelta(t, 29, w.notices()[0].Within.Seconds(), 1.1)
		for _, r := range service.Asked() {
			assert.Equal(t, http.MethodGet, r.Method, "nothing is acknowledged")
		}
		assert.Empty(t, w.log.lines())
	})
}

func TestWatch_AnEventThatHasBegunLeavesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.Azure{Name: "vm"}
		service.Schedule("Preempt", time.Time{}, "vm")
		w := watch(t, service, Options{Clouds: []string{Azure}})
		defer w.end()
		synctest.Wait()
		assert.Equal(t, []Notice{{Cloud: Azure, What: "Preempt", Within: time.Second}}, w.notices())
	})
}

// The machine's clock is an hour late or early.
func TestWatch_TheTimeThatIsLeftIsCountedOnTheMetadataServicesClock(t *testing.T) {
	for _, ahead := range []time.Duration{time.Hour, -time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			spot := &metadata.AWS{}
			spot.Ahead(ahead)
			spot.Interrupt("terminate", time.Now().Add(ahead+2*time.Minute))
			w := watch(t, spot, Options{Clouds: []string{AWS}})
			synctest.Wait()
			require.Len(t, w.notices(), 1)
			assert.InDelta(t, 120, w.notices()[0].Within.Seconds(), 1)
			w.end()

			machine := &metadata.Azure{Name: "vm"}
			machine.Ahead(ahead)
			machine.Schedule("Preempt", time.Now().Add(ahead+30*time.Second), "vm")
			w = watch(t, machine, Options{Clouds: []string{Azure}})
			defer w.end()
			synctest.Wait()
			require.Len(t, w.notices(), 1)
			assert.InDelta(t, 30, w.notices()[0].Within.Seconds(), 1)
		})
	}
}

// standIn is what the stand-ins have in common.
type standIn interface {
	http.Handler
	Trouble(func(http.ResponseWriter, *http.Request) bool)
	Asked() []metadata.Request
}

// each is every cloud with a stand-in, and how that gives notice.
func each() map[string]func() (standIn, func()) {
	return map[string]func() (standIn, func()){
		AWS: func() (standIn, func()) {
			s := &metadata.AWS{}
			return s, func() { s.Interrupt("terminate", time.Now().Add(2*time.Minute)) }
		},
		GCP: func() (standIn, func()) {
			s := &metadata.GCP{}
			return s, s.Preempt
		},
		Azure: func() (standIn, func()) {
			s := &metadata.Azure{Name: "vm"}
			return s, func() { s.Schedule("Preempt", time.Now().Add(30*time.Second), "vm") }
		},
	}
}

// Whatever the service does for an hour, it is asked seldom, logged seldomer, and heard within seconds of its recovery.
func TestWatch_AServiceInTroubleIsAskedSeldomAndHeardWhenItRecovers(t *testing.T) {
	flap := 0
	for name, trouble := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"failing":    metadata.Failing(http.StatusServiceUnavailable),
		"throttling": metadata.Failing(http.StatusTooManyRequests),
		"forbidding": metadata.Failing(http.StatusForbidden),
		"refusing":   metadata.Failing(http.StatusUnauthorized),
		"redirecting": func(w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, "/elsewhere", http.StatusFound)
			return true
		},
		"slow":     metadata.Slow,
		"nonsense": func(w http.ResponseWriter, _ *http.Request) bool { _, _ = w.Write([]byte("{")); return true },
		"flapping": func(w http.ResponseWriter, r *http.Request) bool {
			flap++
			return flap/5%2 == 0 && metadata.Failing(http.StatusInternalServerError)(w, r)
		},
	} {
		for cloud, start := range each() {
			t.Run(name+"/"+cloud, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					service, notice := start()
					service.Trouble(trouble)
					w := watch(t, service, Options{Clouds: []string{cloud}})
					defer w.end()
					pass(time.Hour)
					assert.Empty(t, w.notices())
					if lines := len(w.log.lines()); name == "flapping" {
						assert.LessOrEqual(t, lines, 6)
					} else {
						assert.InDelta(t, 6, lines, 1, "every ten minutes")
						// At most each 8 s (10 s with a fifth of jitter), and with a new token or name twice as much.
						assert.LessOrEqual(t, len(service.Asked()), 2*3600/8)
					}
					assert.GreaterOrEqual(t, len(service.Asked()), 3600/70, "it is never given up")
					service.Trouble(nil)
					notice()
					pass(15 * time.Second)
					assert.Len(t, w.notices(), 1)
				})
			})
		}
	}
}

// What a proxy would answer is about another machine.
func TestWatch_NoProxyIsAsked(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	assert.Nil(t, newTransport(&Options{}).Proxy)
}

func TestWatch_AServiceThatIsNotThereEndsWithItsContext(t *testing.T) {
	for cloud := range each() {
		synctest.Test(t, func(t *testing.T) {
			w := watch(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }),
				Options{Clouds: []string{cloud}})
			pass(1500 * time.Millisecond)
			began := time.Now()
			w.end()
			assert.Zero(t, time.Since(began), "in the middle of a question")
			assert.Empty(t, w.log.lines())
		})
	}
}

func TestValidate_WrongOptionsAreNamed(t *testing.T) {
	for want, o := range map[string]Options{
		`"ibm" is none of aws, gcp and azure`:              {Clouds: []string{"ibm"}},
		"aws is named twice":                               {Clouds: []string{AWS, AWS}},
		"--drain-on-rebalance is set without":              {Clouds: []string{GCP}, Rebalance: true},
		"--preemption-endpoint is set without":             {Endpoint: "http://127.0.0.1:1"},
		`--preemption-endpoint: "127.0.0.1:1338" is not a`: {Clouds: []string{AWS}, Endpoint: "127.0.0.1:1338"},
	} {
		assert.ErrorContains(t, o.Validate(), want)
	}
	assert.NoError(t, (&Options{}).Validate())
	assert.NoError(t, (&Options{
		Clouds: []string{AWS, GCP, Azure}, Rebalance: true, Endpoint: "http://127.0.0.1:1338/",
	}).Validate())
}

func TestWatch_AzureGetsTwoMinutesForItsFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &metadata.Azure{Name: "vm"}
		service.Trouble(metadata.Slow)
		w := watch(t, service, Options{Clouds: []string{Azure}})
		defer w.end()
		pass(2 * time.Minute)
		assert.Len(t, service.Asked(), 1)
	})
}
