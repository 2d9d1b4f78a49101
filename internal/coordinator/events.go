package coordinator

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// eventsAfter are those after a position, in order. Those of one entry stand together.
func eventsAfter(v *state.State, after Position) iter.Seq2[Position, *state.Event] {
	return func(yield func(Position, *state.Event) bool) {
		for name, r := range v.Events.From(state.EventName(after.Revision)) {
			at := Position{Revision: state.EventNumber(name)}
			for i := range r.Events {
				if at.Index = i; (after == Position{} || after.Before(at)) && !yield(at, &r.Events[i]) {
					return
				}
			}
		}
	}
}

// entry is an event as readers see it.
func entry(at Position, e *state.Event) JournalEntry {
	je := JournalEntry{Position: at, Raw: e.JSON}
	if err := json.Unmarshal(e.JSON, &je.Event); err != nil {
		panic(err) // it was read when the record was
	}
	return je
}

// undecoded is entry with only the fields that events are filtered by. Every stream reads every event.
func undecoded(at Position, e *state.Event) JournalEntry {
	return JournalEntry{Position: at, Raw: e.JSON, Event: model.Event{
		Type: e.Type, Data: model.EventData{Group: e.Group, InstanceID: e.InstanceID},
	}}
}

// Head is the position of the newest event.
func (c *Coordinator) Head() Position { return head(c.View()) }

func head(v *state.State) Position {
	name, r := v.Events.Last()
	if r == nil {
		return Position{}
	}
	return Position{Revision: state.EventNumber(name), Index: len(r.Events) - 1}
}

// After returns up to limit events after a position, waiting for the first one until ctx ends. ErrGap: what came after
// it is not kept any more, or it is from another life of the store. Of the events that the filter rejects it returns
// only the newest of the journal, by which the caller moves its position on. Of each Event only type, group and
// instance id are set; Raw has all of it.
func (c *Coordinator) After(
	ctx context.Context, pos Position, filter EventQuery, limit int,
) ([]JournalEntry, error) {
	for {
		changed := c.signals.events.on(filter.Group)
		v := c.View()
		last := head(v)
		if pos != (Position{}) && (last.Before(pos) || v.Events.Get(state.EventName(pos.Revision)) == nil) {
			return nil, model.ErrGap
		}
		var entries []JournalEntry
		for at, e := range eventsAfter(v, pos) {
			if at != last && !filter.Matches(e.Type, e.Group, e.InstanceID) {
				continue
			}
			if entries = append(entries, undecoded(at, e)); len(entries) == limit {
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
		// Other groups may have replaced the whole journal meanwhile. That is no gap: resume at their last event.
		if quiet := c.signals.events.quietThrough(changed); pos.Before(quiet) {
			pos = Position{Revision: quiet.Revision, Index: quiet.Index - 1}
		}
	}
}

// feedEvery is how often live readers are told of changes at the most.
const feedEvery = 100 * time.Millisecond

// news is how things stand for live readers.
type news struct {
	// revision grows with whatever changes, while this process runs.
	revision     uint64
	entry, beats uint64
	renewals     uint64
	leader       Leader
	ready        []bool
}

// surroundings are what no entry tells of: who leads, and how the parts are.
type surroundings struct {
	mu      sync.Mutex
	leader  Leader
	ready   []bool
	changes uint64
	// since is when this replica began.
	since time.Time
}

// Invalidations delivers coalesced change notices until ctx ends or deliver fails.
func (c *Coordinator) Invalidations(ctx context.Context, deliver func(Invalidation) error) error {
	_, known := c.news()
	if err := deliver(Invalidation{Revision: known.revision}); err != nil {
		return err
	}
	poll := time.NewTicker(feedEvery)
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-poll.C:
		}
		v, now := c.news()
		if scopes := changed(v, &known, &now); len(scopes) > 0 {
			if err := deliver(Invalidation{Scopes: scopes, Revision: now.revision}); err != nil {
				return err
			}
		}
		known = now
	}
}

func (c *Coordinator) news() (*state.State, news) {
	now := news{beats: c.intake.beats.Load(), renewals: c.intake.renewals.Load(), leader: c.Leader()}
	for _, p := range c.Health() {
		now.ready = append(now.ready, p.Ready)
	}
	around := &c.around
	around.mu.Lock()
	defer around.mu.Unlock()
	if now.leader != around.leader || !slices.Equal(now.ready, around.ready) {
		around.leader, around.ready = now.leader, now.ready
		around.changes++
	}
	v := c.View()
	now.entry = v.Number
	now.revision = now.entry + now.beats + now.renewals + around.changes
	return v, now
}

// changed are the scopes in which something moved.
func changed(v *state.State, known, now *news) (scopes []string) {
	for _, s := range []struct {
		name  string
		moved bool
	}{
		{"peers", now.beats != known.beats || v.Peers.Changed() > known.entry},
		{"workloads", max(v.Placements.Changed(), v.Stalls.Changed()) > known.entry},
		{"orphans", v.Peers.Changed() > known.entry || v.Past.Changed() > known.entry},
		{"claims", v.Claims.Changed() > known.entry},
		{"assignments", v.Assignments.Changed() > known.entry || v.Plans.Changed() > known.entry},
		{"events", v.Events.Changed() > known.entry},
		{"leader", now.leader != known.leader},
		{"health", !slices.Equal(now.ready, known.ready)},
		{"elections", v.Elections.Changed() > known.entry || now.renewals != known.renewals},
		{
			"webhooks", max(v.Webhooks.Changed(), v.Unsent.Changed(), v.Deliveries.Changed(),
				v.Silences.Changed()) > known.entry,
		},
	} {
		if s.moved {
			scopes = append(scopes, s.name)
		}
	}
	return scopes
}

// RecordAttempt takes an attempt to deliver an event down; nil: the delivery is gone.
func (c *Coordinator) RecordAttempt(ctx context.Context, s *rules.AttemptResult) (*state.Delivery, error) {
	return do(ctx, c, deliveryLane, func(d *state.Draft) (*state.Delivery, error) { return c.rules.RecordAttempt(d, s), nil })
}

// lastLeader is who told last that it leads; "" where that is not kept any more.
func lastLeader(v *state.State) (identity string) {
	var last *state.Event
	for _, e := range eventsAfter(v, Position{}) {
		if e.Type == model.EventLeaderChanged {
			last = e
		}
	}
	if last == nil {
		return ""
	}
	return entry(Position{}, last).Event.Data.Identity
}
