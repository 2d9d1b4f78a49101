package webhook

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// program is a receiver of events in virtual time. The service has its default schedule.
type program struct {
	*rig

	hook Webhook

	mu sync.Mutex
	// status is the answer to an event, whose line is its type and its worker.
	status   func(line string) int
	slowness time.Duration
	// calls has the time of each call. lines and arrivals are those of the accepted ones.
	calls, arrivals []time.Time
	lines           []string
	busy, busiest   int
	newest          model.Event // of the accepted ones
}

func withProgram(t *testing.T, adapt func(*Options), story func(*testing.T, *program)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &program{}
		p.answers(http.StatusOK)
		p.rig = newRig(t, func(o *Options) {
			o.Transport = p
			o.RetrySchedule = nil
			if adapt != nil {
				adapt(o)
			}
		})
		p.hook = p.create(Registration{URL: "http://127.0.0.1:9/", EventTypes: []string{"*"}})
		story(t, p)
	})
}

func (p *program) RoundTrip(r *http.Request) (*http.Response, error) {
	var e model.Event
	_ = json.NewDecoder(r.Body).Decode(&e) // a ping has no body
	line := strings.TrimSpace(fmt.Sprint(e.Type, " ", e.Data.InstanceID))
	if r.Method == http.MethodGet {
		line = "ping"
	}
	p.mu.Lock()
	status, slowness := p.status(line), p.slowness
	p.calls = append(p.calls, time.Now())
	if status == http.StatusOK {
		p.lines = append(p.lines, line)
		p.newest = e
		p.arrivals = append(p.arrivals, time.Now())
	}
	p.busy++
	p.busiest = max(p.busiest, p.busy)
	p.mu.Unlock()
	time.Sleep(slowness)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy--
	return &http.Response{StatusCode: status, Body: http.NoBody}, nil
}

func (p *program) answers(status int) { p.answersBy(func(string) int { return status }) }

func (p *program) answersBy(status func(string) int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status = status
}

// after lets time pass, and returns the lines that have arrived since its last call.
func (p *program) after(d time.Duration) (lines []string) {
	time.Sleep(d)
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	lines, p.lines = p.lines, nil
	return lines
}

func (p *program) callTimes() []time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.calls)
}

func (p *program) orphan(kind model.EventType, worker string, cause model.Status) string {
	return deliveryID(p.emit(model.Event{Type: kind, Data: model.EventData{
		Group: "g", InstanceID: worker, Cause: cause, OrphanIDs: []string{worker}, Subscriptions: []string{worker},
	}}), p.hook.ID)
}

func TestNextProbe_AnOpenAlarmIsFirstWithinAMinuteOfAnOutagesEnd(t *testing.T) {
	t.Parallel()
	recoversFrom(t, 8*time.Minute)
}

func TestNextProbe_AlsoAfterThreeHours(t *testing.T) {
	t.Parallel()
	recoversFrom(t, 3*time.Hour)
}

func recoversFrom(t *testing.T, outage time.Duration) {
	t.Helper()
	withProgram(t, func(o *Options) { o.AttemptsPerEndpoint = 1 }, func(t *testing.T, p *program) {
		p.answers(http.StatusServiceUnavailable)
		old := p.orphan(model.EventOrphanDetected, "a", model.StatusDraining)
		p.orphan(model.EventOrphanResolved, "a", model.StatusDraining)
		p.emit(model.Event{Type: model.EventPeerJoined, Data: model.EventData{InstanceID: "b"}})
		p.declare("g", "s")
		p.after(outage)
		calls := p.callTimes()
		for i := 1; i < len(calls); i++ {
			require.Less(t, calls[i].Sub(calls[i-1]), time.Minute)
		}
		assert.LessOrEqual(t, p.delivery(old).FailuresInARow, 9, "probes do not use up the schedule")
		p.answers(http.StatusOK)
		assert.Equal(t, []string{"subscription.unserved", "orphan.detected a", "orphan.resolved a", "peer.joined b"},
			p.after(time.Minute))
	})
}

func TestGoodAt_AReceiverThatRejectsItsProbesStillGetsTheRest(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.answers(http.StatusServiceUnavailable)
		for n := range 5 {
			p.orphan(model.EventOrphanDetected, fmt.Sprint("rejected-", n), model.StatusStale)
		}
		p.after(10 * time.Second)
		p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
		p.after(150 * time.Second)
		p.answersBy(func(line string) int {
			return map[bool]int{true: http.StatusOK, false: http.StatusBadRequest}[line == "orphan.detected a"]
		})
		assert.Equal(t, []string{"orphan.detected a"}, p.after(time.Minute))
	})
}

func TestObstacle_AnEndThatOnlyMetAnOutageIsNotOvertaken(t *testing.T) {
	t.Parallel()
	// However fresh the last probe is, neither it nor a single rejection gives an event up.
	for _, sinceProbe := range []time.Duration{10 * rejectionFreshFor, rejectionFreshFor / 2} {
		withProgram(t, nil, func(t *testing.T, p *program) {
			p.answers(http.StatusInternalServerError)
			about := func(kind model.EventType) {
				p.emit(model.Event{Type: kind, Data: model.EventData{Group: "g", Subscription: "s"}})
			}
			about(model.EventSubscriptionUnserved)
			about(model.EventSubscriptionServed)
			p.after(10 * time.Minute)
			calls := p.callTimes()
			nextProbe := calls[len(calls)-1].Add(probeEvery)
			p.after(time.Until(nextProbe) + sinceProbe)
			rejected := false
			p.answersBy(func(line string) int {
				if line == "subscription.unserved" && !rejected {
					rejected = true
					return http.StatusBadRequest
				}
				return http.StatusOK
			})
			about(model.EventSubscriptionUnserved)
			assert.Equal(t, []string{"subscription.unserved", "subscription.served", "subscription.unserved"},
				p.after(2*time.Minute), "%v after a probe", sinceProbe)
		})
	}
}

func TestNextMissed_AUsersScheduleHoldsUntilTheEndpointWorksOrChanges(t *testing.T) {
	t.Parallel()
	hourly := func(o *Options) { o.RetrySchedule = []time.Duration{time.Hour} }
	for name, mend := range map[string]func(*program){
		"a test":        func(p *program) { _, _ = p.w.Test(p.t.Context(), p.hook.ID) },
		"another event": func(p *program) { p.emit(model.Event{Type: model.EventPeerJoined}) },
		"a new URL": func(p *program) {
			_, _ = p.w.Patch(p.t.Context(), p.hook.ID, Patch{URL: new("http://127.0.0.1:10/")})
		},
	} {
		withProgram(t, hourly, func(t *testing.T, p *program) {
			p.answers(http.StatusBadGateway)
			p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
			p.after(time.Second)
			p.answers(http.StatusOK)
			assert.Empty(t, p.after(5*time.Minute), name)
			mend(p)
			assert.Contains(t, p.after(time.Second), "orphan.detected a", name)
			assert.Zero(t, p.webhook(p.hook.ID).Counts.FailingSince, name)
		})
	}
}

func TestInOrder_AnEndWaitsAtMostAMinuteForARejectedBeginning(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusInternalServerError, http.StatusServiceUnavailable} {
		for _, lasts := range []int{0, 120} {
			withProgram(t, nil, func(t *testing.T, p *program) {
				p.answersBy(func(line string) int {
					return map[bool]int{true: status, false: http.StatusOK}[line == "orphan.detected a"]
				})
				beginning := p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
				traffic := func(seconds int) (lines []string) {
					for range seconds / 5 {
						p.orphan(model.EventOrphanDetected, "other", model.StatusStale)
						lines = append(lines, p.after(5*time.Second)...)
						require.Contains(t, lines[max(len(lines)-2, 0):], "orphan.detected other", "it does not wait")
					}
					return lines
				}
				traffic(lasts)
				const bySchedule = 6
				assert.LessOrEqual(t, p.delivery(beginning).AttemptCount, bySchedule+1+lasts/60)
				p.orphan(model.EventOrphanResolved, "a", model.StatusStale)
				assert.Contains(t, traffic(60), "orphan.resolved a", "%d after %d s", status, lasts)
				assert.Equal(t, notify.DeadExhausted, p.delivery(beginning).Dead)
			})
		}
	}
}

// rollOutWithCrashes replaces 500 pods in six seconds, and returns how late the latest of six crashes has arrived.
func (p *program) rollOutWithCrashes() (latest time.Duration) {
	crashedAt := map[string]time.Time{}
	for i := range 60 {
		require.NoError(p.t, p.c.Change(p.t.Context(), func(d *state.Draft) error {
			for pod := range 8 {
				data := model.EventData{Group: "g", InstanceID: fmt.Sprint(i, "-", pod), Cause: model.StatusDraining}
				d.Emit(model.EventOrphanDetected, data)
				d.Emit(model.EventPeerJoined, data)
				d.Emit(model.EventOrphanResolved, data)
			}
			if id := fmt.Sprint("crash-", i); i%10 == 9 {
				crashedAt["orphan.detected "+id] = d.Now
				d.Emit(model.EventOrphanDetected, model.EventData{Group: "g", InstanceID: id, Cause: model.StatusStale})
			}
			return nil
		}))
		time.Sleep(100 * time.Millisecond)
	}
	lines := p.after(2 * time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	for line, at := range crashedAt {
		require.Contains(p.t, lines, line)
		latest = max(latest, p.arrivals[slices.Index(lines, line)].Sub(at))
	}
	return latest
}

func TestNext_ARolloutCrowdsOutNoCrash(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		slowness           time.Duration
		concurrency, limit int
		drops              bool
	}{{time.Second, 0, 4, true}, {100 * time.Millisecond, 0, 4, true}, {100 * time.Millisecond, 32, 32, false}} {
		withProgram(t, func(o *Options) { o.QueueLimit = 200 }, func(t *testing.T, p *program) {
			p.slowness = c.slowness
			_, err := p.w.Patch(t.Context(), p.hook.ID, Patch{Concurrency: &c.concurrency})
			require.NoError(t, err)
			assert.LessOrEqual(t, p.rollOutWithCrashes(), c.slowness+100*time.Millisecond)
			counts := p.webhook(p.hook.ID).Counts
			assert.Equal(t, c.drops, counts.Dropped > 0, "%+v", c)
			assert.LessOrEqual(t, counts.Pending, 200+25, "one ledger entry may exceed the limit")
			p.shutDown()
			time.Sleep(time.Second)
			p.mu.Lock()
			defer p.mu.Unlock()
			assert.LessOrEqual(t, p.busiest, c.limit)
		})
	}
}

func TestWithholdEnd_OnlyWhoWasToldOfTheBeginningGetsTheEnd(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.declare("told", "s")
		assert.Equal(t, []string{"subscription.unserved"}, p.after(2*time.Second))
		endSilence := p.silence()
		p.declare("untold", "s")
		p.after(2 * time.Second)
		p.declare("untold")
		p.declare("told")
		assert.Empty(t, p.after(time.Minute))
		endSilence()
		assert.Equal(t, []string{"subscription.served"}, p.after(time.Second))
	})
}

func TestInOrder_ManyRejectedBeginningsDelayNoOtherSubscription(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.answers(http.StatusBadRequest)
		about := func(kind model.EventType, n int) {
			p.emit(model.Event{Type: kind, Data: model.EventData{Group: "g", Subscription: fmt.Sprint("s<", n)}})
		}
		for n := range 50 {
			about(model.EventSubscriptionUnserved, n)
		}
		p.after(time.Second / 2)
		p.answersBy(func(line string) int {
			return map[bool]int{true: http.StatusOK, false: http.StatusBadRequest}[line == "subscription.served"]
		})
		about(model.EventSubscriptionServed, 49)
		about(model.EventSubscriptionServed, 50)
		assert.Len(t, p.after(time.Second), 1)
		assert.Len(t, p.after(time.Minute), 1)
		assert.Equal(t, 1, p.webhook(p.hook.ID).Counts.Dead)
	})
}

func TestTrimLog_KeepsTheLastMessageAboutAnOpenAlarm(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.opts.LogLimit = 2
		c.restart()
		c.alarms("g", 1)
		for range 3 {
			c.after(5 * time.Second)
			_, err := c.w.Test(t.Context(), c.hook.ID)
			require.NoError(t, err)
		}
		endSilence := c.silence()
		c.alarms("g", 0)
		c.after(5 * time.Second)
		endSilence()
		assert.Contains(t, strings.Join(c.after(time.Minute), "\n"), "Ended in g")
	})
}

func TestPing_IsSentEachMinuteUnlessTheBusIsDownAndIsNeverQueued(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		ping := p.create(Registration{URL: "http://127.0.0.1:9/ping", Format: "ping"})
		assert.Equal(t, []string{"ping", "ping", "ping"}, p.after(150*time.Second), "the webhook for * gets none")
		p.c.BusDown(assert.AnError)
		assert.Empty(t, p.after(29*time.Second))
		assert.Equal(t, []string{"bus.unavailable"}, p.after(5*time.Minute))
		assert.Equal(t, assert.AnError.Error(), p.events(model.EventBusUnavailable)[0].Data.Reason)
		p.c.BusUp()
		assert.Equal(t, []string{"bus.unavailable_ended", "ping"},
			slices.Sorted(slices.Values(p.after(30*time.Second))))
		p.answers(http.StatusBadGateway)
		before := len(p.callTimes())
		p.after(3 * time.Minute)
		assert.Len(t, p.callTimes(), before+3)
		assert.NotZero(t, p.webhook(ping.ID).Counts.FailingSince)
		assert.Empty(t, p.deliveries(ping.ID))
	})
}
