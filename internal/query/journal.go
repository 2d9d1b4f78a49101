package query

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Position identifies an event in the journal: the number of its ledger entry, and its index in that entry. The zero
// Position precedes all events.
type Position struct {
	Revision uint64
	Index    int
}

// Before reports whether p precedes q.
func (p Position) Before(q Position) bool {
	if p.Revision != q.Revision {
		return p.Revision < q.Revision
	}
	return p.Index < q.Index
}

// String formats the position for an SSE id or a cursor.
func (p Position) String() string { return fmt.Sprintf("%d-%d", p.Revision, p.Index) }

// ParsePosition parses a position that Position.String formatted.
func ParsePosition(text string) (Position, error) {
	var p Position
	var rest string
	n, _ := fmt.Sscanf(text+" ", "%d-%d%s", &p.Revision, &p.Index, &rest)
	if n != 2 || p.Index < 0 || p.String() != text {
		return Position{}, fmt.Errorf("position %q is not of the form <revision>-<index>", text)
	}
	return p, nil
}

// JournalEntry is an event with its position in the journal.
type JournalEntry struct {
	Position
	Event model.Event
	// Raw is the event's JSON exactly as stored.
	Raw []byte
}

// EventQuery filters and pages the journal.
type EventQuery struct {
	model.Page
	Team model.Team
	// Types are patterns: exact, "orphan.*" or "*". Empty means all.
	Types      []string
	Group      string
	InstanceID string
	// Q matches a substring of the instance id, ignoring case. In Reader.Events, it has words that the event must all
	// say, as in AuditQuery.
	Q string
	// Subscription keeps only the events that name this subscription. Matches ignores it: see SubscriptionFilter.
	Subscription string
	// Since is inclusive, and Until exclusive. Either may be zero. Only Reader.Events applies them.
	Since, Until time.Time
	// OldestFirst reverses the default order, which is newest first.
	OldestFirst bool
}

// Matches reports whether an event with this type, group and instance id passes the filter.
func (q *EventQuery) Matches(t model.EventType, group, instanceID string) bool {
	return (q.Group == "" || group == q.Group) && (q.InstanceID == "" || instanceID == q.InstanceID) &&
		containsFold(instanceID, q.Q) && q.MatchesType(t) && q.Team.Has(group)
}

// MatchesType reports whether a type passes the filter.
func (q *EventQuery) MatchesType(t model.EventType) bool {
	return len(q.Types) == 0 || slices.ContainsFunc(q.Types, func(p string) bool { return model.MatchEventType(p, t) })
}

// listEvents marks the cursors of this list, so that a cursor from another list is rejected.
const listEvents = "events"

// Events returns one page of the journal, newest first by default. A search reads at most MaxExamined events for one
// page.
func (rd *Reader) Events(q EventQuery) (model.List[JournalEntry], error) {
	list := model.List[JournalEntry]{Items: []JournalEntry{}}
	limit, key, err := q.Parse(listEvents)
	if err != nil {
		return list, err
	}
	start := Position{Revision: math.MaxUint64}
	if q.OldestFirst {
		start.Revision = 0
	}
	after := start
	if key != "" {
		if after, err = ParsePosition(key); err != nil {
			return list, model.Invalid("/cursor", err.Error())
		}
	}
	v := rd.view()
	groups := selectedGroups(v, q.Team, q.Group)
	selected := v.Events.Select(groups, q.InstanceID, q.MatchesType).Between(q.Since, q.Until)
	searches := q.Q+q.Subscription != ""
	words, names := searchFor(q.Q), SubscriptionFilter(q.Subscription)
	found := func(e *state.Event) bool { return names(e.JSON) && (words == nil || words.findsInEvent(e)) }
	list.Partial = searches && selected.Len > MaxExamined
	q.Q = "" // found applies the search, so Matches must not apply it again
	if !searches {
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
		if hit && len(list.Items) == limit || examined == MaxExamined {
			list.NextCursor = model.Cursor(listEvents, after.String())
			break
		}
		examined++
		after = at
		if hit {
			list.Items = append(list.Items, decodedEntry(at, e))
		}
	}
	list.Total = max(list.Total, len(list.Items))
	return list, nil
}

// matchingEvents yields the matching events that follow a position, in the order of the query.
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
				e := &events[i]
				at := Position{Revision: number, Index: i + e.Skipped}
				follows := at != after && after.Before(at) == q.OldestFirst
				if follows && q.Matches(e.Type, e.Group, e.InstanceID) && !yield(at, e) {
					return
				}
			}
		}
	}
}

// SubscriptionFilter returns a filter for the JSON of events that name a subscription. It looks only at the
// subscription fields, because a group often has the same name. With an empty name, every event passes.
func SubscriptionFilter(name string) func(event []byte) bool {
	if name == "" {
		return func([]byte) bool { return true }
	}
	quoted, _ := json.Marshal(name) //nolint:errchkjson // a string
	named := regexp.MustCompile(`"subscriptions?":(\[("(\\.|[^"\\])*",)*)?` + regexp.QuoteMeta(string(quoted)))
	return func(event []byte) bool { return bytes.Contains(event, quoted) && named.Match(event) }
}
