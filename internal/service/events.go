package service

import (
	"fmt"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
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
	Page
	// Types are patterns: exact, "orphan.*" or "*". Empty means all.
	Types      []string
	Group      string
	InstanceID string
	// Q matches a substring of the instance id, case-insensitively. Events also matches a subscription's whole name.
	Q string
	// OldestFirst turns the default order, newest first, around.
	OldestFirst bool
}

// Matches reports whether an event of a type and about a peer passes the filter.
func (q *EventQuery) Matches(t model.EventType, group, instanceID string) bool {
	if q.Group != "" && group != q.Group {
		return false
	}
	if q.InstanceID != "" && instanceID != q.InstanceID {
		return false
	}
	if q.Q != "" && !strings.Contains(strings.ToLower(instanceID), strings.ToLower(q.Q)) {
		return false
	}
	return q.MatchesType(t)
}

// MatchesType reports whether a type passes the filter.
func (q *EventQuery) MatchesType(t model.EventType) bool {
	if len(q.Types) == 0 {
		return true
	}
	for _, p := range q.Types {
		if model.MatchEventType(p, t) {
			return true
		}
	}
	return false
}

// Invalidation tells a live reader that something in some scopes changed. It never carries rows.
type Invalidation struct {
	// Scopes are of peers, orphans, claims, assignments, events, leader, health, webhooks and elections.
	Scopes []string
	// Revision grows with every announcement. Who has this notice has been told everything up to it.
	Revision uint64
}
