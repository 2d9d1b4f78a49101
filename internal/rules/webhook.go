package rules

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// DeliverySettings control the retries and the queues of webhooks.
type DeliverySettings struct {
	// Schedule lists the waits between attempts. If the attempt after the last wait fails, the delivery is given up.
	Schedule []time.Duration
	// DisableAfter is how long an endpoint may fail before it is disabled.
	DisableAfter time.Duration
	// Queue limits the pending deliveries of one webhook. Log limits how many of its finished deliveries are kept.
	Queue, Log int
}

// The reasons why a delivery is given up.
const (
	DeadExhausted = "attempts_exhausted"
	DeadQueueFull = "queue_full"
	DeadGone      = "gone"
)

// Recipients returns the ids of the webhooks that must receive an event. It applies their filters and the active
// silences. A webhook with a full queue is left out. If the ledger entry has room, that refusal is recorded as a dead
// delivery.
func (r *Rules) Recipients(d *state.Draft, e *model.Event, text json.RawMessage, eventKey string) (to []string) {
	for id, w := range d.Webhooks.All() {
		if wants(w, e) {
			to = append(to, id)
		}
	}
	if len(to) == 0 {
		return nil
	}
	if s := silencing(d, e); s != nil {
		wanted := len(to)
		// A silence must not keep an alert open that was triggered before it.
		to = slices.DeleteFunc(to, func(id string) bool {
			return d.Webhooks.Get(id).Format != state.FormatPagerDuty || raisesAlarm(e.Type)
		})
		withhold(d, s, e, text, eventKey, wanted-len(to))
	}
	return slices.DeleteFunc(to, func(id string) bool {
		full := Waiting(&d.State, id) >= r.Sending.Queue ||
			d.Deliveries.Bytes(id, state.DeliveryPending) >= byteBudget(r.Sending.Queue)
		if full && !d.Full() {
			dead := NewDelivery(d.Now, id, e, text, eventKey)
			finish(d, dead, DeadQueueFull)
			d.Refused++
			d.PutDelivery(dead)
			r.trimLog(d, id)
		}
		return full
	})
}

// Waiting counts a webhook's events that still need a first attempt or a retry.
func Waiting(s *state.State, webhook string) int {
	return s.Unsent.Count(webhook) + s.Deliveries.Count(webhook, state.DeliveryPending)
}

// wants reports whether a webhook subscribes to an event. An event without a group passes any group filter.
func wants(w *state.Webhook, e *model.Event) bool {
	if w.Deleted || len(w.Groups) > 0 && e.Data.Group != "" && !slices.Contains(w.Groups, e.Data.Group) {
		return false
	}
	kind := e.Type
	if w.Format == state.FormatPagerDuty { // it gets only alarms, each with its end
		alarm := AlarmOf(kind)
		if alarm == nil {
			return false
		}
		kind = alarm.Raised
	}
	resolves := kind != e.Type // that waits until the webhook is enabled, or its alert would stay open
	if !w.Enabled && !resolves {
		return false
	}
	return slices.ContainsFunc(w.EventTypes, func(pattern string) bool { return model.MatchEventType(pattern, kind) })
}

// DeliveryID returns the id of an event's delivery to a webhook. It is the same for every attempt and every leader, so
// receivers can drop duplicates.
func DeliveryID(event, webhook string) string {
	sum := sha256.Sum256([]byte(event + "\x00" + webhook))
	return "msg_" + strings.ToLower(base32.HexEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16]))
}

// NewDelivery returns a delivery of an event to a webhook, whose first attempt is due now.
func NewDelivery(
	now time.Time, webhook string, e *model.Event, text json.RawMessage, eventKey string,
) *state.Delivery {
	return &state.Delivery{
		ID: DeliveryID(e.ID, webhook), WebhookID: webhook, At: eventKey, EventID: e.ID, EventType: e.Type,
		EventTimestamp: e.Timestamp, CreatedAt: e.Timestamp, NextAttemptAt: now.UTC(), Event: text,
	}
}

func finish(d *state.Draft, r *state.Delivery, dead string) {
	r.Dead = dead
	r.FinishedAt = d.Now.UTC()
	r.NextAttemptAt = time.Time{}
	r.Manual = false
}

// AttemptResult is the outcome of one attempt to deliver an event.
type AttemptResult struct {
	Webhook string
	// ID identifies the delivery. EventKey identifies its event in the journal, and is needed only for the first
	// attempt.
	ID, EventKey string
	// Due is the time for which this attempt was scheduled. If the delivery's record has another time, an operator has
	// rescheduled it meanwhile.
	Due     time.Time
	Attempt state.Attempt
	// Success is true for a 2xx response. Gone is true for 410, which disables the webhook.
	Success, Gone bool
	// Jitter is a random number in [0, 1). The caller supplies it, because the rules are pure.
	Jitter float64
}

// RecordAttempt stores the result of an attempt, and updates its delivery and its webhook. It returns the delivery. It
// returns nil if the delivery or the webhook has been deleted.
func (r *Rules) RecordAttempt(d *state.Draft, s *AttemptResult) *state.Delivery {
	w := d.Webhooks.Get(s.Webhook)
	one := deliveryOf(d, s)
	if w == nil || one == nil {
		return nil
	}
	superseded := one.AttemptCount > 0 && !one.NextAttemptAt.Equal(s.Due)
	one.AttemptCount++
	one.Attempts = append(slices.Clone(one.Attempts), s.Attempt)
	one.Attempts = one.Attempts[max(0, len(one.Attempts)-maxAttempts):]
	switch {
	case s.Success:
		finish(d, one, "")
	case superseded: // keep the retry that the operator asked for
	case s.Gone:
		one.FailuresInARow++
		finish(d, one, DeadGone)
	default:
		r.scheduleRetry(d, one, s)
	}
	d.PutDelivery(one)
	r.updateEndpoint(d, w, one, s)
	r.trimLog(d, w.ID)
	return one
}

// trimLog deletes a webhook's oldest finished deliveries beyond the limit, until the ledger entry is full.
func (r *Rules) trimLog(d *state.Draft, id string) {
	log := &d.Deliveries
	for !d.Full() && (log.Count(id, state.DeliveryDelivered)+log.Count(id, state.DeliveryDead) > r.Sending.Log ||
		log.Bytes(id, state.DeliveryDelivered)+log.Bytes(id, state.DeliveryDead) > byteBudget(r.Sending.Log)) {
		d.ForgetDelivery(log.Oldest(id, state.DeliveryDelivered, state.DeliveryDead).ID)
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
	d.RemoveUnsent(s.EventKey, s.Webhook)
	return FirstDelivery(&d.State, s.Webhook, s.EventKey)
}

// FirstDelivery builds the delivery for an event's first attempt to a webhook.
func FirstDelivery(s *state.State, webhook, eventKey string) *state.Delivery {
	emitted := s.Event(eventKey)
	e := model.Event{ID: emitted.ID, Type: emitted.Type, Timestamp: emitted.Timestamp}
	return NewDelivery(e.Timestamp, webhook, &e, emitted.JSON, eventKey)
}

// jitterShare is the largest fraction that is randomly added to a wait. It spreads retries out, and never shortens a
// wait.
const jitterShare = 0.1

// scheduleRetry sets the time of a delivery's next attempt, or gives the delivery up. A Retry-After header can only
// lengthen the wait.
func (r *Rules) scheduleRetry(d *state.Draft, one *state.Delivery, s *AttemptResult) {
	one.FailuresInARow++
	one.Manual = false
	if one.Test || one.FailuresInARow > len(r.Sending.Schedule) {
		finish(d, one, DeadExhausted)
		return
	}
	wait := max(r.Sending.Schedule[one.FailuresInARow-1], s.Attempt.RetryAfter)
	one.NextAttemptAt = d.Now.Add(wait + time.Duration(s.Jitter*jitterShare*float64(wait))).UTC()
}

// updateEndpoint tracks how long a webhook has been failing, and disables it if that is too long. A failed test
// delivery does not count.
func (r *Rules) updateEndpoint(d *state.Draft, old *state.Webhook, one *state.Delivery, s *AttemptResult) {
	w := *old
	now := d.Now.UTC()
	switch {
	case !w.Enabled, one.Test && !s.Gone:
		return
	case s.Gone:
		disable(d, &w, "the receiver answered 410 Gone")
		return
	case s.Success && w.FailingSince.IsZero():
		return
	case s.Success:
		w.FailingSince = time.Time{}
		w.LastFailureAt = time.Time{}
	case w.FailingSince.IsZero() || now.Sub(w.LastFailureAt) > r.Sending.maxFailureGap():
		w.FailingSince = now
		w.LastFailureAt = now
	case !now.Before(w.FailingSince.Add(r.Sending.DisableAfter)):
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
func (s *DeliverySettings) maxFailureGap() time.Duration {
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
	d.Emit(model.EventWebhookDisabled, model.EventData{
		WebhookID: w.ID, URL: PublicURL(w), Reason: reason,
	})
}

// PublicURL returns a webhook's URL without credentials and query, so that it is safe in events and logs. With a
// format, the path is a secret too.
func PublicURL(w *state.Webhook) string {
	u, err := url.Parse(w.URL)
	if err != nil {
		return "[redacted]"
	}
	if w.Format != "" {
		return u.Scheme + "://" + u.Host + "/[redacted]"
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}).String()
}

// forgetWebhooks removes the unsent events and the deliveries of each deleted webhook, and then its record.
func forgetWebhooks(d *state.Draft) {
	for _, id := range slices.Collect(d.Webhooks.Deleted()) {
		firstUnsent := func() string {
			for eventKey := range d.Unsent.ForWebhook(id) {
				return eventKey
			}
			return ""
		}
		for eventKey := range state.Consume(d, firstUnsent) {
			d.RemoveUnsent(eventKey, id)
		}
		oldest := func() *state.Delivery {
			return d.Deliveries.Oldest(id, state.DeliveryPending, state.DeliveryDelivered, state.DeliveryDead)
		}
		for one := range state.Consume(d, oldest) {
			d.ForgetDelivery(one.ID)
		}
		if d.Full() {
			return
		}
		d.ForgetWebhook(id)
	}
}

// ForgetEvents deletes the oldest events until the journal is within its limit. An event that a webhook still waits for
// is first copied into a delivery.
func ForgetEvents(d *state.Draft, most int) {
	for number := range state.Consume(d, d.Events.Oldest) {
		if d.Events.Count() <= most && d.Events.Bytes() <= byteBudget(most) {
			return
		}
		for eventKey := range d.Unsent.OfEntry(number) {
			for webhook := range d.Unsent.WebhooksOf(eventKey) {
				d.RemoveUnsent(eventKey, webhook)
				d.PutDelivery(FirstDelivery(&d.State, webhook, eventKey))
				if d.Full() {
					return
				}
			}
		}
		d.ForgetOldestEvents()
	}
}
