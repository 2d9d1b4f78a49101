package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Chats and pagers get the current state of an alarm, instead of one message for each event. A message is composed only
// when it is sent, so an event adds nothing while a message about its alarm is already queued.

// AlarmKeyOf returns the alarm that an event belongs to. It returns zero unless the webhook has a format, and the
// event raises or ends an alarm.
func AlarmKeyOf(w *state.Webhook, t model.EventType, group string) state.AlarmKey {
	if w == nil || w.Format == "" {
		return state.AlarmKey{}
	}
	if alarm := AlarmOf(t); alarm != nil {
		return state.AlarmKey{Alarm: alarm.Raised, Group: group}
	}
	return state.AlarmKey{}
}

// mergeIntoQueuedMessage reports whether a message about the alarm is already queued, so that no new one is needed. If
// that message has been failing, its retry schedule is reset, as it would be for a new message.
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

// clearEarlierEscalation clears Escalated on an alarm's previous message, so that only the newest message says whether
// a second PagerDuty incident is open.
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

// queueFollowUp queues another message if the alarm changed while the last one was being sent. Otherwise it queues a
// reminder, if the webhook wants one.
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
