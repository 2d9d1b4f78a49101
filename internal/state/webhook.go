package state

import (
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Webhook is an endpoint that asked for events. Secrets are stored as they are: signing needs them.
type Webhook struct {
	ID             string            `json:"id"`
	URL            string            `json:"url"`
	EventTypes     []string          `json:"event_types"`
	Groups         []string          `json:"groups,omitempty"`
	Headers        map[string]string `json:"headers,omitempty"`
	Description    string            `json:"description,omitempty"`
	Enabled        bool              `json:"enabled"`
	DisabledReason string            `json:"disabled_reason,omitempty"`
	DisabledAt     time.Time         `json:"disabled_at,omitzero"`
	CreatedAt      time.Time         `json:"created_at"`
	UpdatedAt      time.Time         `json:"updated_at"`
	Secret         string            `json:"secret"`
	// OldSecret signs beside Secret until OldSecretUntil.
	OldSecret      string    `json:"old_secret,omitempty"`
	OldSecretUntil time.Time `json:"old_secret_until,omitzero"`
	// FailingSince is the first failed attempt with no success after it; LastFailureAt lags by up to an hour, so that a
	// failing endpoint's record is not written at every attempt.
	FailingSince  time.Time `json:"failing_since,omitzero"`
	LastFailureAt time.Time `json:"last_failure_at,omitzero"`
	// Deleted: it is gone, and the record stays until its deliveries are.
	Deleted bool `json:"deleted,omitempty"`
}

// Webhooks are the endpoints, in the order of their registration.
type Webhooks struct{ Table[Webhook] }

func newWebhooks() Webhooks {
	t := newTable[Webhook]("webhook")
	t.by(func(w *Webhook, list func(key ...string)) {
		if w.Deleted {
			list()
		}
	})
	return Webhooks{t}
}

// Deleted are the ids of those that are gone and have records left.
func (t *Webhooks) Deleted() iter.Seq[string] { return t.listed(0) }

// PutWebhook writes an endpoint's record.
func (d *Draft) PutWebhook(w *Webhook) { put(d, &d.Webhooks.Table, w.ID, w) }

// ForgetWebhook removes an endpoint's record.
func (d *Draft) ForgetWebhook(id string) { put(d, &d.Webhooks.Table, id, nil) }

// Delivery is an event on its way to an endpoint, once it was attempted, with its own copy of the event.
type Delivery struct {
	ID        string `json:"id"`
	WebhookID string `json:"webhook_id"`
	// At is the event's place in the journal; "" for a test.
	At             string          `json:"at,omitempty"`
	EventID        string          `json:"event_id"`
	EventType      model.EventType `json:"event_type"`
	EventTimestamp time.Time       `json:"event_timestamp"`
	CreatedAt      time.Time       `json:"created_at"`
	// Dead says why it was given up, FinishedAt when it was over.
	Dead          string    `json:"dead,omitempty"`
	NextAttemptAt time.Time `json:"next_attempt_at,omitzero"`
	FinishedAt    time.Time `json:"finished_at,omitzero"`
	Test          bool      `json:"test,omitempty"`
	// Manual: a person waits for the next attempt, which goes before the others.
	Manual bool `json:"manual,omitempty"`
	// Series counts the failed attempts since the delivery was created or last retried by hand.
	Series       int       `json:"series,omitempty"`
	AttemptCount int       `json:"attempt_count,omitempty"`
	Attempts     []Attempt `json:"attempts,omitempty"`
	// Event is the body: encoded once and compact, so that storing it again leaves its bytes as they are.
	Event json.RawMessage `json:"event"`
}

// Attempt is one request to an endpoint.
type Attempt struct {
	At         time.Time     `json:"at"`
	Status     int           `json:"status,omitempty"`
	Duration   time.Duration `json:"duration_ns"`
	Response   string        `json:"response,omitempty"`
	Error      string        `json:"error,omitempty"`
	RetryAfter time.Duration `json:"retry_after_ns,omitempty"`
}

// Pending reports whether another attempt is to be made.
func (r *Delivery) Pending() bool { return r.FinishedAt.IsZero() }

// Deliveries are those that were attempted, by id.
type Deliveries struct{ Table[Delivery] }

const (
	byTurn = iota
	byAge

	countDeliveries = 0
)

// The order of turns: first what a person waits for.
const manually, byItself = "0", "1"

func newDeliveries() Deliveries {
	t := newTable[Delivery]("delivery")
	t.by(func(r *Delivery, list func(key ...string)) { // byTurn
		turn := byItself
		if r.Manual {
			turn = manually
		}
		if r.Pending() {
			list(r.WebhookID, turn, dueKey(r.NextAttemptAt))
		}
	})
	t.by(func(r *Delivery, list func(key ...string)) { list(r.WebhookID, r.Status(), r.age()) }) // byAge
	t.counting(func(r *Delivery, count func(n int, of ...string)) {
		count(1, r.WebhookID, r.Status())
		count(1, r.Status())
		count(len(r.Event), r.WebhookID, r.Status(), "bytes")
	})
	return Deliveries{t}
}

// The statuses of a delivery. A dead one was given up, and can be retried by hand.
const (
	DeliveryPending   = "pending"
	DeliveryDelivered = "delivered"
	DeliveryDead      = "dead"
)

// Status is one of them.
func (r *Delivery) Status() string {
	switch {
	case r.Dead != "":
		return DeliveryDead
	case r.Pending():
		return DeliveryPending
	}
	return DeliveryDelivered
}

// age orders deliveries, the newest first.
func (r *Delivery) age() string { return fmt.Sprintf("%020d", math.MaxInt64-r.CreatedAt.UnixNano()) }

// Waiting are the deliveries of an endpoint that are to be attempted again, in their turn.
func (t *Deliveries) Waiting(webhook string) iter.Seq[*Delivery] {
	return func(yield func(*Delivery) bool) {
		for entry := range t.listed(byTurn, webhook) {
			if !yield(t.Get(lastPart(entry))) {
				return
			}
		}
	}
}

// Newest lists the deliveries of an endpoint in some statuses (none for all), newest first.
func (t *Deliveries) Newest(webhook string, statuses ...string) List[*Delivery] {
	return inStates(t.span(byAge, webhook), statuses, func(key string) (string, *Delivery) {
		return key, t.Get(lastPart(key))
	})
}

// Oldest is the first delivery of an endpoint in one of some statuses; nil for none.
func (t *Deliveries) Oldest(webhook string, statuses ...string) *Delivery {
	oldest := ""
	for _, status := range statuses {
		prefix := before([]string{webhook, status})
		t.indexes[byAge].set.Descend(prefix+"\xff", func(key string) bool {
			if rest, in := strings.CutPrefix(key, prefix); in {
				oldest = max(oldest, rest)
			}
			return false
		})
	}
	return t.Get(lastPart(oldest))
}

// Bytes is the size of the events in an endpoint's deliveries with a status.
func (t *Deliveries) Bytes(webhook, status string) int {
	return t.counted(countDeliveries, webhook, status, "bytes")
}

func lastPart(name string) string { return name[strings.LastIndex(name, sep)+1:] }

// Count counts the deliveries of an endpoint, "" for all, that are "pending", "delivered" or "dead".
func (t *Deliveries) Count(webhook, how string) int {
	if webhook == "" {
		return t.counted(countDeliveries, how)
	}
	return t.counted(countDeliveries, webhook, how)
}

// PutDelivery writes a delivery's record.
func (d *Draft) PutDelivery(r *Delivery) { put(d, &d.Deliveries.Table, r.ID, r) }

// ForgetDelivery removes a delivery's record.
func (d *Draft) ForgetDelivery(id string) { put(d, &d.Deliveries.Table, id, nil) }
