package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Rank is the priority of an event in a webhook's queue. Lower ranks are sent first, and a full queue drops the highest
// rank first.
type Rank int8

// The ranks, from the most urgent to the least. Events that an older version has queued have RankOrdinary.
const (
	RankAlarm Rank = iota - 2
	RankCrash
	RankOrdinary
	// RankRoutine is for the events of a clean rollout.
	RankRoutine
)

func (r Rank) key() string { return string(rune('1' + r - RankAlarm)) }

// rankManual sorts a retry that an operator asked for before all ranks.
const rankManual = "0"

// QueueOrder determines when an event is sent, relative to the other events in a webhook's queue.
type QueueOrder struct {
	Rank Rank `json:"rank,omitempty"`
	// OrderKey is shared by the events that begin and end one orphan or alarm, so that they are delivered in order. It
	// is "" for other events.
	OrderKey string `json:"matter,omitempty"`
	// SharedKeys has one more order key for each subscription of an orphan event, with a space between them. They put
	// the events of different workers in order.
	SharedKeys string `json:"shared_keys,omitempty"`
}

// SetOrder sets the order of the event that is being emitted. Only Recipients may call it.
func (d *Draft) SetOrder(o QueueOrder) { d.orders[len(d.orders)-1] = o }

func (r *Unsent) rankKeys(keys *table.Keys) {
	for i, to := range r.To {
		if rank := r.Orders[i].Rank; rank != RankOrdinary {
			for _, webhook := range to {
				keys.Add(webhook, rank.key(), EventKey(r.Number, i))
			}
		}
	}
}

func (r *Unsent) orderIndexKeys(keys *table.Keys) {
	for i, to := range r.To {
		if orderKey := r.Orders[i].OrderKey; orderKey != "" {
			for _, webhook := range to {
				eventKey := EventKey(r.Number, i)
				keys.Add(webhook, orderKey, eventKey)
				for shared := range strings.FieldsSeq(r.Orders[i].SharedKeys) {
					keys.Add(webhook, shared, eventKey)
				}
			}
		}
	}
}

// OrderOf returns the order of a queued event.
func (t *UnsentEvents) OrderOf(eventKey string) QueueOrder {
	number, at := parseEventKey(eventKey)
	if r := t.Get(number); r != nil {
		return r.Orders[at]
	}
	return QueueOrder{}
}

// OfRank yields the keys of a webhook's queued events of one rank, oldest first. Events with RankOrdinary are not
// indexed, so it yields nothing for that rank.
func (t *UnsentEvents) OfRank(webhook string, rank Rank) iter.Seq[string] {
	return eventKeys(t.KeysUnder(t.byRank, webhook, rank.key()))
}

// NewestOfRank returns the last key that OfRank yields, or "".
func (t *UnsentEvents) NewestOfRank(webhook string, rank Rank) string {
	key, _ := t.Span(t.byRank, webhook, rank.key()).Last("\xff")
	eventKey, _ := SplitName(key)
	return eventKey
}

// OfOrderKey yields the keys of a webhook's queued events with an order key, oldest first.
func (t *UnsentEvents) OfOrderKey(webhook, orderKey string) iter.Seq[string] {
	return eventKeys(t.KeysUnder(t.byOrderKey, webhook, orderKey))
}

func eventKeys(entries iter.Seq[string]) iter.Seq[string] {
	return func(yield func(string) bool) {
		for entry := range entries {
			if eventKey, _ := SplitName(entry); !yield(eventKey) {
				return
			}
		}
	}
}

func (r *Delivery) scheduleKeys(keys *table.Keys) {
	switch {
	case !r.Pending():
	case r.Manual:
		keys.Add(r.WebhookID, rankManual, timeKey(r.NextAttemptAt))
	default:
		keys.Add(r.WebhookID, r.Rank.key(), timeKey(r.NextAttemptAt))
	}
}

func (r *Delivery) orderIndexKeys(keys *table.Keys) {
	if r.Pending() && r.OrderKey != "" {
		keys.Add(r.WebhookID, r.OrderKey, r.At)
		for shared := range strings.FieldsSeq(r.SharedKeys) {
			keys.Add(r.WebhookID, shared, r.At)
		}
	}
}

// Waiting yields all of a webhook's pending deliveries.
func (t *Deliveries) Waiting(webhook string) iter.Seq[*Delivery] {
	return t.selectByPrefix(t.bySchedule, webhook)
}

// ManualRetries yields a webhook's pending deliveries that an operator has retried by hand, the earliest first.
func (t *Deliveries) ManualRetries(webhook string) iter.Seq[*Delivery] {
	return t.selectByPrefix(t.bySchedule, webhook, rankManual)
}

// OfRank yields a webhook's scheduled deliveries of one rank, by the time of their next attempt.
func (t *Deliveries) OfRank(webhook string, rank Rank) iter.Seq[*Delivery] {
	return t.selectByPrefix(t.bySchedule, webhook, rank.key())
}

// LastOfRank returns the last delivery that OfRank yields, or nil.
func (t *Deliveries) LastOfRank(webhook string, rank Rank) *Delivery {
	key, _ := t.Span(t.bySchedule, webhook, rank.key()).Last("\xff")
	return t.Get(LastPart(key))
}

// OfOrderKey yields a webhook's pending deliveries with an order key, in the order of their events.
func (t *Deliveries) OfOrderKey(webhook, orderKey string) iter.Seq[*Delivery] {
	return t.selectByPrefix(t.byOrderKey, webhook, orderKey)
}

// NextDue returns the pending delivery of a webhook that is due first, or nil.
func (t *Deliveries) NextDue(webhook string) (next *Delivery) {
	for rank := range t.Span(t.bySchedule, webhook).Parts() {
		one := firstRecord(&t.Table, t.bySchedule, webhook, rank)
		if next == nil || one.NextAttemptAt.Before(next.NextAttemptAt) {
			next = one
		}
	}
	return next
}

func (t *Deliveries) selectByPrefix(index table.Index, parts ...string) iter.Seq[*Delivery] {
	return func(yield func(*Delivery) bool) {
		for entry := range t.KeysUnder(index, parts...) {
			if !yield(t.Get(LastPart(entry))) {
				return
			}
		}
	}
}
