package query

import (
	"context"
	"iter"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// eventsAfter yields the journal's events that follow a position, oldest first.
func eventsAfter(v *state.State, after Position) iter.Seq2[Position, *state.Event] {
	return func(yield func(Position, *state.Event) bool) {
		for name, r := range v.Events.From(state.SortableUint(after.Revision)) {
			at := Position{Revision: state.EventNumber(name)}
			for i := range r.Events {
				at.Index = i + r.Events[i].Skipped
				if after.Before(at) && !yield(at, &r.Events[i]) {
					return
				}
			}
		}
	}
}

// decodedEntry decodes a stored event for readers.
func decodedEntry(at Position, e *state.Event) JournalEntry {
	return JournalEntry{Position: at, Raw: e.JSON, Event: e.Decode()}
}

// undecodedEntry is like decodedEntry, but sets only the fields that filters need. That avoids parsing JSON, which
// every open stream would repeat.
func undecodedEntry(at Position, e *state.Event) JournalEntry {
	return JournalEntry{Position: at, Raw: e.JSON, Event: model.Event{
		Type: e.Type, Data: model.EventData{Group: e.Group, InstanceID: e.InstanceID},
	}}
}

// Head returns the position of the newest event.
func (rd *Reader) Head() Position { return head(rd.view()) }

func head(v *state.State) Position {
	name, r := v.Events.Last()
	if r == nil {
		return Position{}
	}
	last := len(r.Events) - 1
	return Position{Revision: state.EventNumber(name), Index: last + r.Events[last].Skipped}
}

// StreamFilter returns the filter for a stream of the events that q asks for. Only a team's Source restricts it.
func (*Reader) StreamFilter(q EventQuery) EventQuery { return q }

// After returns up to limit events that follow a position. If there are none, it waits until there is one or ctx ends.
// It returns ErrGap if the journal may have dropped some of them, or the store was restored since.
//
// The journal's newest event is included even if the filter rejects it, so that the caller's position advances. Each
// Event has only its type, group and instance id. Raw has the complete JSON.
func (rd *Reader) After(
	ctx context.Context, pos Position, filter EventQuery, limit int,
) ([]JournalEntry, error) {
	for {
		changed := rd.signals.events.on(filter.Group)
		v := rd.view()
		last := head(v)
		complete := pos == last || pos.Before(last) && v.HasEventsSince(pos.Revision, filter.namedGroups()...)
		if pos != (Position{}) && !complete {
			return nil, model.ErrGap
		}
		var entries []JournalEntry
		for at, e := range eventsAfter(v, pos) {
			if at != last && !filter.Matches(e.Type, e.Group, e.InstanceID) {
				continue
			}
			entries = append(entries, undecodedEntry(at, e))
			if len(entries) == limit {
				break
			}
		}
		if len(entries) > 0 {
			return entries, nil
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		changed.wait(ctx)
		// While this stream waited, other groups' events may have pushed its position out of the journal. It has missed
		// nothing, so it resumes at the last of those.
		if quiet := rd.signals.events.quietThrough(changed); pos.Before(quiet) {
			pos = Position{Revision: quiet.Revision, Index: quiet.Index - 1}
		}
	}
}

// namedGroups returns the only groups that the query can match, or nil if it can also match others.
func (q *EventQuery) namedGroups() []string {
	switch {
	case q.Group != "":
		return []string{q.Group}
	case len(q.Team.Patterns) > 0:
		return nil
	}
	return q.Team.Groups
}

// AcrossGap resumes a stream at a position for which After has returned ErrGap. It yields the surviving events after
// that position, up to the point from which the journal is complete. If the position is from another journal, it begins
// with the oldest event.
func (rd *Reader) AcrossGap(pos Position) iter.Seq[JournalEntry] {
	v := rd.view()
	if !v.TrimmedSince(pos.Revision) {
		pos = Position{}
	}
	return func(yield func(JournalEntry) bool) {
		for at, e := range eventsAfter(v, pos) {
			if !yield(undecodedEntry(at, e)) || !v.TrimmedSince(at.Revision) {
				return
			}
		}
	}
}
