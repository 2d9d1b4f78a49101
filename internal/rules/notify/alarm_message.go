package notify

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Chats and pagers get the current state of an incident, instead of one message for each event. A message is composed
// only when it is sent, so an event adds nothing while a message about its incident is already queued.

// AlarmKeyOf returns the incident that an event belongs to. It returns zero unless the webhook has a format, and the
// event raises or ends an alarm.
func AlarmKeyOf(w *state.Webhook, e *model.Event) state.AlarmKey {
	alarm := AlarmOf(e.Type)
	switch {
	case w == nil || w.Format == "" || alarm == nil:
		return state.AlarmKey{}
	case e.Data.Incident == "": // a silence has kept the event since before an upgrade
		return state.AlarmKey{Incident: state.InheritedIncident(alarm.Raised, e.Data.Group), Group: e.Data.Group}
	}
	return state.AlarmKey{Incident: e.Data.Incident, Group: e.Data.Group}
}

// mergeIntoQueuedMessage reports whether a message about the incident is already queued, so that no new one is needed.
// If that message has been failing, its retry schedule is reset, as it would be for a new message. It also stops
// being a catch-up message, which could wait for a silence that does not cover the new event.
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
	if old.CatchesUp || old.NextAttemptAt.After(d.Now) && !d.Full() {
		sooner := *old
		sooner.CatchesUp = false
		sooner.NextAttemptAt = d.Now.UTC()
		sooner.FailuresInARow = 0
		d.PutDelivery(&sooner)
	}
	return true
}

// queueFollowUp queues another message if the incident changed while the last one was being sent. Otherwise it queues a
// reminder, if the webhook wants one and nobody has acknowledged the incident.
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
	w := d.Webhooks.Get(sent.WebhookID)
	share := ShareOf(&d.State, w, alarmKey)
	ack := cmp.Or(d.Incidents.Get(alarmKey.Incident), &state.Incident{}).Acknowledgement
	hasNews := len(share.RaisedAfter(sent.ToldThrough, 1)) > 0 || ack != nil && ack.Entry > sent.ToldThrough
	switch every := w.RemindEvery; {
	case share.Total != sent.Told, sent.Told > 0 && hasNews:
		if !mergeIntoQueuedMessage(d, sent.WebhookID, alarmKey) {
			d.PutDelivery(next)
		}
	case every > 0 && sent.Told > 0 && ack == nil && !d.HasUnsent(sent.WebhookID, alarmKey) &&
		d.Deliveries.MessageAbout(sent.WebhookID, alarmKey, state.DeliveryPending) == nil:
		next.Reminder = true
		next.NextAttemptAt = next.NextAttemptAt.Add(every)
		d.PutDelivery(next)
	}
}
