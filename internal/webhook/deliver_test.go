package webhook

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

func verifySignature(t *testing.T, secret string, got received) {
	t.Helper()
	wh, err := standardwebhooks.NewWebhook(secret)
	require.NoError(t, err)
	require.NoError(t, wh.Verify(got.body, got.header))
}

func TestRun_EventIsDeliveredSigned(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, func(_ int, w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("thanks\n")) })
	r := newRig(t, func(o *Options) { o.UserAgent = "coordsvc/1.2.3" })
	hook := r.create(Registration{
		URL:     strings.Replace(rc.URL, "://", "://user:hunter2@", 1) + "/in?token=abc",
		Headers: map[string]string{"X-Team": "orders"},
	})
	eventID := r.raise(1)

	got := rc.next(t)
	verifySignature(t, hook.Secret, got)
	id := got.header.Get("webhook-id")
	assert.Equal(t, deliveryID(eventID, hook.ID), id)
	assert.Equal(t, string(r.delivery(id).Event), string(got.body), "the body is the event as committed, byte for byte")
	assert.Equal(t, "/in?token=abc", got.path)
	assert.Equal(t, "application/json", got.header.Get("Content-Type"))
	assert.Equal(t, "coordsvc/1.2.3", got.header.Get("User-Agent"))
	assert.Equal(t, "orders", got.header.Get("X-Team"))
	assert.Equal(t, "Basic dXNlcjpodW50ZXIy", got.header.Get("Authorization"))

	d := r.awaitDelivery(id, state.DeliveryDelivered)
	assert.Equal(t, hook.ID, d.WebhookID)
	assert.Equal(t, eventID, d.EventID)
	assert.Equal(t, model.EventOrphanDetected, d.EventType)
	assert.Equal(t, string(got.body), string(d.Event))
	require.Len(t, d.Attempts, 1)
	assert.Equal(t, 200, d.Attempts[0].Status)
	assert.Equal(t, `thanks\n`, d.Attempts[0].Response)
	assert.Empty(t, d.Attempts[0].Error)
	assert.True(t, d.NextAttemptAt.IsZero())
	assert.False(t, d.FinishedAt.IsZero())
	shown := r.webhook(hook.ID)
	assert.Equal(t, Counts{Delivered: 1}, shown.Counts)
	assert.NotContains(t, shown.URL, "hunter2")
	assert.Equal(t, redacted, shown.Headers["X-Team"])

	logs := r.logs.String()
	for _, secret := range []string{"hunter2", "token=abc", hook.Secret, "X-Team"} {
		assert.NotContains(t, logs, secret)
	}
}

func TestRun_FailedAttemptsAreRepeatedUnderTheSameID(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(500, 302, 200))
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL})
	id := deliveryID(r.raise(1), hook.ID)
	first := rc.next(t)
	for range 2 {
		again := rc.next(t)
		assert.Equal(t, id, again.header.Get("webhook-id"))
		assert.Equal(t, string(first.body), string(again.body))
		verifySignature(t, hook.Secret, again)
	}
	d := r.awaitDelivery(id, state.DeliveryDelivered)
	require.Equal(t, 3, d.AttemptCount)
	assert.Equal(t, []int{500, 302, 200}, []int{d.Attempts[0].Status, d.Attempts[1].Status, d.Attempts[2].Status})
	assert.True(t, r.webhook(hook.ID).Counts.FailingSince.IsZero(), "a success ends the failing")
}

func TestRun_ExhaustedDeliveryIsDeadUntilRetriedByHand(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(500, 500, 500, 500, 500, 200))
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL})
	id := deliveryID(r.raise(1), hook.ID)
	d := r.awaitDelivery(id, state.DeliveryDead)
	assert.Equal(t, notify.DeadExhausted, d.Dead)
	assert.Equal(t, 4, d.AttemptCount, "one attempt and three retries")
	assert.False(t, r.webhook(hook.ID).Counts.FailingSince.IsZero())
	assert.Equal(t, 1, r.webhook(hook.ID).Counts.Dead)

	d, err := r.w.Retry(t.Context(), id)
	require.NoError(t, err)
	assert.Equal(t, state.DeliveryPending, d.Status())
	d = r.awaitDelivery(id, state.DeliveryDelivered)
	assert.Equal(t, 6, d.AttemptCount, "a retry begins a fresh schedule and keeps the old attempts")
	for range 6 {
		assert.Equal(t, id, rc.next(t).header.Get("webhook-id"))
	}
}

func TestRun_GoneDisablesTheEndpoint(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(410, 200))
	r := newRig(t, nil)
	hook := r.create(Registration{
		URL: strings.Replace(rc.URL, "://", "://u:p@", 1) + "/x?token=abc", EventTypes: []string{"orphan.*"},
	})
	id := deliveryID(r.raise(1), hook.ID)
	d := r.awaitDelivery(id, state.DeliveryDead)
	assert.Equal(t, notify.DeadGone, d.Dead)
	r.await("webhook.disabled", func() bool { return len(r.events(model.EventWebhookDisabled)) == 1 })
	event := r.events(model.EventWebhookDisabled)[0]
	assert.Equal(t, hook.ID, event.Data.WebhookID)
	assert.Equal(t, rc.URL+"/[redacted]", event.Data.URL, "only the host")
	assert.Equal(t, "the receiver answered 410 Gone", event.Data.Reason)
	assert.Positive(t, event.Data.Epoch)
	v := r.webhook(hook.ID)
	assert.False(t, v.Enabled)
	assert.Equal(t, "the receiver answered 410 Gone", v.DisabledReason)
	_, err := r.w.Retry(t.Context(), id)
	require.ErrorIs(t, err, ErrWebhookDisabled)

	enabled := true
	v, err = r.w.Patch(t.Context(), hook.ID, Patch{Enabled: &enabled})
	require.NoError(t, err)
	assert.True(t, v.Enabled)
	assert.Empty(t, v.DisabledReason)
	_, err = r.w.Retry(t.Context(), id)
	require.NoError(t, err)
	r.awaitDelivery(id, state.DeliveryDelivered)
}

func TestRun_RetryAfterHoldsTheEndpoint(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, func(n int, w http.ResponseWriter, _ *http.Request) {
		if n == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	r := newRig(t, func(o *Options) { o.AttemptsPerEndpoint = 1 })
	hook := r.create(Registration{URL: rc.URL})
	id := deliveryID(r.raise(1), hook.ID)
	first := rc.next(t)
	r.await("the refusal to be recorded", func() bool { return r.delivery(id).AttemptCount == 1 })
	assert.Equal(t, time.Second, r.delivery(id).Attempts[0].RetryAfter)
	r.raise(2)
	for range 2 {
		assert.GreaterOrEqual(t, rc.next(t).at.Sub(first.at), time.Second,
			"nothing comes before the receiver asked for it")
	}
}

func TestRun_EndpointsDoNotHoldEachOtherUp(t *testing.T) {
	t.Parallel()
	slow := newReceiver(t, hang)
	quick := newReceiver(t, nil)
	r := newRig(t, func(o *Options) { o.SharedAttempts, o.Timeout = 2, time.Hour })
	for range 8 {
		r.create(Registration{URL: slow.URL})
	}
	hook := r.create(Registration{URL: quick.URL, Groups: []string{"quick"}})
	for n := range 10 {
		r.raise(n)
	}
	// Every hanging endpoint has its own slot taken, and all shared ones are.
	for range 10 {
		slow.next(t)
	}
	event := orphanEvent(99)
	event.Data.Group = "quick"
	id := r.emit(event)
	quick.next(t)
	r.awaitDelivery(deliveryID(id, hook.ID), state.DeliveryDelivered)
}

func TestRun_AttemptsOfOneEndpointAreBounded(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	entered := make(chan struct{}, 100)
	rc := newReceiver(t, func(int, http.ResponseWriter, *http.Request) {
		entered <- struct{}{}
		<-release
	})
	r := newRig(t, func(o *Options) { o.AttemptsPerEndpoint = 3 })
	hook := r.create(Registration{URL: rc.URL})
	for n := range 8 {
		r.raise(n)
	}
	for range 3 {
		heard(t, entered)
	}
	r.await("all to be queued", func() bool { return r.webhook(hook.ID).Counts.Pending == 8 })
	assert.Empty(t, entered, "a fourth attempt would be one too many")
	close(release)
	r.await("all to be delivered", func() bool { return r.webhook(hook.ID).Counts.Delivered == 8 })
}

func TestRun_FullQueueStoresDeadDeliveries(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	rc := newReceiver(t, func(int, http.ResponseWriter, *http.Request) { <-release })
	r := newRig(t, func(o *Options) { o.QueueLimit = 3 })
	hook := r.create(Registration{URL: rc.URL})
	var ids []string
	for n := range 5 {
		ids = append(ids, deliveryID(r.raise(n), hook.ID))
	}
	for _, id := range ids[3:] {
		d := r.awaitDelivery(id, state.DeliveryDead)
		assert.Equal(t, notify.DeadQueueFull, d.Dead)
		assert.Zero(t, d.AttemptCount)
		assert.NotEmpty(t, d.Event)
	}
	close(release)
	for _, id := range ids[:3] {
		r.awaitDelivery(id, state.DeliveryDelivered)
	}
	_, err := r.w.Retry(t.Context(), ids[4])
	require.NoError(t, err)
	r.awaitDelivery(ids[4], state.DeliveryDelivered)
}

func TestTestSend(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(200, 500))
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL, Disabled: true})
	d, err := r.w.Test(t.Context(), hook.ID)
	require.NoError(t, err)
	assert.True(t, d.Test)
	got := rc.next(t)
	verifySignature(t, hook.Secret, got)
	assert.Equal(t, d.ID, got.header.Get("webhook-id"))
	assert.Contains(t, string(got.body), `"type":"webhook.test"`)
	r.awaitDelivery(d.ID, state.DeliveryDelivered)

	d, err = r.w.Test(t.Context(), hook.ID)
	require.NoError(t, err)
	d = r.awaitDelivery(d.ID, state.DeliveryDead)
	assert.Equal(t, 1, d.AttemptCount, "a test is attempted once")
	assert.True(t, r.webhook(hook.ID).Counts.FailingSince.IsZero(), "a failed test does not count against the endpoint")
	assert.Empty(t, r.events(model.EventWebhookTest), "tests are in no journal")
	_, err = r.w.Test(t.Context(), "wh_none")
	require.ErrorIs(t, err, model.ErrNotFound)
}

func TestRotateSecret_RotatedSecretSignsForTheOverlap(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL})
	rotated, err := r.w.RotateSecret(t.Context(), hook.ID, RotateSecret{})
	require.NoError(t, err)
	assert.NotEqual(t, hook.Secret, rotated.Secret)
	assert.WithinDuration(t, time.Now().Add(24*time.Hour), rotated.OldSecretExpiresAt, time.Minute)
	r.raise(1)
	got := rc.next(t)
	verifySignature(t, hook.Secret, got)
	verifySignature(t, rotated.Secret, got)

	none := time.Duration(0)
	last, err := r.w.RotateSecret(t.Context(), hook.ID, RotateSecret{Secret: publicSecret, Overlap: &none})
	require.NoError(t, err)
	assert.True(t, last.OldSecretExpiresAt.IsZero())
	r.raise(2)
	got = rc.next(t)
	verifySignature(t, publicSecret, got)
	assert.Len(t, strings.Fields(got.header.Get("webhook-signature")), 1)

	tooLong := 8 * 24 * time.Hour
	_, err = r.w.RotateSecret(t.Context(), hook.ID, RotateSecret{Overlap: &tooLong, Secret: "x"})
	assert.ElementsMatch(t, []string{"/secret", "/overlap_seconds"}, pointers(err))
}

func TestSecrets_RotatedSecretExpiresOnTime(t *testing.T) {
	t.Parallel()
	until := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	w := &state.Webhook{Secret: "new", OldSecret: "old", OldSecretUntil: until}
	assert.Equal(t, []string{"new", "old"}, signingSecrets(w, until.Add(-1)))
	assert.Equal(t, []string{"new"}, signingSecrets(w, until))
	assert.Equal(t, []string{"new"}, signingSecrets(w, until.Add(1)))
}

func TestRun_DisabledEndpointHoldsItsQueue(t *testing.T) {
	t.Parallel()
	soon := func(o *Options) { o.RetrySchedule = []time.Duration{time.Second} }
	withProgram(t, soon, func(t *testing.T, p *program) {
		setEnabled := func(enabled bool) {
			_, err := p.w.Patch(t.Context(), p.hook.ID, Patch{Enabled: &enabled})
			require.NoError(t, err)
		}
		p.answers(http.StatusInternalServerError)
		id := p.orphan(model.EventOrphanDetected, "a", model.StatusStale)
		p.after(100 * time.Millisecond)
		require.Equal(t, 1, p.delivery(id).AttemptCount)

		setEnabled(false)
		p.answers(http.StatusOK)
		p.orphan(model.EventOrphanDetected, "b", model.StatusStale)
		assert.Empty(t, p.after(5*time.Second), "the retry is due, but the endpoint is disabled")
		setEnabled(true)
		assert.Equal(t, []string{"orphan.detected a"}, p.after(2*time.Second), "b happened while it was disabled")
	})
}

func TestRun_FailingEndpointIsDisabledWithAnEvent(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(500))
	r := newRig(t, func(o *Options) { o.DisableAfter = time.Nanosecond })
	hook := r.create(Registration{URL: rc.URL})
	r.raise(1)
	r.await("the endpoint to be disabled", func() bool { return !r.webhook(hook.ID).Enabled })
	assert.Contains(t, r.webhook(hook.ID).DisabledReason, "no attempt has succeeded since")
	r.await("webhook.disabled", func() bool { return len(r.events(model.EventWebhookDisabled)) == 1 })
}

func TestRun_AReceiverThatThrottlesUsesUpTheScheduleOnlyIfItTakesNothing(t *testing.T) {
	t.Parallel()
	for takesOthers, attempts := range map[bool]int{true: 6, false: 3} {
		var r *rig
		var throttled atomic.Value
		var refusals atomic.Int32
		rc := newReceiver(t, func(_ int, w http.ResponseWriter, request *http.Request) {
			id := request.Header.Get("webhook-id")
			throttled.CompareAndSwap(nil, id)
			if throttled.Load() != id || refusals.Add(1) > 5 {
				return
			}
			if takesOthers {
				r.raise(1 + int(refusals.Load()))
			}
			w.WriteHeader(http.StatusTooManyRequests)
		})
		r = newRig(t, func(o *Options) {
			o.RetrySchedule = []time.Duration{time.Millisecond}
			o.AttemptsPerEndpoint = 1
		})
		hook := r.create(Registration{URL: rc.URL})
		id := deliveryID(r.raise(1), hook.ID)
		r.await("its end",
			func() bool { return r.delivery(id).AttemptCount > 0 && !new(r.delivery(id)).Pending() })
		assert.Equal(t, attempts, r.delivery(id).AttemptCount)
	}
}
