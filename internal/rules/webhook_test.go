package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// sending is a world with endpoints.
func sending(t *testing.T, types map[string][]string) *world {
	t.Helper()
	w := newWorld(t, start, timeout)
	w.rules.Sending = notify.Settings{
		Schedule: []time.Duration{time.Second, time.Minute}, DisableAfter: time.Hour, Queue: 3, Log: 2,
	}
	w.draft.Recipients = w.rules.Notify().Recipients
	w.draft.Open(w.now)
	for id, patterns := range types {
		w.draft.PutWebhook(&state.Webhook{
			ID: id, Enabled: true, EventTypes: patterns, URL: "https://user:secret@" + id + "/hook?key=1",
		})
	}
	w.draft.Close()
	return w
}

// due returns the types of the events that wait for a first attempt to a webhook.
func (w *world) due(webhook string) (types []model.EventType) {
	for place := range w.draft.Unsent.ForWebhook(webhook) {
		types = append(types, w.draft.Event(place).Type)
	}
	return types
}

// tries makes the first attempt that is due, or else the next one of a delivery.
func (w *world) tries(webhook string, success, gone bool) *state.Delivery {
	w.t.Helper()
	s := &notify.AttemptResult{Webhook: webhook, Success: success, Gone: gone, Attempt: state.Attempt{At: w.now}}
	for place := range w.draft.Unsent.ForWebhook(webhook) {
		s.EventKey, s.ID = place, notify.FirstDelivery(&w.draft.State, webhook, place).ID
		break
	}
	if s.ID == "" {
		for one := range w.draft.Deliveries.Waiting(webhook) {
			s.ID, s.Due = one.ID, one.NextAttemptAt
			break
		}
	}
	var one *state.Delivery
	require.NoError(w.t, w.entry(func(d *state.Draft) error { one = w.rules.Notify().RecordAttempt(d, s); return nil }))
	return one
}

func TestRecipients_UsesTheFiltersAtTheTimeOfTheEvent(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"orphans": {"orphan.*"}, "joins": {"peer.joined"}, "all": {"*"}})
	w.beats(0, "a", 1, "s")
	assert.Equal(t, []model.EventType{model.EventPeerJoined}, w.due("joins"))
	assert.Equal(t, w.due("joins"), w.due("all"))
	assert.Empty(t, w.due("orphans"))
	w.leaves(0, "a", time.Hour)
	assert.Equal(t, []model.EventType{model.EventOrphanDetected}, w.due("orphans"))

	one := w.tries("joins", true, false)
	assert.Equal(t, model.EventPeerJoined, one.EventType)
	assert.JSONEq(t, string(w.draft.Event(one.At).JSON), string(one.Event))
	assert.Empty(t, w.due("joins"))
	assert.Len(t, w.due("all"), 3, "nobody else's are touched")
}

func TestRecordAttempt_RetriesOnScheduleThenGivesUp(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"peer.joined"}})
	w.beats(0, "a", 0)
	for _, wait := range []time.Duration{time.Second, time.Minute} {
		assert.Equal(t, w.now.Add(wait), w.tries("e", false, false).NextAttemptAt)
	}
	one := w.tries("e", false, false)
	assert.Equal(t, notify.DeadExhausted, one.Dead)
	assert.Equal(t, 3, one.AttemptCount)
	assert.Equal(t, w.now, w.draft.Webhooks.Get("e").FailingSince)

	w.at(start.Add(time.Hour))
	w.beats(time.Hour, "b", 0)
	w.tries("e", false, false)
	disabled := w.draft.Webhooks.Get("e")
	assert.False(t, disabled.Enabled)
	assert.Equal(t, []string{"webhook.disabled "}, w.says())
	assert.Equal(t, "https://e/[redacted]", w.emitted[0].Data.URL, "without what is secret in it")
	w.beats(time.Hour, "c", 0)
	assert.Empty(t, w.due("e"), "it is sent nothing any more")
}

func TestRecordAttempt_410DisablesAndSuccessClearsFailures(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"peer.joined"}})
	w.beats(0, "a", 0)
	w.tries("e", false, false)
	require.NotZero(t, w.draft.Webhooks.Get("e").FailingSince)
	assert.Empty(t, w.tries("e", true, false).Dead)
	assert.Zero(t, w.draft.Webhooks.Get("e").FailingSince)
	w.beats(0, "b", 0)
	assert.Equal(t, notify.DeadGone, w.tries("e", false, true).Dead)
	assert.False(t, w.draft.Webhooks.Get("e").Enabled)
}

func TestTrimLog_BoundsAWebhooksQueueAndLog(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"peer.joined"}})
	for i := range 5 {
		w.beats(0, fmt.Sprint("w", i), 0)
	}
	assert.Len(t, w.due("e"), 3)
	assert.Equal(t, 2, w.draft.Deliveries.Count("e", "dead"))
	for range 3 {
		w.tries("e", true, false)
	}
	assert.Equal(t, 2, w.draft.Deliveries.Len(), "the newest are kept")
}

func TestForgetEvents_KeepsUnsentEventsUntilTheWebhookIsDeleted(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"peer.joined"}})
	w.beats(0, "a", 0)
	w.beats(0, "b", 0)
	require.NoError(t, w.entry(func(d *state.Draft) error { notify.ForgetEvents(d, 1); return nil }))
	assert.Len(t, w.due("e"), 1)
	assert.Equal(t, 1, w.draft.Deliveries.Count("e", "pending"))
	assert.Equal(t, 2, notify.CountPending(&w.draft.State, "e"))

	require.NoError(t, w.entry(func(d *state.Draft) error {
		gone := *d.Webhooks.Get("e")
		gone.Deleted = true
		d.PutWebhook(&gone)
		return nil
	}))
	assert.Zero(t, w.draft.Webhooks.Len()+w.draft.Unsent.Len()+w.draft.Deliveries.Len())
}

func TestWithhold_SendsOpenOrphansAfterTheSilence(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"orphan.*", "peer.joined"}})
	w.draft.Open(w.now)
	w.draft.PutSilence(&state.Silence{ID: "s", InstanceID: "old-*", Until: start.Add(time.Minute)})
	w.draft.Close()
	for _, id := range []string{"old-1", "old-2"} {
		w.beats(0, id, 1, "work-of-"+id)
		w.leaves(0, id, time.Hour)
	}
	w.beats(0, "new", 1, "work-of-old-1") // takes one over
	assert.Equal(t, []model.EventType{model.EventPeerJoined}, w.due("e"))
	assert.Equal(t, 5, w.draft.Silences.Get("s").Silenced)

	w.status(time.Minute, "new")
	require.Equal(t, 1, w.draft.Deliveries.Count("e", "pending"))
	for one := range w.draft.Deliveries.Waiting("e") {
		assert.Contains(t, string(one.Event), "work-of-old-2")
	}
	assert.Zero(t, w.draft.Withheld.Len())
	w.status(time.Minute+silenceRetention, "new")
	assert.Zero(t, w.draft.Silences.Len())
}

func TestRecipients_RefusedDeliveriesRespectTheLogLimit(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"hangs": {"*"}})
	for i := range 50 {
		w.beats(0, fmt.Sprint("w", i), 1)
	}
	assert.Equal(t, w.rules.Sending.Log, w.draft.Deliveries.Count("hangs", "dead"))
}

func TestFirstDelivery_DoesNotDecodeItsEvent(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"all": {"*"}})
	w.beats(0, "a", 1)
	place := state.EventKey(w.draft.Number, 0)
	w.draft.Event(place).JSON = nil
	assert.Equal(t, notify.DeliveryID(w.emitted[0].ID, "all"), notify.FirstDelivery(&w.draft.State, "all", place).ID)
}
