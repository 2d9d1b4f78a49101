package state

import (
	"iter"
	"time"
)

// StaleGroup counts the peers of a group that turn stale within one timeout, to detect mass staleness.
type StaleGroup struct {
	Group string `json:"group"`
	// Until is when this count expires. A peer that turns stale after that starts a new count.
	Until time.Time `json:"until"`
	// Peers is the size of the group: its healthy peers plus Stale.
	Peers int `json:"peers"`
	// Stale counts the peers that have turned stale since the record was created.
	Stale int `json:"stale"`
	// DelayedUntil is set once half of the peers are stale. Their orphan events are delayed until then.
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

// Delayed yields the groups that are in mass staleness, whose orphan events are delayed.
func (t *StaleGroups) Delayed() iter.Seq[string] { return t.listed(t.delayed) }

// Over yields the records whose window has ended.
func (t *StaleGroups) Over(now time.Time) iter.Seq[*StaleGroup] { return due(&t.Table, t.byEnd, now) }

// PutStaleGroup writes a group's count of recently stale peers.
func (d *Draft) PutStaleGroup(w *StaleGroup) { put(d, &d.StaleGroups.Table, w.Group, w) }

// ForgetStaleGroup deletes a group's count of recently stale peers.
func (d *Draft) ForgetStaleGroup(group string) { put(d, &d.StaleGroups.Table, group, nil) }

// Past is an ended episode of a peer. It is kept so that resolved orphans can still be listed.
type Past struct {
	Group    string    `json:"group"`
	ID       string    `json:"id"`
	ClosedAt time.Time `json:"closed_at"`
	Episode  Episode   `json:"episode"`
}

// PastEpisodes is the table of recently ended episodes, oldest first.
type PastEpisodes struct {
	Table[Past]

	byPeer      indexID
	orphanCount tallyID
}

func newPastEpisodes() PastEpisodes {
	t := PastEpisodes{Table: newTable[Past]("past")}
	t.byPeer = t.addIndex(func(p *Past, list func(key ...string)) { list(p.ID, p.Group) })
	t.orphanCount = t.addTally(func(p *Past, count func(n int, of ...string)) { count(len(p.Episode.Orphans)) })
	t.updateJoined = func(s *State, name string, old, p *Past) { s.indexEpisode(name, old.origin(), p.origin()) }
	return t
}

// Orphans counts the orphans of all past episodes.
func (t *PastEpisodes) Orphans() int { return t.counted(t.orphanCount) }

// PutPast adds an ended episode to the history.
func (d *Draft) PutPast(p *Past) {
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
