package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
)

// ExportedSubscription is the part of a subscription's state that an export copies to another store.
type ExportedSubscription struct {
	model.Member

	IsMember   bool
	Checkpoint model.Checkpoint
	// Pause and Step may be nil.
	Pause *Pause
	Step  *Step
}

// NamesToExport returns the sorted keys of a group's subscriptions that have anything to export, and counts those that
// have an owner.
func (s *State) NamesToExport(group string) (_ []string, owned int) {
	names := map[string]bool{}
	for name := range s.Members.All(group) {
		names[name] = true
	}
	for name := range s.Checkpoints.All(group) {
		names[name] = true
	}
	for name, x := range s.Placements.All(group) {
		names[name] = true
		if x.Owned() {
			owned++
		}
	}
	return slices.Sorted(maps.Keys(names)), owned
}

// ExportOne collects the state of the subscription with the given key. The subscription need not have a placement.
func (s *State) ExportOne(name string) ExportedSubscription {
	c := cmp.Or(s.Checkpoints.Get(name), &Checkpoint{})
	e := ExportedSubscription{Checkpoint: c.Checkpoint, Step: c.Step()}
	_, e.Subscription = SplitName(name)
	if m := s.Members.Get(name); m != nil {
		e.IsMember = true
		e.Config = m.Config
	}
	if x := s.Placements.Get(name); x != nil {
		e.Pause = x.Pause
	}
	return e
}

// HasProgress reports whether the subscription has a checkpoint or a schedule.
func (e *ExportedSubscription) HasProgress() bool {
	return e.Checkpoint != model.Checkpoint{} || e.Step != nil
}
