package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// EntryEvents holds the events of one ledger entry. They are stored in the same write as the changes that they report,
// so none is lost or repeated.
type EntryEvents struct {
	Events []Event `json:"events"`
}

// MarshalRecord joins the events' texts. An encoder would parse each of them again.
func (r *EntryEvents) MarshalRecord() []byte {
	texts := make([][]byte, len(r.Events))
	for i := range r.Events {
		texts[i] = r.Events[i].JSON
		if skipped := r.Events[i].Skipped; skipped > 0 {
			texts[i] = fmt.Appendf(nil, `%s,"skipped":%d`, texts[i], skipped)
		}
	}
	return slices.Concat([]byte(`{"events":[{"event":`), bytes.Join(texts, []byte(`},{"event":`)), []byte(`}]}`))
}

// Event is a stored event. Its JSON field holds the exact text that webhooks and streams receive.
type Event struct {
	JSON json.RawMessage `json:"event"`
	// Skipped counts the earlier events of the same ledger entry that the journal has dropped. So an event keeps its
	// index: its position in the record, plus Skipped.
	Skipped int `json:"skipped,omitempty"`

	// These fields repeat parts of the JSON, so that filters need not parse it.
	ID         string          `json:"-"`
	Type       model.EventType `json:"-"`
	Group      string          `json:"-"`
	InstanceID string          `json:"-"`
	Timestamp  time.Time       `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (e *Event) UnmarshalJSON(text []byte) error {
	var stored struct {
		Event   json.RawMessage `json:"event"`
		Skipped int             `json:"skipped"`
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	var fields struct {
		ID        string          `json:"id"`
		Type      model.EventType `json:"type"`
		Timestamp time.Time       `json:"timestamp"`
		Data      struct {
			Group      string `json:"group"`
			InstanceID string `json:"instance_id"`
		} `json:"data"`
	}
	if err := json.Unmarshal(stored.Event, &fields); err != nil {
		return err
	}
	*e = Event{
		JSON: stored.Event, ID: fields.ID, Type: fields.Type, Group: fields.Data.Group,
		InstanceID: fields.Data.InstanceID, Timestamp: fields.Timestamp, Skipped: stored.Skipped,
	}
	return nil
}

// Decode returns the complete event.
func (e *Event) Decode() model.Event {
	var decoded model.Event
	if err := json.Unmarshal(e.JSON, &decoded); err != nil {
		panic(err) // cannot happen: Emit wrote this JSON, or Load has parsed it
	}
	return decoded
}

// Events is the journal: the table of events, keyed by ledger entry number.
type Events struct {
	Table[*EntryEvents]

	byFilter, byGroup table.Index
	filterCounts      table.Tally
}

func newEvents() Events {
	t := Events{Table: newTable[EntryEvents]("event", timesStay)}
	// The event webhook.disabled contains the webhook's URL, which may be a secret.
	encryptIf(&t.Table, func(r *EntryEvents) bool {
		return slices.ContainsFunc(r.Events, func(e Event) bool { return e.Type == model.EventWebhookDisabled })
	})
	t.byFilter = addIndex(&t.Table, (*EntryEvents).filterKeys)
	t.byGroup = addIndex(&t.Table, func(r *EntryEvents, keys *table.Keys) {
		for i := range r.Events {
			keys.Add(r.Events[i].Group)
		}
	})
	t.filterCounts = addTally(&t.Table, (*EntryEvents).filterKeys)
	return t
}

// SortableUint pads a number to 20 digits, so that such names sort in numeric order. The events of a ledger entry are
// stored under the SortableUint of its number.
func SortableUint(number uint64) string { return padded(number, 20) }

// EventNumber parses a name that SortableUint returned.
func EventNumber(name string) uint64 {
	n, _ := strconv.ParseUint(name, 10, 64) // SortableUint wrote a valid number
	return n
}

// EventKey returns a sortable key for an event, from the number of its ledger entry and its index in that entry.
func EventKey(number uint64, i int) string { return padded(number, 20) + "-" + padded(uint64(i), 6) }

// parseEventKey returns the name of the event's ledger entry, and the event's index in it.
func parseEventKey(eventKey string) (entry string, i int) {
	entry, index, _ := strings.Cut(eventKey, "-")
	i, _ = strconv.Atoi(index) // EventKey wrote a valid number
	return entry, i
}

// Event looks up an event that is queued for a webhook, by its EventKey. The record of such an event is complete.
func (s *State) Event(eventKey string) *Event {
	entry, i := parseEventKey(eventKey)
	if r := s.Events.Get(entry); r != nil && i < len(r.Events) {
		return &r.Events[i]
	}
	return nil
}

// Emit adds an event to the ledger entry. The event's id has the entry's number and the event's index in the entry.
func (d *Draft) Emit(t model.EventType, data model.EventData) {
	data.Epoch = d.Epoch
	data.By = d.Actor
	e := model.Event{
		ID: fmt.Sprintf("evt_%d_%d", d.Number, len(d.emitted)), Type: t, Data: data, Traceparent: d.Cause,
		// The stored JSON has only microseconds. Truncating here keeps the time the same after a reload.
		Timestamp: d.Now.UTC().Truncate(time.Microsecond),
	}
	if d.Cause == "" && d.TraceOf != nil {
		e.Traceparent = d.TraceOf(d, &e)
	}
	text, err := e.MarshalJSON()
	if err != nil {
		panic(fmt.Sprintf("encode %s: %v", t, err)) // a bug in the rule that emits the event
	}
	eventKey := EventKey(d.Number, len(d.emitted))
	d.emitted = append(d.emitted, Event{
		JSON: text, ID: e.ID, Type: t, Group: data.Group, InstanceID: data.InstanceID, Timestamp: e.Timestamp,
	})
	d.decoded = append(d.decoded, &e)
	d.alarmKeys = append(d.alarmKeys, AlarmKey{})
	d.orders = append(d.orders, QueueOrder{})
	var to []string
	if d.Recipients != nil {
		to = d.Recipients(d, &e, text, eventKey)
	}
	d.recipients = append(d.recipients, to)
	d.eventBytes += len(text) + 32*len(to) + 80*min(len(to), 1) + 2*len(d.alarmKeys[len(d.alarmKeys)-1].Group)
}

// TransientEvent returns an event that the journal does not get, and a key that sorts it after the ledger entry's other
// events.
func (d *Draft) TransientEvent(t model.EventType, data model.EventData) (_ *model.Event, eventKey string) {
	const afterEmitted = 900_000
	d.idsIssued++
	index := afterEmitted + d.idsIssued
	data.Epoch = d.Epoch
	return &model.Event{
		ID: fmt.Sprintf("evt_%d_%d", d.Number, index), Type: t, Data: data,
		Timestamp: d.Now.UTC().Truncate(time.Microsecond),
	}, EventKey(d.Number, index)
}

// recordEvents adds the emitted events to the journal.
func (d *Draft) recordEvents(events []Event) {
	put(d, &d.Events.Table, SortableUint(d.Number), &EntryEvents{events})
}
