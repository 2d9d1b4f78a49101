package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// Reliability has a group's daily totals. A group that keeps its size and has no outage never writes it again, so a
// reader adds the time since CountedTo, and the stops that last.
type Reliability struct {
	Group string `json:"group"`
	// Since is when the totals began.
	Since time.Time `json:"since"`
	// CountedTo is the time up to which Days has the subscriptions' time.
	CountedTo time.Time `json:"counted_to"`
	// Days is sorted by date, and leaves out those with nothing to count.
	Days []Day `json:"days,omitempty"`
	// Gone is true while the group has neither workers nor subscriptions.
	Gone bool `json:"gone,omitempty"`
}

// Day has a group's totals for one day in UTC.
type Day struct {
	// Date counts the days since 1970.
	Date int64 `json:"date"`
	// Wanted adds up the seconds for which each subscription should have run, and Down those in which it had an outage.
	Wanted int64 `json:"wanted,omitempty"`
	Down   int64 `json:"down,omitempty"`
	// Incidents counts those that opened on this day.
	Incidents int `json:"incidents,omitempty"`
}

// Reliabilities is the table of the groups' daily totals, keyed by group.
type Reliabilities struct {
	Table[*Reliability]

	gone table.Index
}

func newReliabilities() Reliabilities {
	t := Reliabilities{Table: newTable[Reliability](extensionPrefix+"reliability", timesMove)}
	t.gone = addIndex(&t.Table, func(r *Reliability, keys *table.Keys) {
		if r.Gone {
			keys.Add(timeKey(r.CountedTo))
		}
	})
	return t
}

// OfGoneGroups lists the records of the groups that are gone, beginning with the one that left first.
func (t *Reliabilities) OfGoneGroups() List[*Reliability] {
	return listOf(t.Span(t.gone), t.ReadSortKey)
}

// PutReliability writes a group's record; nil removes it.
func (d *Draft) PutReliability(group string, r *Reliability) {
	put(d, &d.Reliabilities.Table, group, r)
}

// WantedCount counts the subscriptions of a group that should run.
func (s *State) WantedCount(group string) int {
	t := s.Tally(group)
	return t.Total() - t[RowPaused]
}

// groupSizes remembers how many subscriptions each group had before its newest changes.
type groupSizes struct {
	resizedGroups tree.Set
	knownSizes    map[string]int
}

// ResizedGroups pops and yields the groups whose number of subscriptions may have changed.
func (d *Draft) ResizedGroups() iter.Seq[string] { return popAll(&d.resizedGroups) }

// KnownSize returns a group's WantedCount at the last call of RememberSize.
func (d *Draft) KnownSize(group string) int { return d.knownSizes[group] }

// RememberSize notes a group's WantedCount.
func (d *Draft) RememberSize(group string) {
	if d.knownSizes == nil {
		d.knownSizes = map[string]int{}
	}
	d.knownSizes[group] = d.WantedCount(group)
	if d.knownSizes[group] == 0 {
		delete(d.knownSizes, group)
	}
}

func (d *Draft) enqueueAllSizes() {
	for _, group := range d.Groups().From("") {
		d.RememberSize(group)
		d.resizedGroups.Insert(group)
	}
	for group := range d.Reliabilities.All() {
		d.resizedGroups.Insert(group)
	}
}
