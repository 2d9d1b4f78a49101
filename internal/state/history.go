package state

import (
	"iter"
	"time"
)

// StaleGroup records how many of a group's peers have turned stale recently. If that is half of the group, a network
// fault is likely.
type StaleGroup struct {
	Group string `json:"group"`
	// Until is when this count expires. A peer that turns stale after that starts a new count.
	Until time.Time `json:"until"`
	// GroupSize is the number of the group's peers that are healthy, or have just turned stale.
	GroupSize int `json:"peers"`
	// StaleCount counts the peers that have turned stale since the record was created.
	StaleCount int `json:"stale"`
	// DelayedUntil is set once half of the group's peers are stale. It postpones their orphan.detected events until
	// that time.
	DelayedUntil time.Time `json:"held_until,omitzero"`
}

// StaleGroups is the table of the groups in which peers have recently turned stale, keyed by group.
type StaleGroups struct {
	Table[StaleGroup]

	byEnd, delayed indexID
}

func newStaleGroups() StaleGroups {
	t := StaleGroups{Table: newTable[StaleGroup]("stale-group")}
	t.byEnd = t.addIndex(func(w *StaleGroup, list func(key ...string)) { list(timeKey(w.Until)) })
	t.delayed = t.addIndex(func(w *StaleGroup, list func(key ...string)) {
		if !w.DelayedUntil.IsZero() {
			list()
		}
	})
	return t
}

// InMassStaleness yields the groups in which half of the peers have just turned stale.
func (t *StaleGroups) InMassStaleness() iter.Seq[string] { return t.keysUnder(t.delayed) }

// Expired yields the records that are too old to count further stale peers.
func (t *StaleGroups) Expired(now time.Time) iter.Seq[*StaleGroup] {
	return due(&t.Table, t.byEnd, now)
}

// PutStaleGroup writes a group's count of recently stale peers.
func (d *Draft) PutStaleGroup(w *StaleGroup) { put(d, &d.StaleGroups.Table, w.Group, w) }

// ForgetStaleGroup deletes a group's count of recently stale peers.
func (d *Draft) ForgetStaleGroup(group string) { put(d, &d.StaleGroups.Table, group, nil) }

// PastEpisode is an absence of a peer that has ended. It is kept so that the peer's resolved orphans can still be
// listed.
type PastEpisode struct {
	Group    string    `json:"group"`
	ID       string    `json:"id"`
	ClosedAt time.Time `json:"closed_at"`
	Episode  Episode   `json:"episode"`
}

// PastEpisodes is the table of recently ended episodes, oldest first.
type PastEpisodes struct {
	Table[PastEpisode]

	byPeer      indexID
	orphanCount tallyID
}

func newPastEpisodes() PastEpisodes {
	t := PastEpisodes{Table: newTable[PastEpisode]("past")}
	t.byPeer = t.addIndex(func(p *PastEpisode, list func(key ...string)) { list(p.ID, p.Group) })
	t.orphanCount = t.addTally(func(p *PastEpisode, count func(n int, of ...string)) { count(len(p.Episode.Orphans)) })
	t.updateJoined = func(s *State, name string, old, p *PastEpisode) { s.indexEpisode(name, old.origin(), p.origin()) }
	return t
}

// Orphans counts the orphans of all past episodes.
func (t *PastEpisodes) Orphans() int { return t.counted(t.orphanCount) }

// PutPast adds an ended episode to the history.
func (d *Draft) PutPast(p *PastEpisode) {
	d.idsIssued++
	put(d, &d.Past.Table, Name(EventName(d.Number), EventName(uint64(d.idsIssued))), p)
}

// Oldest returns the name of the oldest ended episode, or "".
func (t *PastEpisodes) Oldest() string {
	name, _, _ := t.rows.Min()
	return name
}

// ForgetPast removes an episode's record.
func (d *Draft) ForgetPast(name string) { put(d, &d.Past.Table, name, nil) }
