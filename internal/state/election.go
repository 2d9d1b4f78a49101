package state

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Election is the newest term of one election of workers.
type Election struct {
	Group      string              `json:"group"`
	Name       string              `json:"name"`
	Identity   string              `json:"identity"`
	Epoch      uint64              `json:"epoch"`
	State      model.ElectionState `json:"state"`
	TTL        time.Duration       `json:"ttl_ns"`
	AcquiredAt time.Time           `json:"acquired_at"`
	// RenewedAt is when the lease was last extended, once it is over: until then only memory knows.
	RenewedAt time.Time `json:"renewed_at,omitzero"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// Grouped: the version that granted the term read the group from request bodies too.
	Grouped bool `json:"grouped,omitempty"`
}

// Key names the election.
func (e *Election) Key() model.ElectionKey {
	return model.ElectionKey{Group: e.Group, Name: e.Name}
}

// Active reports whether somebody leads.
func (e *Election) Active() bool { return e != nil && e.State == model.ElectionHeld }

// Elections are all there ever were, by group and name: their epochs must only grow.
type Elections struct{ Table[Election] }

func newElections() Elections {
	t := newTable[Election]("election")
	t.by(func(e *Election, list func(key ...string)) {
		list("", string(e.State))
		list(e.Group, string(e.State))
	})
	return Elections{t}
}

// Count counts the elections in a state.
func (t *Elections) Count(s model.ElectionState) int { return t.span(0, "", string(s)).count() }

// Select lists the elections of a group ("" for all) in some states (none for all), by name.
func (t *Elections) Select(group string, states ...model.ElectionState) List[*Election] {
	return inStates(t.span(0, group), states, t.byName)
}

// PutElection writes an election's record.
func (d *Draft) PutElection(e *Election) {
	name := Name(e.Group, e.Name)
	put(d, &d.Elections.Table, name, e)
	d.elected = append(d.elected, name)
}
