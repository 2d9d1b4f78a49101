package state

import (
	"sort"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// History is a view of a table whose keys sort by time, such as events or runs. One record can have data of several
// groups.
type History struct {
	rows        *table.Rows
	byGroup     table.Index
	newestFirst bool
}

// Len counts the records.
func (h History) Len() int { return h.rows.Len() }

// Oldest returns the name of the oldest record.
func (h History) Oldest() string {
	if h.newestFirst {
		return h.nameAt(h.Len() - 1)
	}
	return h.nameAt(0)
}

// OldestOf returns the name of a group's oldest record, or "".
func (h History) OldestOf(group string) (name string) {
	records := h.rows.Span(h.byGroup, group)
	if h.newestFirst {
		name, _ = records.Last("\xff")
	} else {
		name, _ = records.First("")
	}
	return name
}

// NewerThan counts the records that were added after the named one.
func (h History) NewerThan(name string) int {
	position := sort.Search(h.Len(), func(i int) bool { return h.nameAt(i) >= name })
	if h.newestFirst {
		return position
	}
	return h.Len() - 1 - position
}

func (h History) nameAt(position int) string {
	name, _, _ := table.Tree(h.rows).GetAt(position)
	return name
}

// Trim selects history to delete: either one group's part of a record, or the whole record.
type Trim struct {
	Record, Group string
	Whole         bool
}

func (c Trim) covers(group string) bool { return c.Whole || c.Group == group }
