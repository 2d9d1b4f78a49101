package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// StaleGroup counts the peers of a group that turned stale within a short time window. If at least half of the group
// did, a network fault is likely.
type StaleGroup struct {
	Group string `json:"group"`
	// Until is the end of the time window. A peer that turns stale after that opens a new window.
	Until time.Time `json:"until"`
	// GroupSize counts the group's healthy peers, plus those that turned stale in this time window.
	GroupSize int `json:"peers"`
	// StaleCount counts how often a peer of the group turned stale in this time window.
	StaleCount int `json:"stale"`
	// DelayedUntil is zero until half of the group's peers are stale. From then on, the group's stale peers cause no
	// orphan.detected event before DelayedUntil.
	DelayedUntil time.Time `json:"held_until,omitzero"`
}

// StaleGroups is the table of the groups in which peers have recently turned stale, keyed by group.
type StaleGroups struct {
	Table[*StaleGroup]

	byEnd, delayed table.Index
}

func newStaleGroups() StaleGroups {
	t := StaleGroups{Table: newTable[StaleGroup]("stale-group", timesMove)}
	t.byEnd = addIndex(&t.Table, func(w *StaleGroup, keys *table.Keys) { keys.Add(timeKey(w.Until)) })
	t.delayed = addIndex(&t.Table, func(w *StaleGroup, keys *table.Keys) {
		if !w.DelayedUntil.IsZero() {
			keys.Add()
		}
	})
	return t
}

// InMassStaleness yields the groups in which half of the peers have just turned stale.
func (t *StaleGroups) InMassStaleness() iter.Seq[string] { return t.KeysUnder(t.delayed) }

// Expired yields the records whose time window has ended.
func (t *StaleGroups) Expired(now time.Time) iter.Seq[*StaleGroup] {
	return due(&t.Table, t.byEnd, now)
}

// PutStaleGroup writes a group's count of recently stale peers.
func (d *Draft) PutStaleGroup(w *StaleGroup) { put(d, &d.StaleGroups.Table, w.Group, w) }

// ForgetStaleGroup deletes a group's count of recently stale peers.
func (d *Draft) ForgetStaleGroup(group string) { put(d, &d.StaleGroups.Table, group, nil) }

// PastEpisode is an Episode that has ended. It is kept so that the API can still list its resolved orphans.
type PastEpisode struct {
	Group    string    `json:"group"`
	ID       string    `json:"id"`
	ClosedAt time.Time `json:"closed_at"`
	Episode  Episode   `json:"episode"`
}

// PastEpisodes is the table of recently ended episodes, oldest first.
type PastEpisodes struct {
	Table[*PastEpisode]

	byPeer, byGroup table.Index
}

func newPastEpisodes() PastEpisodes {
	t := PastEpisodes{Table: newTable[PastEpisode]("past", timesStay)}
	t.byPeer = addIndex(&t.Table, func(p *PastEpisode, keys *table.Keys) { keys.Add(p.ID, p.Group) })
	t.byGroup = addIndex(&t.Table, func(p *PastEpisode, keys *table.Keys) { keys.Add(p.Group) })
	afterWrite(&t.Table, func(s *State, name string, old, p *PastEpisode) {
		s.indexEpisode(name, old.episodeRef(), p.episodeRef())
	})
	return t
}

// PutPast adds an ended episode to the history.
func (d *Draft) PutPast(p *PastEpisode) {
	d.idsIssued++
	put(d, &d.Past.Table, Name(SortableUint(d.Number), SortableUint(uint64(d.idsIssued))), p)
}

// ByAge returns a view of the table by age and group, which is used to delete the oldest records.
func (t *PastEpisodes) ByAge() History { return History{rows: &t.Rows, byGroup: t.byGroup} }

// ForgetPast removes an episode's record.
func (d *Draft) ForgetPast(name string) { put(d, &d.Past.Table, name, nil) }
