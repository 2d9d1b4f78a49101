package state

import (
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// List is an ordered selection of records. Reading its length or one page does not visit the other records.
// Its methods are not inlined, for the same reason as those of Table.
type List[T any] struct {
	Len int
	// From yields the records with their sort keys, in ascending order, starting at sortKey.
	From func(sortKey string) iter.Seq2[string, T]
}

// WithRank prefixes every sort key of a list with rank. If such lists are merged, all records of a lower rank come
// first. All ranks must have the same length.
//
//go:noinline
func (l List[T]) WithRank(rank string) List[T] {
	return List[T]{l.Len, func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			rest, within := strings.CutPrefix(from, rank)
			if !within {
				rest = ""
				if from > rank {
					return
				}
			}
			for sortKey, r := range l.From(rest) {
				if !yield(rank+sortKey, r) {
					return
				}
			}
		}
	}}
}

// First returns the first n records.
//
//go:noinline
func (l List[T]) First(n int) (records []T) {
	if l.Len == 0 {
		return nil
	}
	for _, r := range l.From("") {
		records = append(records, r)
		if len(records) == n {
			break
		}
	}
	return records
}

// Union merges sorted lists into one. No sort key may occur in two of them.
func Union[T any](lists ...List[T]) List[T] {
	switch len(lists) {
	case 0:
		return Sorted[T](nil)
	case 1:
		return lists[0]
	}
	a := Union(lists[:len(lists)/2]...)
	b := Union(lists[len(lists)/2:]...)
	return List[T]{a.Len + b.Len, func(from string) iter.Seq2[string, T] { return merge(a.From(from), b.From(from)) }}
}

// Keyed is a record with its sort key.
type Keyed[T any] struct {
	SortKey string
	Record  T
}

// SortedByKey sorts records, whose keys must differ, and returns them as a list.
func SortedByKey[T any](all []Keyed[T]) List[T] {
	compare := func(a, b Keyed[T]) int { return strings.Compare(a.SortKey, b.SortKey) }
	slices.SortFunc(all, compare)
	return List[T]{len(all), func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			at, _ := slices.BinarySearchFunc(all, Keyed[T]{SortKey: from}, compare)
			for _, k := range all[at:] {
				if !yield(k.SortKey, k.Record) {
					return
				}
			}
		}
	}}
}

// Sorted returns the values of a map as a list that is ordered by the map's keys.
func Sorted[T any](byKey map[string]T) List[T] {
	all := make([]Keyed[T], 0, len(byKey))
	for sortKey, r := range byKey {
		all = append(all, Keyed[T]{sortKey, r})
	}
	return SortedByKey(all)
}

// merge interleaves two ascending sequences into one ascending sequence.
func merge[V any](a, b iter.Seq2[string, V]) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		next, stop := iter.Pull2(b)
		defer stop()
		sortKey, v, some := next()
		for first, w := range a {
			for some && sortKey < first {
				if !yield(sortKey, v) {
					return
				}
				sortKey, v, some = next()
			}
			if !yield(first, w) {
				return
			}
		}
		for ; some; sortKey, v, some = next() {
			if !yield(sortKey, v) {
				return
			}
		}
	}
}

// Scope selects the records of one group, instance id or subscription. The zero value selects all.
type Scope string

// NarrowestScope returns the Scope for the most selective of the given filters. Empty filters are ignored.
func NarrowestScope(group, instance, subscription string) Scope {
	switch {
	case subscription != "":
		return Scope("s" + subscription)
	case instance != "":
		return Scope("i" + instance)
	case group != "":
		return Scope("g" + group)
	}
	return ""
}

// scopes returns every Scope under which a record is indexed: all records, its group, its instance id, and each
// subscription.
func scopes(group, instance string, subscriptions ...string) []Scope {
	all := []Scope{"", NarrowestScope(group, "", ""), NarrowestScope("", instance, "")}
	for _, sub := range subscriptions {
		all = append(all, NarrowestScope("", "", sub))
	}
	return all
}

// listOf converts a span into a List. read converts each key of the span into a sort key and a record.
func listOf[T any](s table.Span, read func(key string) (string, T)) List[T] {
	return List[T]{s.Count(), func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			for key := range s.From(from) {
				if !yield(read(key)) {
					return
				}
			}
		}
	}}
}

// firstRecord returns the first record whose index key begins with the given parts, or nil.
func firstRecord[R any](t *Table[*R], index table.Index, parts ...string) *R {
	for entry := range t.KeysUnder(index, parts...) {
		_, name, _ := strings.Cut(entry, sep)
		return t.Get(name)
	}
	return nil
}

// inStates lists the records of a span that are in one of the given states. If no state is given, it lists all records.
// The keys must have the state directly after the span's prefix.
func inStates[S ~string, T any](s table.Span, states []S, read func(string) (string, T)) List[T] {
	var lists []List[T]
	for state, in := range s.Branches() {
		if len(states) == 0 || slices.Contains(states, S(state)) {
			lists = append(lists, listOf(in, read))
		}
	}
	return Union(lists...)
}
