package state

import (
	"iter"
	"strings"
	"time"

	"github.com/tidwall/btree"
)

// The rules loop over records with the iterators of this file. Each ends even if a rule makes no progress on a record,
// because a loop without an end stops the writer for all groups.

// dueKey orders instants as text. Instants before 1970 share the first key, and those after 2262 the last.
func dueKey(at time.Time) string { return EventName(unixNano(at)) }

// unixNano is like time.Time.UnixNano, but saturates where that wraps around.
func unixNano(at time.Time) uint64 { return uint64(max(0, at.Sub(time.Unix(0, 0)))) }

// due yields the records of an index of deadlines that are due, the earliest first.
func due[R any](t *Table[R], index int, now time.Time) iter.Seq[*R] {
	return byKey(t, index, "", dueKey(now))
}

// byKey yields the records of an index whose keys lie between two, both included. The caller may change the table. The
// walk only moves forward, so it skips a record that keeps its key.
func byKey[R any](t *Table[R], index int, from, to string) iter.Seq[*R] {
	return func(yield func(*R) bool) {
		for {
			entry, found := t.span(index).first(from)
			key, name, _ := strings.Cut(entry, sep)
			if !found || key > to || !yield(t.Get(name)) {
				return
			}
			from = entry + sep
		}
	}
}

// WhileRoom yields records until the entry is full.
func WhileRoom[R any](d *Draft, records iter.Seq[R]) iter.Seq[R] {
	return func(yield func(R) bool) {
		for r := range records {
			if d.Full() || !yield(r) {
				return
			}
		}
	}
}

// Consume yields the head of a queue for the caller to remove, until the entry is full. It also ends when head
// returns the zero value, or the same value twice in a row.
func Consume[R comparable](d *Draft, head func() R) iter.Seq[R] {
	return func(yield func(R) bool) {
		var none, previous R
		for !d.Full() {
			r := head()
			if r == none || r == previous || !yield(r) {
				return
			}
			previous = r
		}
	}
}

// maxRemarked bounds the names that one pass takes beyond those that were dirty when it began. Without it, a rule that
// marks its own record again each time would never end.
const maxRemarked = 10_000

// taken pops names from a set of dirty ones, including those that are added meanwhile.
func taken(from *btree.Set[string]) iter.Seq[string] {
	return func(yield func(string) bool) {
		for range from.Len() + maxRemarked {
			name, some := from.PopMin()
			if !some || !yield(name) {
				return
			}
		}
	}
}
