package webhook

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// channel is a service for people, in virtual time.
type channel struct {
	*rig

	hook  Webhook
	began time.Time

	mu sync.Mutex
	// status is the answer, 200 unless set. It takes slowness to arrive.
	status       int
	slowness     time.Duration
	lines, texts []string
	// rejects, if set, is a text that makes the service answer 400.
	rejects string
	// actions and keys are PagerDuty's.
	actions, keys []string
}

func withChannel(t *testing.T, format state.Format, story func(*testing.T, *channel)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &channel{}
		c.rig = newRig(t, func(o *Options) {
			o.Transport = c
			o.RetrySchedule = []time.Duration{time.Hour}
		})
		req := Registration{URL: "http://127.0.0.1:9/", Format: string(format)}
		if format == state.FormatPagerDuty {
			req.RoutingKey = routingKey
		}
		c.hook = c.create(req)
		c.began = time.Now()
		story(t, c)
	})
}

// RoundTrip notes the second of each message that it accepts, and the message's first sentence.
func (c *channel) RoundTrip(r *http.Request) (*http.Response, error) {
	var m struct {
		Text        string
		Action      string `json:"event_action"`
		Key         string `json:"dedup_key"`
		Payload     struct{ Summary string }
		Attachments []struct {
			Content struct {
				Body []struct{ Inlines []struct{ Text string } }
			}
		}
	}
	err := json.NewDecoder(r.Body).Decode(&m)
	for _, card := range m.Attachments {
		for _, block := range card.Content.Body {
			for _, run := range block.Inlines {
				m.Text += run.Text + "\n"
			}
		}
	}
	sentence, _, _ := strings.Cut(cmp.Or(m.Text, m.Payload.Summary, m.Action), " Cause:")
	sentence, _, _ = strings.Cut(sentence, " New:")
	sentence, _, _ = strings.Cut(sentence, "\n")
	c.mu.Lock()
	status, slowness := cmp.Or(c.status, http.StatusOK), c.slowness
	if c.rejects != "" && strings.Contains(m.Text, c.rejects) {
		status = http.StatusBadRequest
	}
	if status == http.StatusOK {
		c.lines = append(c.lines, fmt.Sprintf("%ds %s", time.Since(c.began)/time.Second, sentence))
		c.texts = append(c.texts, cmp.Or(m.Text, m.Payload.Summary))
		c.actions, c.keys = append(c.actions, m.Action), append(c.keys, m.Key)
	}
	c.mu.Unlock()
	select {
	case <-time.After(slowness):
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(""))}, err
}

func (c *channel) answer(status int, slowness time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status = status
	c.slowness = slowness
}

// after lets time pass, and returns all messages.
func (c *channel) after(d time.Duration) []string {
	time.Sleep(d)
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lines
}

// alarms makes so many subscriptions of a group unserved, a second from now.
func (c *channel) alarms(group string, n int) {
	if n == 0 {
		c.declare(group)
		return
	}
	c.declare(group, fmt.Sprintf("p-{1..%d}", n))
}

func TestNextAlarm_AThousandStallsDelayAnotherGroupByAtMostOnePause(t *testing.T) {
	t.Parallel()
	for _, format := range []state.Format{state.FormatSlack, state.FormatTeams, state.FormatPagerDuty} {
		withChannel(t, format, func(t *testing.T, c *channel) {
			c.timeout = time.Hour // the stalled workers send only one heartbeat
			c.restart()
			plain := c.create(Registration{URL: "http://127.0.0.1:9/", EventTypes: []string{"subscription.stalled"}})
			for i := range 20 {
				c.stall("noisy", 50*i, 50)
				assert.LessOrEqual(t, c.webhook(c.hook.ID).Counts.Pending, 1)
				c.after(10 * time.Millisecond)
			}
			c.alarms("quiet", 1)
			c.after(time.Second + 100*time.Millisecond + pauseAfter(format, http.StatusOK))
			assert.Contains(t, strings.Join(c.texts, "\n"), "quiet is down: 1 subscription is without a worker", format)

			c.after(2 * time.Minute)
			all := strings.Join(c.texts, "\n")
			assert.Contains(t, all, "noisy is down: 1,000 subscriptions are stalled", format)
			assert.Equal(t, 2, strings.Count(all, "noisy is down"), format)
			assert.Equal(t, 1000, c.webhook(plain.ID).Counts.Delivered, "a plain webhook gets every event")
		})
	}
}

func TestAlarmState_PeopleGetTheStateAndNotTheLog(t *testing.T) {
	t.Parallel()
	ended := func(seconds, n int) string {
		return fmt.Sprintf("%ds Ended in g after %[1]d s: %d subscriptions were dismissed or removed.", seconds, n)
	}
	down := func(n int) string { return fmt.Sprintf("g is down: %d subscriptions are without a worker.", n) }
	for name, tc := range map[string]struct {
		format state.Format
		// counts are the alarms in each ten seconds.
		counts []int
		want   []string
	}{
		"an end is one message": {state.FormatSlack, []int{9, 6, 3, 0}, []string{"1s " + down(9), ended(30, 9)}},
		"what stays is told after a minute": {
			state.FormatSlack, []int{9, 6, 3}, []string{"1s " + down(9), "70s " + down(3)},
		},
		"twice as many are told at once": {
			state.FormatSlack, []int{2, 3, 4}, []string{"1s " + down(2), "21s " + down(4)},
		},
		"an equal count is not told again": {state.FormatSlack, []int{4, 5, 4}, []string{"1s " + down(4)}},
		"a new alarm is news": {
			state.FormatSlack, []int{2, 0, 2}, []string{"1s " + down(2), ended(10, 2), "21s " + down(2)},
		},
		"fewer do not page again": {state.FormatPagerDuty, []int{9, 3}, []string{"1s " + down(9)}},
		"the last one resolves":   {state.FormatPagerDuty, []int{9, 3, 0}, []string{"1s " + down(9), "20s resolve"}},
	} {
		withChannel(t, tc.format, func(t *testing.T, c *channel) {
			for _, n := range tc.counts {
				c.alarms("g", n)
				c.after(10 * time.Second)
			}
			assert.Equal(t, tc.want, c.after(2*time.Minute), name)
			assert.Zero(t, c.webhook(c.hook.ID).Counts.Pending, name)
		})
	}
}

func TestFollowUp_AnAlarmThatEndsWhileItsMessageIsUnderWayIsResolved(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatPagerDuty, func(t *testing.T, c *channel) {
		c.answer(http.StatusOK, 5*time.Second)
		c.alarms("g", 1)
		c.after(2 * time.Second)
		c.alarms("g", 0)
		assert.Equal(t, []string{"1s g is down: 1 subscription is without a worker.", "6s resolve"},
			c.after(time.Minute))
	})
}

func TestJoinWaiting_AFailedMessageIsRetriedAtTheNextChange(t *testing.T) {
	t.Parallel()
	for n, want := range map[int][]string{3: {"11s g is down: 3 subscriptions are without a worker."}, 0: nil} {
		withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
			c.answer(http.StatusInternalServerError, 0)
			c.alarms("g", 2)
			c.after(10 * time.Second)
			c.answer(http.StatusOK, 0)
			c.alarms("g", n)
			assert.Equal(t, want, c.after(time.Minute))
			assert.Equal(t, []int{0, 1}, []int{c.webhook(c.hook.ID).Counts.Pending, len(c.deliveries(c.hook.ID))})
		})
	}
}

func TestDue_ASilenceHoldsAnUpdateBackAndItsEndSendsOneMessage(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.alarms("g", 4)
		c.after(10 * time.Second)
		c.alarms("g", 5)
		c.after(10 * time.Second)
		_, err := c.w.CreateSilence(t.Context(), SilenceCreate{Group: "g", Duration: new(3 * time.Minute), Reason: "x"})
		require.NoError(t, err)
		for n := 6; n < 10; n++ {
			c.alarms("g", n)
			c.after(10 * time.Second)
		}
		c.restart()
		assert.Equal(t, []string{
			"1s g is down: 4 subscriptions are without a worker.",
			"200s g is down: 9 subscriptions are without a worker.",
		}, c.after(5*time.Minute))
	})
}

func TestPagerDuty_AnOutageThatIsNoticedInPartsOpensOneIncident(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatPagerDuty, func(t *testing.T, c *channel) {
		c.alarms("g", 4)
		c.serves("g", "p-1")
		c.after(5 * time.Second)
		c.serves("g")
		said := c.after(5 * time.Minute)
		assert.Regexp(t, "g is degraded.*g is down", strings.Join(said, " "))
		assert.Equal(t, []string{"trigger", "trigger"}, c.actions, "the second updates the first")
		assert.Equal(t, c.keys[0], c.keys[1])
	})
}

func TestFollowUp_RemindsUntilTheEndWhichASilenceOnlyDelays(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		_, err := c.w.Patch(t.Context(), c.hook.ID, Patch{RemindEvery: new(2 * time.Minute)})
		require.NoError(t, err)
		c.alarms("g", 1)
		c.after(5 * time.Minute)
		endSilence := c.silence()
		c.after(5 * time.Minute)
		c.alarms("g", 0)
		c.after(time.Minute)
		endSilence()
		const down = "g is down: 1 subscription is without a worker."
		assert.Equal(t, []string{
			"1s " + down, "121s Reminder after 2m: " + down, "241s Reminder after 4m: " + down,
			"660s Ended in g after 10 min: 1 subscription was dismissed or removed.",
		}, c.after(10*time.Minute))
	})
}

func TestDue_AfterARestoreAMessageWaitsForTheWorkers(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	for restored, want := range map[bool]time.Duration{false: 0, true: restoreGrace} {
		records := map[string][]byte{}
		require.NoError(t, state.AddGap(records, state.SkippedRange{LastSkipped: 10}, restored))
		d := state.Draft{State: state.New()}
		require.NoError(t, d.Load(records))
		d.BeginTerm(state.SkippedRange{LastSkipped: 20})
		d.Open(now)
		d.RecordTerm()
		a := alarmState{
			view: &d.State, delivery: new(state.Delivery), webhook: new(state.Webhook), share: notify.Share{Total: 1},
		}
		assert.Equal(t, want, max(a.notBefore().Sub(now), 0))
	}
}

// stall has a worker run so many subscriptions that stall.
func (c *channel) stall(group string, first, n int) {
	hb := model.Heartbeat{Group: group, InstanceID: fmt.Sprint("w", first)}
	for i := range n {
		hb.Subscriptions = append(hb.Subscriptions, fmt.Sprint("s-", first+i))
	}
	_, err := c.c.Heartbeat(c.t.Context(), hb)
	require.NoError(c.t, err)
	require.NoError(c.t, c.c.Change(c.t.Context(), func(d *state.Draft) error {
		for _, name := range hb.Subscriptions {
			stall := &state.Stall{
				Group: group, InstanceID: hb.InstanceID, Subscription: name, Since: c.began.Add(-time.Hour),
				BehindSeconds: 60,
			}
			peers.MarkStalled(d, stall)
		}
		return nil
	}))
}
