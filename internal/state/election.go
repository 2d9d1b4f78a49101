package state

import (
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Election records the current leader of an election among workers, or its last leader.
type Election struct {
	Group      string              `json:"group"`
	Name       string              `json:"name"`
	Identity   string              `json:"identity"`
	Epoch      uint64              `json:"epoch"`
	State      model.ElectionState `json:"state"`
	TTL        time.Duration       `json:"ttl_ns"`
	AcquiredAt time.Time           `json:"acquired_at"`
	// RenewedAt is when the leader last renewed its lease. It is stored only when the leadership ends.
	RenewedAt time.Time `json:"renewed_at,omitzero"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// Restarted is true once the leader has sent an acquire with starting=true, a third of the TTL or more after it
	// won. The rules accept only one such request in a term: see elections.MayStart.
	Restarted bool `json:"restarted,omitempty"`
	// Candidates has the ids of the first workers that have stood in this term, and the peers that had stood before.
	Candidates []string `json:"candidates,omitempty"`
}

// Key returns the election's group and name.
func (e *Election) Key() model.ElectionKey {
	return model.ElectionKey{Group: e.Group, Name: e.Name}
}

// Active reports whether the election has a leader.
func (e *Election) Active() bool { return e != nil && e.State == model.ElectionActive }

// Elections is the table of elections, keyed by group and name. No record is ever deleted, because epochs must only
// grow.
type Elections struct {
	Table[*Election]

	byState, byCandidate table.Index
}

func newElections() Elections {
	t := Elections{Table: newTable[Election]("election", timesMove)}
	t.byState = addIndex(&t.Table, func(e *Election, keys *table.Keys) {
		keys.Add("", string(e.State))
		keys.Add(e.Group, string(e.State))
	})
	t.byCandidate = addIndex(&t.Table, func(e *Election, keys *table.Keys) {
		for _, id := range e.Candidates {
			keys.Add(e.Group, id)
		}
	})
	return t
}

// HasCandidate reports whether a worker has stood in one of a group's elections.
func (t *Elections) HasCandidate(group, id string) bool {
	_, found := t.Span(t.byCandidate, group, id).First("")
	return found
}

// NoteCandidate adds a worker to the candidates of an election, if that exists. The agent and the packages stand under
// their instance id, a slash and a random part.
func (d *Draft) NoteCandidate(name, identity string) {
	const kept = 100
	id := identity
	if end := strings.LastIndex(identity, "/"); end > 0 {
		id = identity[:end]
	}
	if old := d.Elections.Get(name); old != nil && len(old.Candidates) < kept && !slices.Contains(old.Candidates, id) {
		e := *old
		e.Candidates = append(slices.Clip(old.Candidates), id)
		put(d, &d.Elections.Table, name, &e) // PutElection would renew the leader's lease
	}
}

// Count counts the elections in the given state.
func (t *Elections) Count(s model.ElectionState) int { return t.Span(t.byState, "", string(s)).Count() }

// Select lists a group's elections in the given states, sorted by name. An empty group selects all groups. If no state
// is given, any state matches.
func (t *Elections) Select(group string, states ...model.ElectionState) List[*Election] {
	return inStates(t.Span(t.byState, group), states, t.ReadName)
}

// PutElection writes an election's record.
func (d *Draft) PutElection(e *Election) {
	name := Name(e.Group, e.Name)
	put(d, &d.Elections.Table, name, e)
	d.writtenElections = append(d.writtenElections, name)
}
