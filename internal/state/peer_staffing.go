package state

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Staffing exists while a group has fewer workers than its min_workers, or has lost all its work under dismiss_after.
type Staffing struct {
	InIncident

	Group string `json:"group"`
	// EmptySince is since when the group has had no work, and ShortSince too few workers. Either may be zero.
	EmptySince time.Time `json:"empty_since,omitzero"`
	ShortSince time.Time `json:"short_since,omitzero"`
	// Restarted counts the workers at work that have started during the shortage, and RestartedAt is when the last
	// of them began to work. Both are updated only when the alarm would be due.
	Restarted   int       `json:"restarted,omitempty"`
	RestartedAt time.Time `json:"restarted_at,omitzero"`
	// Missing counts the workers that the group lacks. It is 0 until subscription.understaffed is raised.
	Missing int `json:"missing,omitempty"`
	// Lost has the ids of the workers that the alarm's newest event has named.
	Lost []string `json:"lost,omitempty"`
	// Due is when the record must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
}

// Staffings is the table of the groups that lack workers or work, keyed by group.
type Staffings struct {
	Table[*Staffing]

	byDue table.Index
}

func newStaffings() Staffings {
	t := Staffings{Table: newTable[Staffing](extensionPrefix+"staffing", timesMove)}
	t.byDue = addIndex(&t.Table, func(r *Staffing, keys *table.Keys) {
		if !r.Due.IsZero() {
			keys.Add(timeKey(r.Due))
		}
	})
	afterWrite(&t.Table, func(s *State, group string, _, _ *Staffing) { s.indexGroup(group) })
	return t
}

// Of returns a group's record, or an empty one.
func (t *Staffings) Of(group string) Staffing { return *cmp.Or(t.Get(group), &Staffing{Group: group}) }

// Due yields the records whose Due time has passed.
func (t *Staffings) Due(now time.Time) iter.Seq[*Staffing] { return due(&t.Table, t.byDue, now) }

// IsStaff reports whether a peer counts towards min_workers.
func (p *Peer) IsStaff() bool {
	return p.Status == model.StatusHealthy && (p.Placement != nil || len(p.Serves) > 0)
}

// Staff counts a group's healthy workers that have work or are placed, and its idle jobs.
func (s *State) Staff(group string) int {
	return s.Peers.Counter(s.Peers.conditionCounts, group, staff) + s.Jobs.idleIn(group)
}

// HasWork reports whether any subscription of a group has a worker, or is idle.
func (s *State) HasWork(group string) bool {
	t := s.Tally(group)
	return t.Total() > t.Missing()+t[RowPaused]
}

// PutStaffing writes a group's record; nil removes it.
func (d *Draft) PutStaffing(group string, r *Staffing) {
	regainedWork := !d.Staffings.Of(group).EmptySince.IsZero() && (r == nil || r.EmptySince.IsZero())
	put(d, &d.Staffings.Table, group, r)
	if regainedWork { // dismiss_after applies again
		d.enqueueOrphanedWork(group)
	}
}

// enqueueStaffing queues a group whose workers or work have changed. Its workers are counted only if its workload cares
// about them.
func (d *Draft) enqueueStaffing(group string) {
	d.resizedGroups.Insert(group)
	if w := d.Workloads.Get(group); w != nil && (w.MinWorkers != nil || w.DismissAfter > 0) ||
		d.Staffings.Get(group) != nil {
		d.dirtyStaffing.Insert(group)
	}
}

// DirtyStaffing pops and yields the groups whose workers or work have changed.
func (d *Draft) DirtyStaffing() iter.Seq[string] { return popAll(&d.dirtyStaffing) }
