package state

import (
	"github.com/coordsvc/coordsvc/internal/state/table"
)

func (s *State) indexGroup(group string) {
	if s.Peers.CountIn(group)+s.Placements.CountIn(group, "")+s.Jobs.CountIn(group) == 0 &&
		s.Staffings.Get(group) == nil {
		s.groups.Delete(group)
	} else if !s.groups.Contains(group) {
		s.groups.Insert(group)
	}
}

// Groups lists the groups that have peers, or subscriptions that should run.
func (s *State) Groups() List[string] {
	return listOf(table.SpanOf(&s.groups), func(group string) (string, string) { return group, group })
}

// HasGroup reports whether a group has peers, or subscriptions that should run.
func (s *State) HasGroup(group string) bool { return s.groups.Contains(group) }
