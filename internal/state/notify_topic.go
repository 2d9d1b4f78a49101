package state

import (
	"encoding/json"
	"iter"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Topic is one kind of alarm in one group. A webhook with a format has at most one waiting message for each.
type Topic struct {
	// Alarm is the type of event that raises it.
	Alarm model.EventType `json:"alarm"`
	Group string          `json:"group"`
}

// storedTopic hides the newer alarms from version c0572bf, whose sender would panic. It sends their events instead.
type storedTopic struct {
	plainTopic

	Later *plainTopic `json:"later,omitempty"`
}

type plainTopic Topic

// MarshalJSON implements json.Marshaler.
func (t Topic) MarshalJSON() ([]byte, error) {
	knownThen := []model.EventType{
		"", model.EventSubscriptionUnserved, model.EventSubscriptionStalled, model.EventSubscriptionConflict,
		model.EventRolloutFailing, model.EventSubscriptionOrphaned, model.EventSubscriptionOverdue,
		model.EventSubscriptionStuck,
	}
	if !slices.Contains(knownThen, t.Alarm) {
		return json.Marshal(storedTopic{Later: new(plainTopic(t))})
	}
	return json.Marshal(plainTopic(t))
}

// UnmarshalJSON leaves a topic zero if this version does not know its alarm.
func (t *Topic) UnmarshalJSON(text []byte) error {
	var stored storedTopic
	err := json.Unmarshal(text, &stored)
	*t = Topic(stored.plainTopic)
	if stored.Later != nil && slices.Contains(model.EventTypes(), stored.Later.Alarm) {
		*t = Topic(*stored.Later)
	}
	return err
}

// IsZero is true for an event that is sent by itself.
func (t Topic) IsZero() bool { return t == Topic{} }

func (r *Unsent) topicKeys(keys *table.Keys) {
	for i, topic := range r.Topics {
		if topic.IsZero() {
			continue
		}
		for _, webhook := range r.To[i] {
			keys.Add(webhook, topic.Group, string(topic.Alarm), EventKey(r.Number, i))
		}
	}
}

// topicKeys sorts the delivered messages of a topic, the newest first.
func (r *Delivery) topicKeys(keys *table.Keys) {
	switch {
	case r.Topic.IsZero():
	case r.Pending():
		keys.Add(r.WebhookID, DeliveryPending, r.Topic.Group, string(r.Topic.Alarm), "")
	case r.Dead == "":
		newest := descending(uint64(r.FinishedAt.UnixNano()))
		keys.Add(r.WebhookID, DeliveryDelivered, r.Topic.Group, string(r.Topic.Alarm), newest)
	}
}

// WithTopic yields the keys of a webhook's unsent events that stand for a topic.
func (t *UnsentEvents) WithTopic(webhook string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.KeysUnder(t.byTopic, webhook) {
			const eventKey = 2 // after the group and the alarm
			if !yield(Parts(key)[eventKey]) {
				return
			}
		}
	}
}

// HasTopic reports whether WithTopic yields an event.
func (t *UnsentEvents) HasTopic(eventKey string) bool {
	number, at := parseEventKey(eventKey)
	r := t.Get(number)
	return r != nil && !r.Topics[at].IsZero()
}

// WithTopic yields a webhook's pending deliveries that stand for a topic.
func (t *Deliveries) WithTopic(webhook string) iter.Seq[*Delivery] {
	return func(yield func(*Delivery) bool) {
		for key := range t.KeysUnder(t.byTopic, webhook, DeliveryPending) {
			if !yield(t.Get(LastPart(key))) {
				return
			}
		}
	}
}

// About returns a webhook's pending or newest delivered message about a topic, or nil.
func (t *Deliveries) About(webhook string, topic Topic, status string) *Delivery {
	return firstRecord(&t.Table, t.byTopic, webhook, status, topic.Group, string(topic.Alarm))
}

// ToldOpen returns the topics whose last message to a webhook has said that their alarm is open.
func (t *Deliveries) ToldOpen(webhook string) (topics []Topic) {
	for key := range t.KeysUnder(t.byTopic, webhook, DeliveryDelivered) {
		if r := t.Get(LastPart(key)); r.Told > 0 && t.About(webhook, r.Topic, DeliveryDelivered) == r {
			topics = append(topics, r.Topic)
		}
	}
	return topics
}

// OldestUnneeded returns a webhook's oldest finished delivery, or nil. It leaves out the last message about an open
// alarm, from which the service knows that the receiver must be told of its end.
func (t *Deliveries) OldestUnneeded(webhook string) *Delivery {
	oldest, _ := t.Span(t.byAge, webhook, DeliveryDead).Last("\xff")
	for key := range t.Span(t.byAge, webhook, DeliveryDelivered).Down("\xff") {
		if r := t.Get(LastPart(key)); r.Told == 0 || t.About(webhook, r.Topic, DeliveryDelivered) != r {
			oldest = max(oldest, key)
			break
		}
	}
	return t.Get(LastPart(oldest))
}

// HasUnsent reports whether an event of a topic waits for its first attempt. It includes the open ledger entry.
func (d *Draft) HasUnsent(webhook string, topic Topic) bool {
	for i, to := range d.recipients {
		if d.topics[i] == topic && slices.Contains(to, webhook) {
			return true
		}
	}
	_, found := d.Unsent.FirstUnder(d.Unsent.byTopic, webhook, topic.Group, string(topic.Alarm), "")
	return found
}

// SetTopic makes the event that is being emitted stand for a topic. Only Recipients may call it.
func (d *Draft) SetTopic(topic Topic) { d.topics[len(d.topics)-1] = topic }
