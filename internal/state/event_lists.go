package state

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// filterKeys generates the index keys of each event from its group, instance id and type. Each event is also indexed
// with an empty group and an empty id, for queries without those filters.
func (r *EntryEvents) filterKeys(keys *table.Keys) {
	for i := range r.Events {
		e := &r.Events[i]
		for _, group := range slices.Compact([]string{"", e.Group}) {
			for _, id := range slices.Compact([]string{"", e.InstanceID}) {
				keys.Add(group, id, string(e.Type))
			}
		}
	}
}

// EventSelection iterates over the ledger entries that have events matching a filter, without reading the other
// entries.
type EventSelection struct {
	// Len is the number of matching events.
	Len   int
	table *Events
	types []table.Span
	keep  func(e *Event) bool
	// The selection has the ledger entries from the number first on, and below end.
	first, end uint64
}

// Select returns the events that match one of the sorted groups, an instance id and a type filter. An empty group or
// id matches any.
func (e *Events) Select(groups []string, id string, keep func(model.EventType) bool) EventSelection {
	s := EventSelection{table: e, end: math.MaxUint64}
	s.keep = func(e *Event) bool {
		_, listed := slices.BinarySearch(groups, e.Group)
		return (listed || groups[0] == "") && (id == "" || e.InstanceID == id) && keep(e.Type)
	}
	for _, group := range groups {
		for t, in := range e.Span(e.byFilter, group, id).Branches() {
			if keep(model.EventType(t)) {
				s.Len += e.Counter(e.filterCounts, group, id, t)
				s.types = append(s.types, in)
			}
		}
	}
	return s
}

// firstFrom returns the number of the oldest ledger entry with events from a time on, or else the highest number.
func (e *Events) firstFrom(at time.Time) uint64 {
	older := sort.Search(e.Len(), func(i int) bool {
		_, entry := e.At(i)
		return !entry.Events[0].Timestamp.Before(at)
	})
	if name, entry := e.At(older); entry != nil {
		return EventNumber(name)
	}
	return math.MaxUint64
}

// Between narrows the selection to the events from one time on, and before another. A zero time sets no limit.
func (s EventSelection) Between(since, until time.Time) EventSelection {
	if since.IsZero() && until.IsZero() {
		return s
	}
	s.first = s.table.firstFrom(since)
	if !until.IsZero() {
		s.end = s.table.firstFrom(until)
	}
	s.Len = 0
	for _, events := range s.Entries(s.first, true) {
		for i := range events {
			if s.keep(&events[i]) {
				s.Len++
			}
		}
	}
	return s
}

// Entries yields the ledger entries that have a selected event, starting at the given entry number. An entry may also
// have other events, so the caller must filter again.
func (s EventSelection) Entries(from uint64, oldestFirst bool) iter.Seq2[uint64, []Event] {
	seek := table.Span.Last
	step := -1
	if !oldestFirst {
		from = min(from, s.end-1)
	} else {
		seek = table.Span.First
		step = 1
		from = max(from, s.first)
	}
	return func(yield func(uint64, []Event) bool) {
		var cursors []eventCursor // the nearest is last
		advance := func(in *table.Span, to uint64) {
			if name, found := seek(*in, SortableUint(to)); found {
				next := eventCursor{in, EventNumber(name)}
				at, _ := slices.BinarySearchFunc(cursors, next, func(a, b eventCursor) int {
					return step * cmp.Compare(b.number, a.number)
				})
				cursors = slices.Insert(cursors, at, next)
			}
		}
		for i := range s.types {
			advance(&s.types[i], from)
		}
		var yielded uint64
		for len(cursors) > 0 {
			c := cursors[len(cursors)-1]
			cursors = cursors[:len(cursors)-1]
			if c.number < s.first || c.number >= s.end {
				return
			}
			if c.number != yielded && !yield(c.number, s.table.Get(SortableUint(c.number)).Events) {
				return
			}
			yielded = c.number
			advance(c.in, c.number+uint64(step))
		}
	}
}

// eventCursor is the next ledger entry with an event of one group and type.
type eventCursor struct {
	in     *table.Span
	number uint64
}
