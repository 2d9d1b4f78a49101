package coordinator

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Position is a place in the journal: the number of an entry, then the event's index in it. The zero Position is before
// everything.
type Position struct {
	Revision uint64
	Index    int
}

// Before orders positions.
func (p Position) Before(q Position) bool {
	if p.Revision != q.Revision {
		return p.Revision < q.Revision
	}
	return p.Index < q.Index
}

// String is the resume position as it stands in an SSE id and a cursor.
func (p Position) String() string { return fmt.Sprintf("%d-%d", p.Revision, p.Index) }

// ParsePosition reads what String wrote.
func ParsePosition(text string) (Position, error) {
	var p Position
	var rest string
	n, _ := fmt.Sscanf(text+" ", "%d-%d%s", &p.Revision, &p.Index, &rest)
	if n != 2 || p.Index < 0 || p.String() != text {
		return Position{}, fmt.Errorf("position %q is not of the form <revision>-<index>", text)
	}
	return p, nil
}

// JournalEntry is one event with its place.
type JournalEntry struct {
	Position
	Event model.Event
	// Raw is the event's JSON exactly as stored.
	Raw []byte
}

// EventQuery filters and pages the journal.
type EventQuery struct {
	model.Page
	// Types are patterns: exact, "orphan.*" or "*". Empty means all.
	Types      []string
	Group      string
	InstanceID string
	// Q matches a substring of the instance id, case-insensitively. Events also matches a subscription's whole name.
	Q string
	// Subscription keeps the events that name it. Only Events applies it.
	Subscription string
	// OldestFirst turns the default order, newest first, around.
	OldestFirst bool
}

// Matches reports whether an event of a type and about a peer passes the filter.
func (q *EventQuery) Matches(t model.EventType, group, instanceID string) bool {
	return (q.Group == "" || group == q.Group) && (q.InstanceID == "" || instanceID == q.InstanceID) &&
		containsFold(instanceID, q.Q) && q.MatchesType(t)
}

// MatchesType reports whether a type passes the filter.
func (q *EventQuery) MatchesType(t model.EventType) bool {
	return len(q.Types) == 0 || slices.ContainsFunc(q.Types, func(p string) bool { return model.MatchEventType(p, t) })
}

// Invalidation tells a live reader that something in some scopes changed. It never carries rows.
type Invalidation struct {
	// Scopes are of peers, orphans, claims, assignments, events, leader, health, webhooks and elections.
	Scopes []string
	// Revision grows with every announcement. Who has this notice has been told everything up to it.
	Revision uint64
}

// listEvents names the list in its cursors.
const listEvents = "events"

// Events pages the journal, newest first unless asked otherwise. A search examines at most maxExamined events.
func (c *Coordinator) Events(q EventQuery) (model.List[JournalEntry], error) {
	list := model.List[JournalEntry]{Items: []JournalEntry{}}
	limit, place, err := q.Read(listEvents)
	if err != nil {
		return list, err
	}
	start := Position{Revision: math.MaxUint64}
	if q.OldestFirst {
		start.Revision = 0
	}
	after := start
	if place != "" {
		if after, err = ParsePosition(place); err != nil {
			return list, model.Invalid("/cursor", err.Error())
		}
	}
	selected := c.View().Events.Select(q.Group, q.InstanceID, q.MatchesType)
	searches, found := q.Q+q.Subscription != "", eventSearch(q.Q)
	if q.Subscription != "" {
		found = subscriptionSearch(q.Subscription)
	}
	list.Partial = searches && selected.Len > maxExamined
	if q.Q = ""; !searches {
		list.Total = selected.Len
	} else if !list.Partial {
		for _, e := range matchingEvents(selected, q, start) {
			if found(e) {
				list.Total++
			}
		}
	}
	examined := 0
	for at, e := range matchingEvents(selected, q, after) {
		hit := found(e)
		if hit && len(list.Items) == limit || examined == maxExamined {
			list.NextCursor = model.Cursor(listEvents, after.String())
			break
		}
		if examined, after = examined+1, at; hit {
			list.Items = append(list.Items, entry(at, e))
		}
	}
	list.Total = max(list.Total, len(list.Items))
	return list, nil
}

// matchingEvents yields those that follow a position in the order of the query.
func matchingEvents(
	in state.EventSelection, q EventQuery, after Position,
) iter.Seq2[Position, *state.Event] {
	order := slices.Backward[[]state.Event]
	if q.OldestFirst {
		order = slices.All[[]state.Event]
	}
	return func(yield func(Position, *state.Event) bool) {
		for number, events := range in.Entries(after.Revision, q.OldestFirst) {
			for i := range order(events) {
				at, e := Position{Revision: number, Index: i}, &events[i]
				follows := at != after && after.Before(at) == q.OldestFirst
				if follows && q.Matches(e.Type, e.Group, e.InstanceID) && !yield(at, e) {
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

// subscriptionSearch matches a name only under its own keys, because a subscription is often named like its group.
func subscriptionSearch(name string) func(*state.Event) bool {
	quoted, _ := json.Marshal(name) //nolint:errchkjson // a string
	named := regexp.MustCompile(`"subscriptions?":(\[("(\\.|[^"\\])*",)*)?` + regexp.QuoteMeta(string(quoted)))
	return func(e *state.Event) bool { return bytes.Contains(e.JSON, quoted) && named.Match(e.JSON) }
}
