package state

import (
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// filterKeys lists each event by group, instance id and type. "" is any group, or any id.
func (r *EntryEvents) filterKeys(list func(key ...string)) {
	for i := range r.Events {
		e := &r.Events[i]
		for _, group := range slices.Compact([]string{"", e.Group}) {
			for _, id := range slices.Compact([]string{"", e.InstanceID}) {
				list(group, id, string(e.Type))
			}
		}
	}
}

// EventSelection finds the entries that have events for a filter, without visiting the others.
type EventSelection struct {
	// Len counts the events.
	Len   int
	table *Events
	types []span
}

// Select filters by group and instance id ("" for any), and by the types that keep accepts.
func (e *Events) Select(group, id string, keep func(model.EventType) bool) EventSelection {
	s := EventSelection{table: e}
	for t, in := range e.span(0, group, id).branches() {
		if keep(model.EventType(t)) {
			s.Len += e.counted(countFiltered, group, id, t)
			s.types = append(s.types, in)
		}
	}
	return s
}

// Entries yields the entries from a number on, each with all its events.
func (s EventSelection) Entries(from uint64, oldestFirst bool) iter.Seq2[uint64, []Event] {
	seek, nearest, step := s.table.indexes[0].set.Descend, slices.Max[[]string], -1
	if oldestFirst {
		seek, nearest, step = s.table.indexes[0].set.Ascend, slices.Min[[]string], 1
	}
	return func(yield func(uint64, []Event) bool) {
		for number := from; ; number += uint64(step) {
			var next []string
			for _, in := range s.types {
				seek(in.prefix+EventName(number), func(key string) bool {
					if name, within := strings.CutPrefix(key, in.prefix); within {
						next = append(next, name)
					}
					return false
				})
			}
			if len(next) == 0 {
				return
			}
			name := nearest(next)
			if number = EventNumber(name); !yield(number, s.table.Get(name).Events) {
				return
			}
		}
	}
}
