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

// Sending is how events are sent to endpoints.
type Sending struct {
	// Schedule holds the waits between attempts; after the last a delivery is given up.
	Schedule []time.Duration
	// DisableAfter is how long an endpoint may fail before it is disabled.
	DisableAfter time.Duration
	// Queue bounds what waits for one endpoint, Log what is kept of its deliveries that are over.
	Queue, Log int
}

// Why a delivery is given up.
const (
	DeadExhausted = "attempts_exhausted"
	DeadQueueFull = "queue_full"
	DeadGone      = "gone"
)

// Recipients says to which endpoints an event is to be sent, as filters and silences stand now.
func (r *Rules) Recipients(d *state.Draft, e *model.Event, text json.RawMessage, place string) (to []string) {
	for id, w := range d.Webhooks.All() {
		if wants(w, e) {
			to = append(to, id)
		}
	}
	if len(to) == 0 {
		return nil
	}
	if s := silencing(d, e); s != nil {
		withhold(d, s, e, text, place, len(to))
		return nil
	}
	return slices.DeleteFunc(to, func(id string) bool {
		full := Waiting(&d.State, id) >= r.Sending.Queue ||
			d.Deliveries.Bytes(id, "pending") >= byteBudget(r.Sending.Queue)
		if full && !d.Full() {
			dead := NewDelivery(d.Now, id, e, text, place)
			finish(d, dead, DeadQueueFull)
			d.Refused++
			d.PutDelivery(dead)
			r.trimLog(d, id)
		}
		return full
	})
}

// Waiting counts what an endpoint is yet to be sent, or sent again.
func Waiting(s *state.State, webhook string) int {
	return s.Dues.Count(webhook) + s.Deliveries.Count(webhook, "pending")
}

// wants reports whether an endpoint asked for an event. Events of no group fit whatever the groups are.
func wants(w *state.Webhook, e *model.Event) bool {
	if !w.Enabled || w.Deleted || len(w.Groups) > 0 && e.Data.Group != "" && !slices.Contains(w.Groups, e.Data.Group) {
		return false
	}
	return slices.ContainsFunc(w.EventTypes, func(pattern string) bool {
		return model.MatchEventType(pattern, e.Type)
	})
}

// DeliveryID is that of an event on its way to an endpoint: the same on every attempt of every leader.
func DeliveryID(event, webhook string) string {
	sum := sha256.Sum256([]byte(event + "\x00" + webhook))
	return "msg_" + strings.ToLower(base32.HexEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16]))
}

// NewDelivery is an event that is to be sent to an endpoint at once.
func NewDelivery(
	now time.Time, webhook string, e *model.Event, text json.RawMessage, place string,
) *state.Delivery {
	return &state.Delivery{
		ID: DeliveryID(e.ID, webhook), WebhookID: webhook, At: place, EventID: e.ID, EventType: e.Type,
		EventTimestamp: e.Timestamp, CreatedAt: e.Timestamp, NextAttemptAt: now.UTC(), Event: text,
	}
}

func finish(d *state.Draft, r *state.Delivery, dead string) {
	r.Dead, r.FinishedAt, r.NextAttemptAt, r.Manual = dead, d.Now.UTC(), time.Time{}, false
}

// AttemptResult is an attempt, and what became of it.
type AttemptResult struct {
	Webhook string
	// ID is that of the delivery, Place the event's, for a first attempt.
	ID, Place string
	// Due is when the attempt was due: a delivery that is due at another time was retried by hand meanwhile.
	Due     time.Time
	Attempt state.Attempt
	// Success and Gone are by the answer; Next is when to try again, if the schedule allows it.
	Success, Gone bool
	// Jitter is in [0, 1).
	Jitter float64
}

// Record takes down an attempt, and what it means for its delivery and its endpoint. It returns the delivery; nil
// where it is gone.
func (r *Rules) Record(d *state.Draft, s *AttemptResult) *state.Delivery {
	w := d.Webhooks.Get(s.Webhook)
	one := attempted(d, s)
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
	case superseded: // it stays due as the person asked
	case s.Gone:
		one.Series++
		finish(d, one, DeadGone)
	default:
		r.tryAgain(d, one, s)
	}
	d.PutDelivery(one)
	r.updateEndpoint(d, w, one, s)
	r.trimLog(d, w.ID)
	return one
}

// trimLog removes the oldest finished deliveries of an endpoint beyond the limit, as far as the entry has room.
func (r *Rules) trimLog(d *state.Draft, id string) {
	log := &d.Deliveries
	for !d.Full() && (log.Count(id, "delivered")+log.Count(id, "dead") > r.Sending.Log ||
		log.Bytes(id, "delivered")+log.Bytes(id, "dead") > byteBudget(r.Sending.Log)) {
		d.ForgetDelivery(log.Oldest(id, "delivered", "dead").ID)
	}
}

// maxAttempts bounds the record of a delivery that is retried by hand again and again.
const maxAttempts = 100

// attempted is the delivery of an attempt: its record, or a new one where it was the first.
func attempted(d *state.Draft, s *AttemptResult) *state.Delivery {
	if old := d.Deliveries.Get(s.ID); old != nil {
		one := *old
		return &one
	}
	if !slices.Contains(slices.Collect(d.Dues.To(s.Place)), s.Webhook) {
		return nil
	}
	d.RemoveDue(s.Place, s.Webhook)
	return FirstDelivery(&d.State, s.Webhook, s.Place)
}

// FirstDelivery is an event that an endpoint is to be sent for the first time.
func FirstDelivery(s *state.State, webhook, place string) *state.Delivery {
	emitted := s.Event(place)
	e := model.Event{ID: emitted.ID, Type: emitted.Type, Timestamp: emitted.Timestamp}
	return NewDelivery(e.Timestamp, webhook, &e, emitted.JSON, place)
}

// jitterShare is the largest share of a wait that is added: enough to spread a herd, never earlier than promised.
const jitterShare = 0.1

// tryAgain sets when a delivery is due again, or gives it up. A receiver's Retry-After can only make the wait longer.
func (r *Rules) tryAgain(d *state.Draft, one *state.Delivery, s *AttemptResult) {
	one.Series++
	one.Manual = false
	if one.Test || one.Series > len(r.Sending.Schedule) {
		finish(d, one, DeadExhausted)
		return
	}
	wait := max(r.Sending.Schedule[one.Series-1], s.Attempt.RetryAfter)
	one.NextAttemptAt = d.Now.Add(wait + time.Duration(s.Jitter*jitterShare*float64(wait))).UTC()
}

// updateEndpoint notes in an endpoint's record what an attempt says of it. A test never counts as a failure.
func (r *Rules) updateEndpoint(d *state.Draft, old *state.Webhook, one *state.Delivery, s *AttemptResult) {
	w, now := *old, d.Now.UTC()
	switch {
	case !w.Enabled, one.Test && !s.Gone:
		return
	case s.Gone:
		r.disable(d, &w, "the receiver answered 410 Gone")
		return
	case s.Success && w.FailingSince.IsZero():
		return
	case s.Success:
		w.FailingSince, w.LastFailureAt = time.Time{}, time.Time{}
	case w.FailingSince.IsZero() || now.Sub(w.LastFailureAt) > r.Sending.quiet():
		w.FailingSince, w.LastFailureAt = now, now
	case !now.Before(w.FailingSince.Add(r.Sending.DisableAfter)):
		w.LastFailureAt = now
		r.disable(d, &w, "no attempt has succeeded since "+w.FailingSince.Format(time.RFC3339))
		return
	case now.Sub(w.LastFailureAt) >= time.Hour:
		w.LastFailureAt = now
	default:
		return
	}
	d.PutWebhook(&w)
}

// quiet: failures further apart than this, twice the longest wait, are not one stretch of failing.
func (s *Sending) quiet() time.Duration {
	longest := 24 * time.Hour
	for _, wait := range s.Schedule {
		longest = max(longest, wait)
	}
	return 2 * longest
}

// disable stops sending to an endpoint: it failed for too long, or said that it is gone.
func (*Rules) disable(d *state.Draft, w *state.Webhook, reason string) {
	w.Enabled, w.DisabledReason, w.DisabledAt, w.UpdatedAt = false, reason, d.Now.UTC(), d.Now.UTC()
	d.PutWebhook(w)
	d.Emit(model.EventWebhookDisabled, model.EventData{
		WebhookID: w.ID, URL: PublicURL(w.URL), Reason: reason,
	})
}

// PublicURL is fit for events and logs: no credentials, no query.
func PublicURL(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return "[redacted]"
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}).String()
}

// forgetWebhooks removes what is left of endpoints that are gone.
func (*Rules) forgetWebhooks(d *state.Draft) {
	for _, id := range slices.Collect(d.Webhooks.Deleted()) {
		firstDue := func() string {
			for place := range d.Dues.For(id) {
				return place
			}
			return ""
		}
		for place := range state.Consume(d, firstDue) {
			d.RemoveDue(place, id)
		}
		oldest := func() *state.Delivery { return d.Deliveries.Oldest(id, "pending", "delivered", "dead") }
		for one := range state.Consume(d, oldest) {
			d.ForgetDelivery(one.ID)
		}
		if d.Full() {
			return
		}
		d.ForgetWebhook(id)
	}
}

// ForgetEvents removes the oldest until at most so many are left. What is still to be sent becomes a delivery
// with its own copy.
func (r *Rules) ForgetEvents(d *state.Draft, most int) {
	for number := range state.Consume(d, d.Events.Oldest) {
		if d.Events.Count() <= most && d.Events.Bytes() <= byteBudget(most) {
			return
		}
		for place := range d.Dues.Of(number) {
			for webhook := range d.Dues.To(place) {
				d.RemoveDue(place, webhook)
				d.PutDelivery(FirstDelivery(&d.State, webhook, place))
				if d.Full() {
					return
				}
			}
		}
		d.ForgetOldestEvents()
	}
}
