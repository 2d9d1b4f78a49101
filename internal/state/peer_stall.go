package state

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Stall records that a peer has a backlog on a subscription, but the position that it reports has stopped advancing.
// It also records a handler that has stopped reporting.
type Stall struct {
	Group        string    `json:"group"`
	InstanceID   string    `json:"instance_id"`
	Subscription string    `json:"subscription"`
	Position     int64     `json:"position"`
	Since        time.Time `json:"since"`
	// Reports is the handler's last count of reports if it has stopped reporting, and otherwise 0.
	Reports int64 `json:"reports,omitempty"`
}

// Name returns the key of the record in its table.
func (s *Stall) Name() string { return Name(s.Group, s.InstanceID, s.Subscription) }

// Stalls is the table of current stalls, keyed by group, instance id and subscription.
type Stalls struct {
	Table[Stall]

	counts table.Tally
}

func newStalls() Stalls {
	t := Stalls{Table: newTable[Stall](extension + "stall")}
	t.counts = t.AddTally(func(s *Stall, keys *table.Keys) {
		keys.Count(1, s.Group)
		keys.Count(1, "")
	})
	return t
}

// CountIn counts the stalls of a group ("" for all).
func (t *Stalls) CountIn(group string) int { return t.Counted(t.counts, group) }

// PutStall writes a stall's record; nil removes it.
func (d *Draft) PutStall(name string, s *Stall) { put(d, &d.Stalls.Table, name, s) }
