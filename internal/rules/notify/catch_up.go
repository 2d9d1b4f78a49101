package notify

import (
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A chat or pager that was just added, enabled or changed has missed the events of the open alarms, and perhaps the
// ends of those that it knows. So it gets one catch-up message for each alarm, which is dropped if it has nothing new
// to say.

// CatchUpWebhooks queues the catch-up messages. If the ledger entry fills up, the next one continues.
func (r Rules) CatchUpWebhooks(d *state.Draft) {
	for w := range state.Consume(d, d.Webhooks.FirstNeedingCatchUp) {
		for _, alarmKey := range missedAlarms(&d.State, w) {
			r.catchUp(d, w, alarmKey)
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

func missedAlarms(s *state.State, w *state.Webhook) []state.AlarmKey {
	alarmKeys := s.Deliveries.AlarmsReportedOpen(w.ID)
	addOpen := func(group string) {
		for i := range alarms {
			if a := &alarms[i]; (a.IsAboutService() == (group == "") || isAboutBroken(a.Raised)) &&
				a.Open(s, group) > 0 {
				alarmKeys = append(alarmKeys, state.AlarmKey{Alarm: a.Raised, Group: group})
			}
		}
	}
	addOpen("")
	for _, group := range s.Groups().From("") {
		addOpen(group)
	}
	return alarmKeys
}

func (r Rules) catchUp(d *state.Draft, w *state.Webhook, alarmKey state.AlarmKey) {
	alarm := AlarmOf(alarmKey.Alarm)
	open := alarm.Open(&d.State, alarmKey.Group) > 0
	kind := alarm.Ended
	if open {
		kind = alarm.Raised
	}
	e := newestEvent(d, kind, alarmKey.Group)
	pending := d.Deliveries.MessageAbout(w.ID, alarmKey, state.DeliveryPending)
	if pending != nil && open && w.NewReceiver && !pending.ToNewReceiver {
		redirected := *pending
		redirected.ToNewReceiver = true
		d.PutDelivery(&redirected)
	}
	waits := d.HasUnsent(w.ID, alarmKey) || pending != nil
	if waits || !wantsEvent(&d.State, w, &e) || !r.makeRoomInQueue(d, w.ID, state.RankAlarm) {
		return
	}
	message := NewDelivery(d.Now, w.ID, &e, encode(&e), "")
	message.ID = DeliveryID(e.ID+"/"+strconv.FormatUint(d.Number, 10), w.ID)
	message.CreatedAt = d.Now.UTC()
	message.AlarmKey = alarmKey
	message.CatchesUp = true
	message.ToNewReceiver = open && w.NewReceiver
	message.Manual = message.ToNewReceiver // it goes before the scheduled retries
	d.PutDelivery(message)
}

// newestEvent returns a group's newest event of a type. If the journal no longer has it, it returns a substitute
// without details.
func newestEvent(d *state.Draft, t model.EventType, group string) model.Event {
	for events := range eventsOf(&d.State, t, group, 0) {
		if len(events) > 0 {
			return events[0].Decode()
		}
	}
	return model.Event{
		ID: d.ID("evt"), Type: t, Timestamp: d.Now.UTC(), Data: model.EventData{Group: group, Epoch: d.Epoch},
	}
}
