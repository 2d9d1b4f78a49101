package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Fleet tracks how recently a group's workers joined or left. The record exists while the group has workers that let
// the service place their subscriptions.
type Fleet struct {
	Group string `json:"group"`
	// ChangedAt is when a worker last joined, left or began to drain.
	ChangedAt time.Time `json:"changed_at"`
	// JoinedAt is when a worker last joined, and DrainedAt when one last began to drain or was cordoned.
	JoinedAt  time.Time `json:"joined_at,omitzero"`
	DrainedAt time.Time `json:"drained_at,omitzero"`
	// JoinsSince is when the newest series of joins began. It is zero until a worker joins the running group.
	JoinsSince time.Time `json:"joins_since,omitzero"`
	// MixedSince is when the workers began to run different software versions, as in a rollout. It is zero while they
	// all run the same version.
	MixedSince time.Time `json:"mixed_since,omitzero"`
	// GatheringSince is when the first worker joined. It is set only while placement waits for more workers to join.
	GatheringSince time.Time `json:"gathering_since,omitzero"`
	// Expected is the number of workers at which placement stops waiting for more to join, or 0 if it is unknown.
	Expected int `json:"expected,omitempty"`
	// GatherUntil is set after the store was emptied or restored, while running workers have time to send a heartbeat.
	// Read it with State.OwnerUnknownUntil.
	GatherUntil time.Time `json:"gather_until,omitzero"`
	// NewestVersion is the version label of the worker that joined last.
	NewestVersion string `json:"newest,omitempty"`
	// Due is when the next of the fleet's waiting periods ends, or zero.
	Due time.Time `json:"due,omitzero"`
	// VoidTokens is set after a worker's heartbeat has shown that the store was restored from a backup. Fencing tokens
	// up to this value no longer prove ownership, because the backup lacks the later grants.
	VoidTokens uint64 `json:"void_tokens,omitempty"`
	// Relaxed is true if a member was removed since ChangedAt. Balancing then tolerates a larger difference.
	Relaxed bool `json:"relaxed,omitempty"`
}

// Fleets is the table of fleets, keyed by group.
type Fleets struct {
	Table[*Fleet]

	byDue table.Index
}

func newFleets() Fleets {
	t := Fleets{Table: newTable[Fleet](extensionPrefix+"fleet", timesMove)}
	t.byDue = addIndex(&t.Table, func(f *Fleet, keys *table.Keys) {
		if !f.Due.IsZero() {
			keys.Add(timeKey(f.Due))
		}
	})
	return t
}

// Due yields the fleets whose wait has ended.
func (t *Fleets) Due(now time.Time) iter.Seq[*Fleet] { return due(&t.Table, t.byDue, now) }

// PutFleet writes a fleet's record; nil removes it.
func (d *Draft) PutFleet(group string, f *Fleet) {
	put(d, &d.Fleets.Table, group, f)
	d.dirtyBalance.Insert(group)
}

// Gathering reports whether a new group still waits for more workers to join.
func (t *Fleets) Gathering(group string) bool {
	f := t.Get(group)
	return f != nil && !f.GatheringSince.IsZero()
}
