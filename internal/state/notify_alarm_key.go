package state

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// AlarmKey identifies the incident that a message is about. A chat or pager has at most one queued message for each
// key.
type AlarmKey struct {
	Incident string `json:"incident"`
	Group    string `json:"incident_group"`
}

// UnmarshalJSON turns the key of store format 8 and earlier into that of an inherited incident.
func (t *AlarmKey) UnmarshalJSON(text []byte) error {
	type plain AlarmKey
	type former struct {
		Alarm model.EventType `json:"alarm"`
		Group string          `json:"group"`
	}
	var stored struct {
		plain
		former

		// Later has the key in store formats 5 to 8, unless format 4 had that kind of alarm.
		Later *former `json:"later"`
	}
	err := json.Unmarshal(text, &stored)
	*t = AlarmKey(stored.plain)
	if old := cmp.Or(stored.Later, &stored.former); old.Alarm != "" {
		*t = AlarmKey{InheritedIncident(old.Alarm, old.Group), old.Group}
	}
	return err
}

// IsZero reports whether the key is unset, which means that its event is sent individually, and not as part of an alarm
// message.
func (t AlarmKey) IsZero() bool { return t == AlarmKey{} }

func (r *Unsent) alarmIndexKeys(keys *table.Keys) {
	for i, alarmKey := range r.AlarmKeys {
		if alarmKey.IsZero() {
			continue
		}
		for _, webhook := range r.To[i] {
			keys.Add(webhook, alarmKey.Group, alarmKey.Incident, EventKey(r.Number, i))
		}
	}
}

// alarmIndexKeys generates the index keys that find an alarm's pending message, and its delivered messages, newest
// first. Ledger entries order them, because the clock may have stepped back.
func (r *Delivery) alarmIndexKeys(keys *table.Keys) {
	switch {
	case r.AlarmKey.IsZero():
	case r.Pending():
		keys.Add(r.WebhookID, DeliveryPending, r.AlarmKey.Group, r.AlarmKey.Incident, "")
	case r.Dead == "":
		newest := descending(r.ToldThrough) + descending(uint64(r.FinishedAt.UnixNano()))
		keys.Add(r.WebhookID, DeliveryDelivered, r.AlarmKey.Group, r.AlarmKey.Incident, newest)
	}
}

// AboutAlarms yields the keys of a webhook's unsent events that will become alarm messages.
func (t *UnsentEvents) AboutAlarms(webhook string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.KeysUnder(t.byAlarmKey, webhook) {
			const eventKey = 2 // after the group and the incident
			if !yield(Parts(key)[eventKey]) {
				return
			}
		}
	}
}

// AlarmKeyOf returns the incident of a queued event that will become a message about it, and otherwise zero.
func (t *UnsentEvents) AlarmKeyOf(eventKey string) AlarmKey {
	number, at := parseEventKey(eventKey)
	if r := t.Get(number); r != nil {
		return r.AlarmKeys[at]
	}
	return AlarmKey{}
}

// AboutAlarms yields a webhook's pending deliveries of alarm messages.
func (t *Deliveries) AboutAlarms(webhook string) iter.Seq[*Delivery] {
	return func(yield func(*Delivery) bool) {
		for key := range t.KeysUnder(t.byAlarmKey, webhook, DeliveryPending) {
			if !yield(t.Get(LastPart(key))) {
				return
			}
		}
	}
}

// MessageAbout returns a webhook's pending or newest delivered message about an alarm, depending on status, or nil.
func (t *Deliveries) MessageAbout(webhook string, alarmKey AlarmKey, status string) *Delivery {
	return firstRecord(&t.Table, t.byAlarmKey, webhook, status, alarmKey.Group, alarmKey.Incident)
}

// ReportedOpen returns the incidents that were still open according to the last message that a webhook received about
// them.
func (t *Deliveries) ReportedOpen(webhook string) (open []AlarmKey) {
	for key := range t.KeysUnder(t.byAlarmKey, webhook, DeliveryDelivered) {
		if r := t.Get(LastPart(key)); r.Told > 0 && t.MessageAbout(webhook, r.AlarmKey, DeliveryDelivered) == r {
			open = append(open, r.AlarmKey)
		}
	}
	return open
}

// OldestUnneeded returns a webhook's oldest finished delivery, or nil. It leaves out the last message about an open
// alarm, from which the service knows that the receiver must be told of its end.
func (t *Deliveries) OldestUnneeded(webhook string) *Delivery {
	oldest, _ := t.Span(t.byAge, webhook, DeliveryDead).Last("\xff")
	for key := range t.Span(t.byAge, webhook, DeliveryDelivered).Descending("\xff") {
		if r := t.Get(LastPart(key)); r.Told == 0 || t.MessageAbout(webhook, r.AlarmKey, DeliveryDelivered) != r {
			oldest = max(oldest, key)
			break
		}
	}
	return t.Get(LastPart(oldest))
}

// HasUnsent reports whether an event about an alarm is waiting for its first attempt to a webhook, including the events
// of the ledger entry that is being built.
func (d *Draft) HasUnsent(webhook string, alarmKey AlarmKey) bool {
	for i, to := range d.recipients {
		if d.alarmKeys[i] == alarmKey && slices.Contains(to, webhook) {
			return true
		}
	}
	_, found := d.Unsent.FirstUnder(d.Unsent.byAlarmKey, webhook, alarmKey.Group, alarmKey.Incident, "")
	return found
}

// SetAlarmOfEvent sets the alarm that the event being emitted belongs to. Only the Recipients callback may call it.
func (d *Draft) SetAlarmOfEvent(alarmKey AlarmKey) { d.alarmKeys[len(d.alarmKeys)-1] = alarmKey }
