package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Most messages are queued by an alarm's event. But a chat or pager that was just added, enabled or changed has missed
// those, and an acknowledgement has none. They get one catch-up message for each incident, which is dropped if it has
// nothing new to say.

// CatchUpWebhooks queues the catch-up messages. If the ledger entry fills up, the next one continues.
func (r Rules) CatchUpWebhooks(d *state.Draft) {
	for w := range state.Consume(d, d.Webhooks.FirstNeedingCatchUp) {
		keys := d.Deliveries.ReportedOpen(w.ID)
		for _, open := range d.Incidents.Newest(true).From("") {
			keys = append(keys, state.AlarmKey{Incident: open.ID, Group: open.Group})
		}
		for _, key := range keys {
			r.catchUp(d, w, key)
			if d.Full() {
				return
			}
		}
		done := *d.Webhooks.Get(w.ID)
		done.Behind = false
		done.NewReceiver = false
		d.PutWebhook(&done)
	}
}

// SpreadNews queues a message about each incident that has changed without an event, for the webhooks that know it.
func (r Rules) SpreadNews(d *state.Draft) {
	for old := range state.Consume(d, d.Incidents.FirstWithNews) {
		key := state.AlarmKey{Incident: old.ID, Group: old.Group}
		for id, w := range d.Webhooks.All() {
			last := d.Deliveries.MessageAbout(id, key, state.DeliveryDelivered)
			if last == nil || last.Told == 0 || last.ToldThrough >= old.NewsIn || w.Deleted {
				continue
			}
			r.catchUp(d, w, key)
			if d.Full() {
				return
			}
		}
		told := *old
		told.NewsIn = 0
		d.PutIncident(&told)
	}
}

func (r Rules) catchUp(d *state.Draft, w *state.Webhook, key state.AlarmKey) {
	share := ShareOf(&d.State, w, key)
	isNewToReceiver := share.Total > 0 && w.NewReceiver
	pending := d.Deliveries.MessageAbout(w.ID, key, state.DeliveryPending)
	switch {
	case pending != nil && isNewToReceiver && !pending.ToNewReceiver && !pending.Reminder:
		redirected := *pending
		redirected.ToNewReceiver = true
		d.PutDelivery(&redirected)
		return
	case pending != nil && pending.Reminder:
		d.ForgetDelivery(pending.ID)
	case pending != nil, d.HasUnsent(w.ID, key):
		return
	}
	var e model.Event
	switch last := d.Deliveries.MessageAbout(w.ID, key, state.DeliveryDelivered); {
	case share.Total > 0:
		e = share.eventFor(d)
		if isAboutBroken(e.Type) && !wantsEvent(&d.State, w, withKey(d, e, key)) {
			return
		}
	case last != nil && last.Told > 0 && AlarmOf(last.EventType) != nil:
		e.Type = AlarmOf(last.EventType).Ended
	default:
		return
	}
	if r.makeRoomInQueue(d, w.ID, state.RankAlarm) {
		message := newCatchUp(d, w.ID, withKey(d, e, key))
		message.ToNewReceiver = isNewToReceiver
		message.Manual = isNewToReceiver // it goes before the scheduled retries
		d.PutDelivery(message)
	}
}

// withKey completes an event that only carries a message, and that the journal does not get.
func withKey(d *state.Draft, e model.Event, key state.AlarmKey) *model.Event {
	e.Data.Group, e.Data.Incident = key.Group, key.Incident
	complete, _ := d.TransientEvent(e.Type, e.Data)
	return complete
}

func newCatchUp(d *state.Draft, webhook string, e *model.Event) *state.Delivery {
	message := NewDelivery(d.Now, webhook, e, encode(e), "")
	message.CreatedAt = d.Now.UTC()
	message.AlarmKey = state.AlarmKey{Incident: e.Data.Incident, Group: e.Data.Group}
	message.CatchesUp = true
	return message
}
