package webhook

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func orphansOf(worker string, cause model.Status, subs ...string) model.EventData {
	return model.EventData{Group: "g", InstanceID: worker, Cause: cause, Subscriptions: subs}
}

func (p *program) takes(slowness time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.slowness = slowness
}

// During an outage, a subscription moves from v1 to v2, and v2 crashes.
func TestInOrder_AReceiverEndsWithTheTruthAboutASubscription(t *testing.T) {
	t.Parallel()
	left, crashed := orphansOf("v1", model.StatusDraining, "s"), orphansOf("v2", model.StatusStale, "s")
	for _, status := range []int{http.StatusInternalServerError, http.StatusBadGateway} {
		for _, slowness := range []time.Duration{0, 5 * time.Second} {
			for outage := time.Second; outage < 3*time.Minute; outage += 41 * time.Second {
				for _, newURL := range []bool{false, true} {
					withProgram(t, nil, func(t *testing.T, p *program) {
						p.answers(status)
						p.takes(slowness)
						p.emit(model.Event{Type: model.EventOrphanDetected, Data: left})
						p.emit(model.Event{Type: model.EventOrphanResolved, Data: left})
						p.emit(model.Event{Type: model.EventOrphanDetected, Data: crashed})
						p.after(outage)
						p.answers(http.StatusOK)
						p.takes(0)
						within := 2 * time.Minute
						if newURL {
							within = slowness + 2*time.Second
							_, err := p.w.Patch(t.Context(), p.hook.ID, Patch{URL: new("http://127.0.0.1:10/")})
							require.NoError(t, err)
						}
						assert.Equal(t, []string{"orphan.detected v1", "orphan.resolved v1", "orphan.detected v2"},
							p.after(within), "%d after %v, for %v, new URL: %v", status, slowness, outage, newURL)
					})
				}
			}
		}
	}
}

func TestRetry_SendsTheEarlierEventsFirst(t *testing.T) {
	t.Parallel()
	inOrder := []string{"orphan.detected a", "orphan.resolved a"}
	for name, outage := range map[string]time.Duration{"waiting": 10 * time.Minute, "dead": 5 * time.Hour} {
		schedule := func(o *Options) { o.RetrySchedule = []time.Duration{time.Hour} }
		withProgram(t, schedule, func(t *testing.T, p *program) {
			p.answers(http.StatusBadGateway)
			p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
			end := deliveryID(p.emit(model.Event{
				Type: model.EventOrphanResolved, Data: orphansOf("a", model.StatusStale, "a"),
			}), p.hook.ID)
			retry := func() []string {
				p.after(time.Second)
				_, err := p.w.Retry(t.Context(), end)
				require.NoError(t, err)
				return p.after(time.Second)
			}
			p.after(outage)
			calls := len(p.callTimes())
			assert.Empty(t, retry(), name)
			assert.Len(t, p.callTimes(), calls+1, "%s: the end waits, because its beginning has failed again", name)
			p.answers(http.StatusOK)
			assert.Equal(t, inOrder, retry(), name)
			assert.Equal(t, inOrder[1:], retry(), "%s: what has arrived is not repeated", name)
		})
	}
}

func TestGiveUpOvertaken_KeepsTheOtherSubscriptionsOfAnEvent(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.mu.Lock()
		p.status = func(line string) int {
			if line == "orphan.detected v1" {
				return http.StatusBadRequest
			}
			return http.StatusOK
		}
		p.mu.Unlock()
		both := orphansOf("v1", model.StatusStale, "s", "u")
		both.Uncovered, both.OrphanIDs = both.Subscriptions, []string{"orp_s", "orp_u"}
		p.emit(model.Event{Type: model.EventOrphanDetected, Data: both})
		p.emit(model.Event{Type: model.EventOrphanResolved, Data: orphansOf("v1", model.StatusStale, "s")})
		require.Equal(t, []string{"orphan.resolved v1"}, p.after(2*time.Minute))
		p.answers(http.StatusOK)
		require.Equal(t, []string{"orphan.detected v1"}, p.after(time.Hour))
		got := &p.newest.Data
		assert.Equal(t, [][]string{{"u"}, {"u"}, {"orp_u"}},
			[][]string{got.Subscriptions, got.Uncovered, got.OrphanIDs})
	})
}

func TestRecordAttempt_AFormerURLCannotDisableTheWebhook(t *testing.T) {
	t.Parallel()
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.answers(http.StatusGone)
		p.takes(5 * time.Second)
		p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
		p.after(time.Second)
		p.answers(http.StatusOK)
		_, err := p.w.Patch(t.Context(), p.hook.ID, Patch{URL: new("http://127.0.0.1:10/")})
		require.NoError(t, err)
		assert.Equal(t, []string{"orphan.detected a"}, p.after(10*time.Second))
	})
}

// The crashed pod has taken the work of twenty pods, whose events are at the end of the queue.
func TestInOrder_ACrashInARolloutPassesItsPriorityOn(t *testing.T) {
	t.Parallel()
	const pods, predecessors = 5000, 20
	withProgram(t, nil, func(t *testing.T, p *program) {
		p.takes(100 * time.Millisecond)
		var subs []string
		for first := 0; first < pods; first += 100 {
			require.NoError(t, p.c.Change(t.Context(), func(d *state.Draft) error {
				for pod := first; pod < first+100; pod++ {
					subs = append(subs, fmt.Sprint("s", pod))
					d.Emit(model.EventOrphanDetected, orphansOf(strconv.Itoa(pod), model.StatusDraining, subs[pod]))
					d.Emit(model.EventOrphanResolved, orphansOf(strconv.Itoa(pod), model.StatusDraining, subs[pod]))
				}
				return nil
			}))
		}
		crash := orphansOf("crashed", model.StatusStale, subs[pods-predecessors:]...)
		p.emit(model.Event{Type: model.EventOrphanDetected, Data: crash})
		lines := p.after(2 * time.Second)
		require.Contains(t, lines, "orphan.detected crashed")
		before := lines[:slices.Index(lines, "orphan.detected crashed")]
		for pod := pods - predecessors; pod < pods; pod++ {
			assert.Contains(t, before, fmt.Sprint("orphan.resolved ", pod))
		}
		p.shutDown()
		time.Sleep(time.Second)
	})
}
