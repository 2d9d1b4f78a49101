package state

import (
	"iter"
	"strings"
	"time"

	"github.com/tidwall/btree"
)

// The rules loop over records with the iterators of this file. Each ends even if a rule makes no progress on a record,
// because a loop without an end stops the writer for all groups.

// timeKey formats a time so that times sort as text. All times before 1970 share the lowest key, and all after 2262 the
// highest.
func timeKey(at time.Time) string { return EventName(unixNano(at)) }

// unixNano is like time.Time.UnixNano, but saturates where that wraps around.
func unixNano(at time.Time) uint64 { return uint64(max(0, at.Sub(time.Unix(0, 0)))) }

// due yields the records whose deadline in an index is at or before now, the earliest first.
func due[R any](t *Table[R], index indexID, now time.Time) iter.Seq[*R] {
	return between(t, index, "", timeKey(now))
}

// between yields the records whose index keys are within an inclusive range, in order. The caller may change the table
// meanwhile. A record that keeps its key is yielded only once.
func between[R any](t *Table[R], index indexID, from, to string) iter.Seq[*R] {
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

// WhileRoom yields records until the ledger entry is full.
func WhileRoom[R any](d *Draft, records iter.Seq[R]) iter.Seq[R] {
	return func(yield func(R) bool) {
		for r := range records {
			if d.Full() || !yield(r) {
				return
			}
		}
	}
}

// Consume yields the head of a queue until the ledger entry is full. The caller must remove each one. It also stops if
// head returns the zero value, or the same value twice in a row.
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

// maxRemarked limits how many newly queued records one pass evaluates. Without it, a rule that always queues its own
// record again would loop for ever.
const maxRemarked = 10_000

// popAll pops and yields the names of a set in order, including those that the caller adds meanwhile.
func popAll(from *btree.Set[string]) iter.Seq[string] {
	return func(yield func(string) bool) {
		for range from.Len() + maxRemarked {
			name, some := from.PopMin()
			if !some || !yield(name) {
				return
			}
		}
	}
}
