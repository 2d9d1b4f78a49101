package state

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Due says to which endpoints the events of an entry are yet to be sent for the first time.
type Due struct {
	Number uint64 `json:"number"`
	// To are the endpoints' ids by the events' places in the entry.
	To map[int][]string `json:"to"`
}

// Dues are those that are not over, by the numbers of their entries.
type Dues struct{ Table[Due] }

func newDues() Dues {
	t := newTable[Due]("due")
	t.by(func(r *Due, list func(key ...string)) {
		for i, to := range r.To {
			for _, webhook := range to {
				list(webhook, EventPlace(r.Number, i))
			}
		}
	})
	t.counting(func(r *Due, count func(n int, of ...string)) {
		for _, to := range r.To {
			count(len(to))
			for _, webhook := range to {
				count(1, webhook)
			}
		}
	})
	return Dues{t}
}

// For are the places of the events that are yet to be sent to an endpoint for the first time, the oldest first.
func (t *Dues) For(webhook string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for entry := range t.listed(0, webhook) {
			if place, _, _ := strings.Cut(entry, sep); !yield(place) {
				return
			}
		}
	}
}

// Of are the places of the events of an entry that are yet to be sent.
func (t *Dues) Of(number string) iter.Seq[string] {
	return func(yield func(string) bool) {
		r := t.Get(number)
		if r == nil {
			return
		}
		for _, i := range slices.Sorted(maps.Keys(r.To)) {
			if !yield(EventPlace(r.Number, i)) {
				return
			}
		}
	}
}

// To are the endpoints to which the event in a place is yet to be sent.
func (t *Dues) To(place string) iter.Seq[string] {
	number, i, _ := strings.Cut(place, "-")
	at, _ := strconv.Atoi(i)
	r := t.Get(number)
	if r == nil {
		return func(func(string) bool) {}
	}
	return slices.Values(r.To[at])
}

// Count counts the events that are yet to be sent to an endpoint for the first time, "" for all.
func (t *Dues) Count(webhook string) int { return t.counted(0, webhook) }

// EventPlace is where an event stands among all: by its entry's number and its place there.
func EventPlace(number uint64, i int) string { return padded(number, 20) + "-" + padded(uint64(i), 6) }

// Event is the one in a place; nil where there is none any more.
func (s *State) Event(place string) *Event {
	number, i, _ := strings.Cut(place, "-")
	at, _ := strconv.Atoi(i) // EventPlace wrote it
	if r := s.Events.Get(number); r != nil && at < len(r.Events) {
		return &r.Events[at]
	}
	return nil
}

// Before are the places of For that precede one, newest first.
func (t *Dues) Before(webhook, place string) iter.Seq[string] {
	prefix := before([]string{webhook})
	return func(yield func(string) bool) {
		t.indexes[0].set.Descend(prefix+place, func(key string) bool {
			rest, in := strings.CutPrefix(key, prefix)
			found, _, _ := strings.Cut(rest, sep)
			return in && yield(found)
		})
	}
}

// RemoveDue takes an event off what is yet to be sent to an endpoint for the first time. A record names thousands of
// such pairs, so RemoveDue updates only this pair's index entry, and Close encodes the record once.
func (d *Draft) RemoveDue(place, webhook string) {
	number, i, _ := strings.Cut(place, "-")
	at, _ := strconv.Atoi(i)
	t := &d.Dues.Table
	old := t.Get(number)
	if old == nil || !slices.Contains(old.To[at], webhook) {
		return
	}
	r := &Due{Number: old.Number, To: maps.Clone(old.To)}
	r.To[at] = slices.DeleteFunc(slices.Clone(r.To[at]), func(id string) bool { return id == webhook })
	if len(r.To[at]) == 0 {
		delete(r.To, at)
	}
	if len(r.To) == 0 {
		put(d, t, number, nil)
		return
	}
	if !slices.Contains(d.reduced, number) {
		d.reduced = append(d.reduced, number)
		write(d, t, number, r)
		if !json.Valid(d.writes[key(t.family, number)]) { // it may shrink until it is not compressed any more
			d.bytes += packAbove
		}
	}
	pair := &Due{Number: old.Number, To: map[int][]string{at: {webhook}}}
	t.rows.Set(number, r)
	t.update(number, pair, nil)
	d.undo = append(d.undo, func() {
		t.rows.Set(number, old)
		t.update(number, nil, pair)
	})
}

// recordDues writes the recipients of the entry's events, and the records that RemoveDue reduced.
func (d *Draft) recordDues() {
	for _, number := range d.reduced {
		write(d, &d.Dues.Table, number, d.Dues.Get(number))
	}
	due := Due{Number: d.Number, To: map[int][]string{}}
	for i, to := range d.recipients {
		if len(to) > 0 {
			due.To[i] = to
		}
	}
	if len(due.To) > 0 {
		put(d, &d.Dues.Table, EventName(d.Number), &due)
	}
}
