package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// The iterators in this file always terminate, even if the loop's body leaves a record unchanged. An endless loop in
// one rule would block all writes of the service.

// timeKey formats a time so that the strings sort chronologically. All times before 1970 share the lowest key, and all
// after 2262 the highest.
func timeKey(at time.Time) string { return SortableUint(unixNano(at)) }

// unixNano is like time.Time.UnixNano, but saturates where that wraps around.
func unixNano(at time.Time) uint64 { return uint64(max(0, at.Sub(time.Unix(0, 0)))) }

// due yields the records whose deadline is at or before now, the earliest first. The index must be sorted by that
// deadline.
func due[R any](t *Table[*R], index table.Index, now time.Time) iter.Seq[*R] {
	return recordsBetween(t, index, "", timeKey(now))
}

// recordsBetween yields the records whose index keys are within an inclusive range, in order. The caller may change the
// table during the loop.
func recordsBetween[R any](t *Table[*R], index table.Index, from, to string) iter.Seq[*R] {
	return func(yield func(*R) bool) {
		for {
			entry, found := t.Span(index).First(from)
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

// Consume iterates over a queue by calling head repeatedly. The loop's body must remove each element from the queue.
// The iteration stops when the ledger entry is full, the queue is empty, or the body has not removed the element.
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

// maxRequeued limits how many records may be added to a queue while one loop drains it. Without the limit, a rule that
// always queues its own record again would never finish.
const maxRequeued = 10_000

// popAll pops and yields the names of a set in order, including those that the caller adds meanwhile.
func popAll(from *tree.Set) iter.Seq[string] {
	return func(yield func(string) bool) {
		for range from.Len() + maxRequeued {
			name, some := from.PopMin()
			if !some || !yield(name) {
				return
			}
		}
	}
}
