package notify

import (
	"iter"
	"math"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// An alarm's count stays the same if a new failure replaces a repaired one. So the functions in this file use the event
// journal to find what is new: the subscriptions or workers whose alarm was raised after a given ledger entry, and is
// still open.

// eventsOf yields the newest events of a type in a group, from the ledger entries after the given one.
func eventsOf(s *state.State, t model.EventType, group string, after uint64) iter.Seq[[]*state.Event] {
	selection := s.Events.Select([]string{group}, "", func(other model.EventType) bool { return other == t })
	return func(yield func([]*state.Event) bool) {
		read := 0
		for number, all := range selection.Entries(math.MaxUint64, false) {
			var events []*state.Event
			for i := range all {
				if all[i].Type == t && all[i].Group == group {
					events = append(events, &all[i])
				}
			}
			if number <= after || read >= maxSampled || !yield(events) {
				return
			}
			read += max(len(events), 1)
		}
	}
}

// RaisedAfter returns up to n subscriptions or workers whose alarm was raised after a ledger entry and is still open,
// the newest first. An alarm without a name, such as one about the service, appears as "".
func (a *Alarm) RaisedAfter(s *state.State, group string, entry uint64, n int) (names []string) {
	for events := range eventsOf(s, a.Raised, group, entry) {
		var together []string
		for _, stored := range events[:min(len(events), maxSampled)] {
			e := stored.Decode()
			open := stillAlarmed(s, &e)
			if a.IsAboutWorkers() && len(open) > 0 {
				open = []string{e.Data.InstanceID}
			}
			together = append(together, open...)
		}
		names = append(names, ranges.First(state.Without(model.RemoveDuplicates(together), names), n-len(names))...)
		if len(names) >= n {
			break
		}
	}
	return names
}

// NewestNames returns up to n of an open alarm's subscriptions or workers, the newest first.
func (a *Alarm) NewestNames(s *state.State, group string, n int) []string {
	names := state.Without(a.RaisedAfter(s, group, 0, n), []string{""})
	// The journal may have lost the events of an old alarm.
	return append(names, ranges.First(state.Without(a.Names(s, group), names), n-len(names))...)
}

// hasNews reports whether the alarm was raised for another subscription or worker after a message was composed.
func hasNews(d *state.Draft, sent *state.Delivery) bool {
	alarmKey := sent.AlarmKey
	raises := func(e state.Event) bool { return e.Type == alarmKey.Alarm && e.Group == alarmKey.Group }
	return slices.ContainsFunc(d.Emitted(), raises) ||
		sent.ToldThrough > 0 && len(AlarmOf(alarmKey.Alarm).RaisedAfter(&d.State, alarmKey.Group, sent.ToldThrough,
			1)) > 0
}
