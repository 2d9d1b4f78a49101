package coordinator

import (
	"bytes"
	"encoding/json"
	"iter"
	"math"
	"slices"

	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/state"
)

// listEvents names the list in its cursors.
const listEvents = "events"

// Events pages the journal, newest first unless asked otherwise. Only a search reads more than its page, for the total.
func (c *Coordinator) Events(q service.EventQuery) (service.List[service.JournalEntry], error) {
	list := service.List[service.JournalEntry]{Items: []service.JournalEntry{}}
	limit, place, err := q.Read(listEvents)
	if err != nil {
		return list, err
	}
	start := service.Position{Revision: math.MaxUint64}
	if q.OldestFirst {
		start.Revision = 0
	}
	after := start
	if place != "" {
		if after, err = service.ParsePosition(place); err != nil {
			return list, invalid("/cursor", err.Error())
		}
	}
	selected := c.View().Events.Select(q.Group, q.InstanceID, q.MatchesType)
	if list.Total = selected.Len; q.Q != "" {
		list.Total = 0
		for range matchingEvents(selected, q, start) {
			list.Total++
		}
	}
	for at, e := range matchingEvents(selected, q, after) {
		if len(list.Items) == limit {
			list.NextCursor = service.Cursor(listEvents, list.Items[limit-1].String())
			break
		}
		list.Items = append(list.Items, entry(at, e))
	}
	return list, nil
}

// matchingEvents yields those that follow a position in the order of the query.
func matchingEvents(
	in state.EventSelection, q service.EventQuery, after service.Position,
) iter.Seq2[service.Position, *state.Event] {
	found, order := eventSearch(q.Q), slices.Backward[[]state.Event]
	if q.Q = ""; q.OldestFirst {
		order = slices.All[[]state.Event]
	}
	return func(yield func(service.Position, *state.Event) bool) {
		for number, events := range in.Entries(after.Revision, q.OldestFirst) {
			for i := range order(events) {
				at, e := service.Position{Revision: number, Index: i}, &events[i]
				follows := at != after && after.Before(at) == q.OldestFirst
				if follows && q.Matches(e.Type, e.Group, e.InstanceID) && found(e) && !yield(at, e) {
					return
				}
			}
		}
	}
}

// eventSearch matches a part of the instance id, or a whole value of the payload, such as a subscription's name.
func eventSearch(text string) func(*state.Event) bool {
	quoted, _ := json.Marshal(text) //nolint:errchkjson // a string
	key := slices.Concat(quoted, []byte(":"))
	return func(e *state.Event) bool {
		return containsFold(e.InstanceID, text) || bytes.Count(e.JSON, quoted) > bytes.Count(e.JSON, key)
	}
}
