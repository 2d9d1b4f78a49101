package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// People get the state of an alarm, and not each of its events. So an event adds no message while one about its topic
// waits: that one is worded only when it is sent.

// AlarmKeyOf returns the topic of an event for a webhook. It is zero unless the webhook has a format, and the event
// raises or ends an alarm.
func AlarmKeyOf(w *state.Webhook, t model.EventType, group string) state.AlarmKey {
	if w == nil || w.Format == "" {
		return state.AlarmKey{}
	}
	if alarm := AlarmOf(t); alarm != nil {
		return state.AlarmKey{Alarm: alarm.Raised, Group: group}
	}
	return state.AlarmKey{}
}

// joinWaiting reports whether a message about a topic waits. If that message has failed, it gets a fresh schedule, as a
// message of its own would have.
func mergeIntoQueuedMessage(d *state.Draft, webhook string, alarmKey state.AlarmKey) (joined bool) {
	if alarmKey.IsZero() {
		return false
	}
	old := d.Deliveries.MessageAbout(webhook, alarmKey, state.DeliveryPending)
	if old != nil && old.Reminder { // the new event's message replaces the reminder
		d.ForgetDelivery(old.ID)
		old = nil
	}
	if old == nil {
		return d.HasUnsent(webhook, alarmKey)
	}
	if old.NextAttemptAt.After(d.Now) && !d.Full() {
		sooner := *old
		sooner.NextAttemptAt = d.Now.UTC()
		sooner.FailuresInARow = 0
		d.PutDelivery(&sooner)
	}
	return true
}

// replaceMessage makes a new message about a topic the only one that says whether a second incident is open.
func clearEarlierEscalation(d *state.Draft, sent *state.Delivery) {
	if sent.AlarmKey.IsZero() {
		return
	}
	if last := d.Deliveries.MessageAbout(sent.WebhookID, sent.AlarmKey, state.DeliveryDelivered); last != nil &&
		last.Escalated {
		earlier := *last
		earlier.Escalated = false
		d.PutDelivery(&earlier)
	}
}

// followUp queues another message if the alarm has changed while one was under way. Those events have joined it too
// late. Otherwise it queues the reminder, if the webhook wants one.
func queueFollowUp(d *state.Draft, sent *state.Delivery) {
	alarmKey := sent.AlarmKey
	if alarmKey.IsZero() {
		return
	}
	next := &state.Delivery{
		ID: DeliveryID(sent.ID, sent.WebhookID), WebhookID: sent.WebhookID, AlarmKey: alarmKey, At: sent.At,
		EventID: sent.EventID, EventType: sent.EventType, EventTimestamp: sent.EventTimestamp, Event: sent.Event,
		QueueOrder: sent.QueueOrder, CreatedAt: d.Now.UTC(), NextAttemptAt: d.Now.UTC(),
	}
	switch every := d.Webhooks.Get(sent.WebhookID).RemindEvery; {
	case AlarmOf(alarmKey.Alarm).Open(&d.State, alarmKey.Group) != sent.Told, sent.Told > 0 && hasNews(d, sent):
		if !mergeIntoQueuedMessage(d, sent.WebhookID, alarmKey) {
			d.PutDelivery(next)
		}
	case every > 0 && sent.Told > 0 && !d.HasUnsent(sent.WebhookID, alarmKey) &&
		d.Deliveries.MessageAbout(sent.WebhookID, alarmKey, state.DeliveryPending) == nil:
		next.Reminder = true
		next.NextAttemptAt = next.NextAttemptAt.Add(every)
		d.PutDelivery(next)
	}
}
