package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Conflict is a subscription that more than one healthy peer serves.
type Conflict struct {
	InIncident

	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Since is when the conflict began.
	Since time.Time `json:"since"`
	// AnnounceAt is the time at which subscription.conflict is emitted, if the conflict still exists.
	AnnounceAt time.Time `json:"until"`
	Announced  bool      `json:"announced,omitempty"`
}

// Name returns the key of the record in its table.
func (c *Conflict) Name() string { return Name(c.Group, c.Subscription) }

// Conflicts is the table of current conflicts, keyed by group and subscription.
type Conflicts struct {
	Table[*Conflict]

	byDeadline, announced table.Index
}

func newConflicts() Conflicts {
	t := Conflicts{Table: newTable[Conflict]("conflict", timesMove)}
	t.byDeadline = addIndex(&t.Table, func(c *Conflict, keys *table.Keys) {
		if !c.Announced {
			keys.Add(timeKey(c.AnnounceAt))
		}
	})
	t.announced = addIndex(&t.Table, func(c *Conflict, keys *table.Keys) {
		if c.Announced {
			keys.Add()
		}
	})
	return t
}

// Unannounced yields the conflicts for which subscription.conflict must be emitted now.
func (t *Conflicts) Unannounced(now time.Time) iter.Seq[*Conflict] {
	return due(&t.Table, t.byDeadline, now)
}

// CountIn counts a group's conflicts for which an event was emitted.
func (t *Conflicts) CountIn(group string) int { return t.Announced(group).Len }

// Announced lists a group's conflicts for which an event was emitted. An empty group selects all groups.
func (t *Conflicts) Announced(group string) List[*Conflict] {
	return listOf(t.Span(t.announced).InGroup(group), t.ReadName)
}

// PutConflict writes a conflict's record.
func (d *Draft) PutConflict(c *Conflict) { put(d, &d.Conflicts.Table, c.Name(), c) }

// EndConflict deletes the record of an ended conflict.
func (d *Draft) EndConflict(name string) { put(d, &d.Conflicts.Table, name, nil) }
