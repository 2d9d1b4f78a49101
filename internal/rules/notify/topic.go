package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// People get the state of an alarm, and not each of its events. So an event adds no message while one about its topic
// waits: that one is worded only when it is sent.

// TopicOf returns the topic of an event for a webhook. It is zero unless the webhook has a format, and the event raises
// or ends an alarm.
func TopicOf(w *state.Webhook, t model.EventType, group string) state.Topic {
	if w == nil || w.Format == "" {
		return state.Topic{}
	}
	if alarm := AlarmOf(t); alarm != nil {
		return state.Topic{Alarm: alarm.Raised, Group: group}
	}
	return state.Topic{}
}

// joinWaiting reports whether a message about a topic waits. If that message has failed, it gets a fresh schedule, as a
// message of its own would have.
func joinWaiting(d *state.Draft, webhook string, topic state.Topic) (joined bool) {
	if topic.IsZero() {
		return false
	}
	old := d.Deliveries.About(webhook, topic, state.DeliveryPending)
	if old == nil {
		return d.HasUnsent(webhook, topic)
	}
	if old.NextAttemptAt.After(d.Now) && !d.Full() {
		sooner := *old
		sooner.NextAttemptAt = d.Now.UTC()
		sooner.FailuresInARow = 0
		d.PutDelivery(&sooner)
	}
	return true
}

// followUp queues another message if the alarm has changed while one was under way. Those events have joined it too
// late.
func followUp(d *state.Draft, sent *state.Delivery) {
	topic := sent.Topic
	if topic.IsZero() || AlarmOf(topic.Alarm).Open(&d.State, topic.Group) == sent.Told ||
		joinWaiting(d, sent.WebhookID, topic) {
		return
	}
	d.PutDelivery(&state.Delivery{
		ID: DeliveryID(sent.ID, sent.WebhookID), WebhookID: sent.WebhookID, Topic: topic, At: sent.At,
		EventID: sent.EventID, EventType: sent.EventType, EventTimestamp: sent.EventTimestamp, Event: sent.Event,
		CreatedAt: d.Now.UTC(), NextAttemptAt: d.Now.UTC(),
	})
}
