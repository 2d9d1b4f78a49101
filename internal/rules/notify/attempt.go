package notify

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// AttemptResult is the outcome of one attempt to deliver an event.
type AttemptResult struct {
	// Webhook is the id of the webhook, and URLNumber says which of its URLs was called.
	Webhook   string
	URLNumber int
	// ID identifies the delivery. EventKey identifies its event in the journal, and is needed only for the first
	// attempt.
	ID, EventKey string
	// Due is the time for which this attempt was scheduled. If the delivery's record has another time, an operator has
	// rescheduled it meanwhile.
	Due     time.Time
	Attempt state.Attempt
	// Sent is as in state.Delivery, or "" if nothing was sent.
	Sent string
	// Success is true for a 2xx response. Gone is true for 410, which disables the webhook.
	Success, Gone bool
	// Throttled is true for 429.
	Throttled bool
	// Skipped is true if the message was not sent because it had nothing new to say. That says nothing about the
	// endpoint's health.
	Skipped bool
	// Extra is true for a retry ahead of schedule because the endpoint works again, as opposed to a probe. Each
	// delivery gets at most one a minute.
	Extra bool
	// HoldUntil is set instead of Attempt if the delivery must wait until an earlier one has been sent.
	HoldUntil time.Time
	// Overtaken has the ids of earlier deliveries that the receiver keeps rejecting. Once this delivery succeeds, they
	// are given up, so that they cannot arrive out of order.
	Overtaken []string
	// These fields describe what a message about an incident has said, and are copied into state.Delivery.
	Told, ToldRank int
	ToldThrough    uint64
	ToldDown       bool
	// Kind is for the incident's timeline.
	Kind state.MessageKind
	// Jitter is a random number in [0, 1). The caller supplies it, because the rules are pure.
	Jitter float64
}

// RecordAttempt stores the result of an attempt, and updates its delivery and its webhook. It returns the delivery. It
// returns nil if the delivery or the webhook has been deleted.
func (r Rules) RecordAttempt(d *state.Draft, s *AttemptResult) *state.Delivery {
	w := d.Webhooks.Get(s.Webhook)
	one := deliveryOf(d, s)
	if w == nil || one == nil {
		return nil
	}
	superseded := d.Deliveries.Get(s.ID) != nil && !one.NextAttemptAt.Equal(s.Due)
	if !s.HoldUntil.IsZero() {
		if !superseded {
			one.NextAttemptAt = s.HoldUntil.UTC()
			one.Manual = false
			d.PutDelivery(one)
		}
		return one
	}
	sameURL, isCurrent := s.URLNumber == one.URLNumber, s.URLNumber == w.URLNumber
	addAttempt(one, s)
	recordMessage(d, w, one, s)
	switch {
	case s.Success:
		one.Told, one.ToldRank = s.Told, s.ToldRank
		one.ToldThrough = s.ToldThrough
		one.ToldDown = s.ToldDown
		finishDelivery(d, one, "")
	case superseded: // keep the retry that the operator asked for
	case !isCurrent && !one.Test: // the URL was replaced during the attempt
		one.NextAttemptAt = d.Now.UTC()
	case s.Gone:
		one.FailuresInARow++
		finishDelivery(d, one, DeadGone)
	case s.Attempt.Early && sameURL:
		one.NextAttemptAt = model.Later(one.NextAttemptAt, d.Now.Add(s.Attempt.RetryAfter).UTC())
	default:
		r.scheduleRetry(d, one, s)
	}
	d.PutDelivery(one)
	if s.Success {
		queueFollowUp(d, one)
		giveUpOvertaken(d, s.Overtaken, one)
	}
	w = updateWebhookWaits(d, w, one, s)
	if !s.Skipped && isCurrent {
		r.updateEndpoint(d, w, one, s)
	}
	r.trimLog(d, w.ID)
	return one
}

// recordMessage adds a call to the timeline of its incident.
func recordMessage(d *state.Draft, w *state.Webhook, one *state.Delivery, s *AttemptResult) {
	if one.AlarmKey.IsZero() || s.Skipped {
		return
	}
	m := state.Message{
		Kind: s.Kind, WebhookID: w.ID, Name: w.Name, Format: w.Format, Owner: w.Owner(), Result: state.MessageFailed,
	}
	if w.Farewell != nil {
		m.WebhookID = w.Farewell.Of
	}
	if s.Success {
		m.Result = state.MessageDelivered
	}
	incidents.AddMessage(d, one.AlarmKey.Incident, m)
}

// updateWebhookWaits stores the pause that the receiver has asked for with Retry-After, and since when an alarm message
// has been failing. It returns the updated webhook.
func updateWebhookWaits(d *state.Draft, old *state.Webhook, one *state.Delivery, s *AttemptResult) *state.Webhook {
	w := *old
	w.AlarmWaitsSince = alarmWaitsSince(d, old, one, s)
	if s.Attempt.RetryAfter > 0 && s.URLNumber == w.URLNumber {
		w.PausedUntil = model.Later(w.PausedUntil, d.Now.Add(s.Attempt.RetryAfter).UTC())
	}
	if w.AlarmWaitsSince.Equal(old.AlarmWaitsSince) && w.PausedUntil.Equal(old.PausedUntil) {
		return old
	}
	d.PutWebhook(&w)
	return &w
}

// addAttempt appends an attempt to a delivery's record. Of consecutive early retries, it keeps only the last, because a
// long outage causes one every minute.
func addAttempt(one *state.Delivery, s *AttemptResult) {
	if one.URLNumber != s.URLNumber { // failures at an earlier URL count for nothing
		one.URLNumber = s.URLNumber
		one.FailuresInARow = 0
		one.RejectedSince = time.Time{}
	}
	if s.Attempt.Rejected && one.RejectedSince.IsZero() {
		one.RejectedSince = s.Attempt.At.UTC()
	}
	kept := len(one.Attempts)
	if kept > 1 && s.Attempt.Early && one.LastAttempt().Early {
		kept--
	}
	one.Attempts = append(slices.Clone(one.Attempts[max(0, kept+1-maxAttempts):kept]), s.Attempt)
	one.AttemptCount++
	one.Sent = cmp.Or(s.Sent, one.Sent)
	if s.Extra {
		one.ExtraAt = s.Attempt.At.UTC()
	}
}

// maxAttempts is how many past attempts a delivery's record lists. Manual retries have no limit, so the list needs one.
const maxAttempts = 100

// deliveryOf returns a copy of the delivery record for an attempt. If this was the first attempt, it creates the
// record, and takes the event out of the webhook's queue.
func deliveryOf(d *state.Draft, s *AttemptResult) *state.Delivery {
	if old := d.Deliveries.Get(s.ID); old != nil {
		one := *old
		return &one
	}
	if !slices.Contains(slices.Collect(d.Unsent.WebhooksOf(s.EventKey)), s.Webhook) {
		return nil
	}
	first := FirstDelivery(&d.State, s.Webhook, s.EventKey)
	d.RemoveUnsent(s.EventKey, s.Webhook)
	return first
}

// jitterShare is the largest fraction that is randomly added to a wait. It spreads retries out, and never shortens a
// wait.
const jitterShare = 0.1

// scheduleRetry sets the time of a delivery's next attempt, or gives the delivery up. A Retry-After header can only
// lengthen the wait.
func (r Rules) scheduleRetry(d *state.Draft, one *state.Delivery, s *AttemptResult) {
	// The endpoint is only throttling, and is not down.
	if s.Throttled && acceptsOtherDeliveries(d.Webhooks.Get(s.Webhook), one) {
		one.FailuresInARow = 0
	}
	one.FailuresInARow++
	one.Manual = false
	if one.Test || one.FailuresInARow > len(r.Schedule) {
		finishDelivery(d, one, DeadExhausted)
		return
	}
	wait := max(r.Schedule[one.FailuresInARow-1], s.Attempt.RetryAfter)
	one.NextAttemptAt = d.Now.Add(wait + time.Duration(s.Jitter*jitterShare*float64(wait))).UTC()
}

// acceptsOtherDeliveries reports whether an endpoint has had a success since a delivery's previous attempt. It is false
// after maxAttempts, so that the retries end.
func acceptsOtherDeliveries(w *state.Webhook, one *state.Delivery) bool {
	if len(one.Attempts) < 2 || one.AttemptCount >= maxAttempts {
		return false
	}
	return w.FailingSince.IsZero() || w.FailingSince.After(one.Attempts[len(one.Attempts)-2].At)
}

// updateEndpoint tracks how long a webhook has been failing, and disables it if that is too long. A failed test
// delivery does not count.
func (r Rules) updateEndpoint(d *state.Draft, old *state.Webhook, one *state.Delivery, s *AttemptResult) {
	w := *old
	now := d.Now.UTC()
	switch {
	case !w.Enabled, one.Test && !s.Gone && !s.Success:
		return
	case s.Gone:
		disable(d, &w, "the receiver answered 410 Gone")
		return
	case s.Success && w.FailingSince.IsZero():
		return
	case s.Success:
		w.FailingSince = time.Time{}
		w.LastFailureAt = time.Time{}
	case w.FailingSince.IsZero() || now.Sub(w.LastFailureAt) > r.maxFailureGap():
		w.FailingSince = now
		w.LastFailureAt = now
	case !now.Before(w.FailingSince.Add(r.DisableAfter)):
		w.LastFailureAt = now
		disable(d, &w, "no attempt has succeeded since "+w.FailingSince.Format(time.RFC3339))
		return
	case now.Sub(w.LastFailureAt) >= time.Hour:
		w.LastFailureAt = now
	default:
		return
	}
	d.PutWebhook(&w)
}

// maxFailureGap returns how far apart two failures may be, and still count as the same outage. It is twice the longest
// retry wait, or two days if that is longer.
func (s *Settings) maxFailureGap() time.Duration {
	longest := 24 * time.Hour
	for _, wait := range s.Schedule {
		longest = max(longest, wait)
	}
	return 2 * longest
}

// disable turns a webhook off, and emits webhook.disabled with the reason.
func disable(d *state.Draft, w *state.Webhook, reason string) {
	w.Enabled = false
	w.DisabledReason = reason
	w.DisabledAt = d.Now.UTC()
	w.UpdatedAt = d.Now.UTC()
	d.PutWebhook(w)
	if w.Deleted {
		return
	}
	d.Emit(model.EventWebhookDisabled, model.EventData{
		WebhookID: w.ID, URL: PublicURL(w), Reason: reason,
	})
}
