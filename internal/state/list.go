package state

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// List is an ordered selection of records. Its length and any page of it are read without visiting the rest.
type List[T any] struct {
	Len int
	// From yields the records with their places, from a place on. Places are texts in the order of the list.
	From func(place string) iter.Seq2[string, T]
}

// Ranked puts a rank before every place, so that a Union orders by rank first. Ranks must have equal lengths.
func (l List[T]) Ranked(rank string) List[T] {
	return List[T]{l.Len, func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			rest, within := strings.CutPrefix(from, rank)
			if !within {
				if rest = ""; from > rank {
					return
				}
			}
			for place, r := range l.From(rest) {
				if !yield(rank+place, r) {
					return
				}
			}
		}
	}}
}

// Union merges lists that have no place in common.
func Union[T any](lists ...List[T]) List[T] {
	switch len(lists) {
	case 0:
		return Sorted[T](nil)
	case 1:
		return lists[0]
	}
	a, b := Union(lists[:len(lists)/2]...), Union(lists[len(lists)/2:]...)
	return List[T]{a.Len + b.Len, func(from string) iter.Seq2[string, T] { return merge(a.From(from), b.From(from)) }}
}

// Sorted lists records by the given places.
func Sorted[T any](byPlace map[string]T) List[T] {
	places := slices.Sorted(maps.Keys(byPlace))
	return List[T]{len(places), func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			at, _ := slices.BinarySearch(places, from)
			for _, place := range places[at:] {
				if !yield(place, byPlace[place]) {
					return
				}
			}
		}
	}}
}

// merge makes two sequences in order one.
func merge[V any](a, b iter.Seq2[string, V]) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		next, stop := iter.Pull2(b)
		defer stop()
		place, v, some := next()
		for first, w := range a {
			for some && place < first {
				if !yield(place, v) {
					return
				}
				place, v, some = next()
			}
			if !yield(first, w) {
				return
			}
		}
		for ; some; place, v, some = next() {
			if !yield(place, v) {
				return
			}
		}
	}
}

// Scope selects the records of one group, instance id or subscription. The zero value selects all.
type Scope string

// Narrowest is the scope of the most selective filter that is not empty.
func Narrowest(group, instance, subscription string) Scope {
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

// scopes are all that select a record.
func scopes(group, instance string, subscriptions ...string) []Scope {
	all := []Scope{"", Narrowest(group, "", ""), Narrowest("", instance, "")}
	for _, sub := range subscriptions {
		all = append(all, Narrowest("", "", sub))
	}
	return all
}
