package state

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Unsent is the webhook queue for the events of one ledger entry. An event stays queued for a webhook until the first
// delivery attempt.
type Unsent struct {
	Number uint64 `json:"number"`
	// To lists, for each event of the ledger entry, the ids of the webhooks that have yet to receive it. The key is the
	// event's index.
	To map[int][]string `json:"to"`
	// AlarmKeys has the alarm of each event that belongs to one, keyed by the event's index.
	AlarmKeys map[int]AlarmKey `json:"topics,omitempty"`
	// Orders has each event's queue order, keyed by the event's index. Zero values are omitted.
	Orders map[int]QueueOrder `json:"orders,omitempty"`
}

// UnsentEvents is the table of events that wait for a first delivery attempt, keyed by ledger entry number.
type UnsentEvents struct {
	Table[*Unsent]

	byWebhook, byAlarmKey, byRank, byOrderKey table.Index
	counts                                    table.Tally
}

func newUnsentEvents() UnsentEvents {
	t := UnsentEvents{Table: newTable[Unsent]("due", timesStay)}
	t.byWebhook = addIndex(&t.Table, func(r *Unsent, keys *table.Keys) {
		for i, to := range r.To {
			for _, webhook := range to {
				keys.Add(webhook, EventKey(r.Number, i))
			}
		}
	})
	t.byAlarmKey = addIndex(&t.Table, (*Unsent).alarmIndexKeys)
	t.byRank = addIndex(&t.Table, (*Unsent).rankKeys)
	t.byOrderKey = addIndex(&t.Table, (*Unsent).orderIndexKeys)
	t.counts = addTally(&t.Table, func(r *Unsent, keys *table.Keys) {
		for _, to := range r.To {
			keys.Count(len(to))
			for _, webhook := range to {
				keys.Count(1, webhook)
			}
		}
	})
	return t
}

// ForWebhook yields the keys of the events that are queued for a webhook, oldest first.
func (t *UnsentEvents) ForWebhook(webhook string) iter.Seq[string] {
	return eventKeys(t.KeysUnder(t.byWebhook, webhook))
}

// OfEntry yields the keys of a ledger entry's events that are still queued for at least one webhook.
func (t *UnsentEvents) OfEntry(number string) iter.Seq[string] {
	return func(yield func(string) bool) {
		r := t.Get(number)
		if r == nil {
			return
		}
		for _, i := range slices.Sorted(maps.Keys(r.To)) {
			if !yield(EventKey(r.Number, i)) {
				return
			}
		}
	}
}

// WebhooksOf yields the webhooks to which an event has not been sent yet.
func (t *UnsentEvents) WebhooksOf(eventKey string) iter.Seq[string] {
	number, at := parseEventKey(eventKey)
	r := t.Get(number)
	if r == nil {
		return func(func(string) bool) {}
	}
	return slices.Values(r.To[at])
}

// Count counts the events that are queued for a webhook. An empty id selects all webhooks.
func (t *UnsentEvents) Count(webhook string) int { return t.Counter(t.counts, webhook) }

// Before yields the keys of a webhook's unsent events that are older than eventKey, newest first.
func (t *UnsentEvents) Before(webhook, eventKey string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.Span(t.byWebhook, webhook).Descending(eventKey) {
			if older, _ := SplitName(key); !yield(older) {
				return
			}
		}
	}
}

// RemoveUnsent takes one event out of one webhook's queue. For speed, it updates only the affected index keys, and does
// not encode the record yet.
func (d *Draft) RemoveUnsent(eventKey, webhook string) {
	number, at := parseEventKey(eventKey)
	t := &d.Unsent.Table
	old := t.Get(number)
	if old == nil || !slices.Contains(old.To[at], webhook) {
		return
	}
	r := &Unsent{Number: old.Number, To: maps.Clone(old.To), AlarmKeys: old.AlarmKeys, Orders: old.Orders}
	r.To[at] = slices.DeleteFunc(slices.Clone(r.To[at]), func(id string) bool { return id == webhook })
	if len(r.To[at]) == 0 {
		delete(r.To, at)
	}
	if len(r.To) == 0 {
		put(d, t, number, nil)
		return
	}
	if !slices.Contains(d.changedUnsent, number) {
		d.changedUnsent = append(d.changedUnsent, number)
		write(d, &t.anyTable, number, table.Boxed(r))
		// Large records are compressed, and small ones are not. So this record can need more bytes after it shrinks.
		// Reserve space for that.
		if !json.Valid(d.entry.Writes()[t.StoredKey(number)]) {
			d.entry.Reserve(table.PackAbove)
		}
	}
	pair := &Unsent{
		Number: old.Number, To: map[int][]string{at: {webhook}}, AlarmKeys: old.AlarmKeys,
		Orders: old.Orders,
	}
	table.Patch(&t.Rows, number, r, pair, nil)
	d.entry.OnRollback(func() { table.Patch(&t.Rows, number, old, nil, pair) })
}

// recordUnsent queues the ledger entry's events for their webhooks, and encodes the queue records that have changed.
func (d *Draft) recordUnsent() {
	for _, number := range d.changedUnsent {
		write(d, &d.Unsent.anyTable, number, table.Get(&d.Unsent.Rows, number))
	}
	unsent := Unsent{
		Number:    d.Number,
		To:        map[int][]string{},
		AlarmKeys: map[int]AlarmKey{},
		Orders:    map[int]QueueOrder{},
	}
	for i, to := range d.recipients {
		if len(to) > 0 {
			unsent.To[i] = to
		}
		if len(to) > 0 && !d.alarmKeys[i].IsZero() {
			unsent.AlarmKeys[i] = d.alarmKeys[i]
		}
		if len(to) > 0 && d.orders[i] != (QueueOrder{}) {
			unsent.Orders[i] = d.orders[i]
		}
	}
	if len(unsent.Orders) == 0 {
		unsent.Orders = nil
	}
	if len(unsent.AlarmKeys) == 0 {
		unsent.AlarmKeys = nil // keep the record equal to what Load would decode
	}
	if len(unsent.To) > 0 {
		put(d, &d.Unsent.Table, SortableUint(d.Number), &unsent)
	}
}
