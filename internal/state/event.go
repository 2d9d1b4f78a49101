package state

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// EntryEvents are the events of one entry: stored with it, so that none says what did not happen, and none comes twice.
type EntryEvents struct {
	Events []Event `json:"events"`
}

// Event is one of them, in its public form.
type Event struct {
	JSON json.RawMessage `json:"event"`

	// What events are asked for by follows from that.
	ID         string          `json:"-"`
	Type       model.EventType `json:"-"`
	Group      string          `json:"-"`
	InstanceID string          `json:"-"`
	Timestamp  time.Time       `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (e *Event) UnmarshalJSON(text []byte) error {
	var stored struct {
		Event json.RawMessage `json:"event"`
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
		InstanceID: fields.Data.InstanceID,
		Timestamp:  fields.Timestamp,
	}
	return nil
}

// Events are those of the entries, by their numbers.
type Events struct{ Table[EntryEvents] }

const countEvents, countFiltered = 0, 1

func newEvents() Events {
	t := newTable[EntryEvents]("event")
	t.counting(func(r *EntryEvents, count func(n int, of ...string)) {
		size := 0
		for i := range r.Events {
			size += len(r.Events[i].JSON)
		}
		count(len(r.Events))
		count(size, "bytes")
	})
	t.by((*EntryEvents).filterKeys)
	t.counting(func(r *EntryEvents, count func(n int, of ...string)) { // countFiltered
		r.filterKeys(func(key ...string) { count(1, key...) })
	})
	return Events{t}
}

// Count is how many events there are.
func (e *Events) Count() int { return e.counted(countEvents) }

// Bytes is their size as JSON.
func (e *Events) Bytes() int { return e.counted(countEvents, "bytes") }

// EventName is the name of an entry's events: in order, as long as there are fewer than ten billion billions.
func EventName(number uint64) string { return padded(number, 20) }

// EventNumber undoes EventName.
func EventNumber(name string) uint64 {
	n, _ := strconv.ParseUint(name, 10, 64) // what stands in the table was written by EventName
	return n
}

// Emit adds an event to the entry. Its id is the entry's number and its place there.
func (d *Draft) Emit(t model.EventType, data model.EventData) {
	data.Epoch, data.By = d.Epoch, d.Actor
	e := model.Event{
		ID: fmt.Sprintf("evt_%d_%d", d.Number, len(d.emitted)), Type: t, Data: data, Traceparent: d.Cause,
		Timestamp: d.Now.UTC().Truncate(time.Microsecond), // as in its JSON, which the next leader reads
	}
	text, err := json.Marshal(e)
	if err != nil {
		panic(fmt.Sprintf("encode %s: %v", t, err)) // a fault of the rule that emits it
	}
	place := EventPlace(d.Number, len(d.emitted))
	d.emitted = append(d.emitted, Event{
		JSON: text, ID: e.ID, Type: t, Group: data.Group, InstanceID: data.InstanceID, Timestamp: e.Timestamp,
	})
	var to []string
	if d.Recipients != nil {
		to = d.Recipients(d, &e, text, place)
	}
	d.recipients = append(d.recipients, to)
	d.bytes += len(text) + 32*len(to)
}

// record writes the entry's events.
func (d *Draft) record(events []Event) {
	put(d, &d.Events.Table, EventName(d.Number), &EntryEvents{events})
}

// Oldest is the name of the oldest events; "" for none.
func (e *Events) Oldest() string {
	for name := range e.All() {
		return name
	}
	return ""
}

// ForgetOldestEvents removes those of the oldest entry that has any.
func (d *Draft) ForgetOldestEvents() { put(d, &d.Events.Table, d.Events.Oldest(), nil) }
