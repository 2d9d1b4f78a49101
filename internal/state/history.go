package state

import (
	"iter"
	"time"
)

// StaleGroup is a group of which peers fall silent one after the other.
type StaleGroup struct {
	Group string `json:"group"`
	// Until is when who falls silent has nothing to do with them any more.
	Until time.Time `json:"until"`
	// Peers were healthy, Stale of them are not any more.
	Peers int `json:"peers"`
	Stale int `json:"stale"`
	// HeldUntil is set once it is a mass: nobody is told before of what they left behind.
	HeldUntil time.Time `json:"held_until,omitzero"`
}

// StaleGroups are those that last, by group.
type StaleGroups struct{ Table[StaleGroup] }

func newStaleGroups() StaleGroups {
	t := newTable[StaleGroup]("stale-group")
	t.by(func(w *StaleGroup, list func(key ...string)) { list(dueKey(w.Until)) })
	t.by(func(w *StaleGroup, list func(key ...string)) {
		if !w.HeldUntil.IsZero() {
			list()
		}
	})
	return StaleGroups{t}
}

// Held are the groups in mass staleness.
func (t *StaleGroups) Held() iter.Seq[string] { return t.listed(1) }

// Over yields the records whose window has ended.
func (t *StaleGroups) Over(now time.Time) iter.Seq[*StaleGroup] { return due(&t.Table, 0, now) }

// PutStaleGroup writes such a record.
func (d *Draft) PutStaleGroup(w *StaleGroup) { put(d, &d.StaleGroups.Table, w.Group, w) }

// ForgetStaleGroup removes the record of a group.
func (d *Draft) ForgetStaleGroup(group string) { put(d, &d.StaleGroups.Table, group, nil) }

// Past is an episode that is over.
type Past struct {
	Group    string    `json:"group"`
	ID       string    `json:"id"`
	ClosedAt time.Time `json:"closed_at"`
	Episode  Episode   `json:"episode"`
}

// PastEpisodes are the newest ones, the oldest first.
type PastEpisodes struct{ Table[Past] }

func newPastEpisodes() PastEpisodes {
	t := newTable[Past]("past")
	t.by(func(p *Past, list func(key ...string)) { list(p.ID, p.Group) })
	t.counting(func(p *Past, count func(n int, of ...string)) { count(len(p.Episode.Orphans)) })
	t.joined = func(s *State, name string, old, p *Past) { s.indexEpisode(name, old.origin(), p.origin()) }
	return PastEpisodes{t}
}

// Orphans counts the orphans of all past episodes.
func (t *PastEpisodes) Orphans() int { return t.counted(0) }

// PutPast keeps an episode that is over.
func (d *Draft) PutPast(p *Past) {
	d.named++
	put(d, &d.Past.Table, Name(EventName(d.Number), EventName(uint64(d.named))), p)
}

// Oldest is the name of the oldest one; "" for none.
func (t *PastEpisodes) Oldest() string {
	name, _, _ := t.rows.Min()
	return name
}

// ForgetPast removes an episode's record.
func (d *Draft) ForgetPast(name string) { put(d, &d.Past.Table, name, nil) }
