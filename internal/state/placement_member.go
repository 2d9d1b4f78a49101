package state

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Member is a subscription that was added individually through the API, instead of being listed in its group's
// workload.
type Member struct {
	model.Member

	Group string `json:"group"`
	// ConfigRevision is the number of the ledger entry that last changed Config. It is 0 if there never was a config.
	ConfigRevision uint64 `json:"config_revision,omitempty"`
}

// Members is the table of members, keyed by group and subscription.
type Members struct {
	Table[*Member]

	byName table.Index
}

func newMembers() Members {
	t := Members{Table: newTable[Member](extensionPrefix+"member", timesStay)}
	t.byName = addIndex(&t.Table, func(_ *Member, keys *table.Keys) { keys.Add() })
	return t
}

// WithPrefix lists the members of a group whose names begin with a prefix, sorted by name.
func (t *Members) WithPrefix(group, prefix string) List[*Member] {
	return listOf(t.Span(t.byName).InGroup(group).WithPrefix(prefix), t.ReadName)
}

// PutMember writes a member, and queues its subscription for placement. If m is nil, it deletes the member.
func (d *Draft) PutMember(name string, m *Member) {
	put(d, &d.Members.Table, name, m)
	d.dirtyPlacements.Insert(name)
}

// Declared reports whether a subscription is in its group's workload, or is a member.
func (s *State) Declared(group, sub string) bool {
	return s.Workloads.Declares(group, sub) || s.Members.LookUp(group, sub) != nil
}
