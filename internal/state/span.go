package state

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/tidwall/btree"
)

// sortedKeys are the keys of an index or a tally.
type sortedKeys interface {
	Len() int
	GetAt(i int) (string, bool)
	Ascend(from string, yield func(string) bool)
}

// tallyKeys are the keys of a tally, whose counts are never zero.
type tallyKeys struct{ *btree.Map[string, int] }

// GetAt implements sortedKeys.
func (t tallyKeys) GetAt(i int) (string, bool) {
	key, _, found := t.Map.GetAt(i)
	return key, found
}

// Ascend implements sortedKeys.
func (t tallyKeys) Ascend(from string, yield func(string) bool) {
	t.Map.Ascend(from, func(key string, _ int) bool { return yield(key) })
}

// span is the keys that begin with prefix and then with kept. It yields them without prefix.
type span struct {
	keys         sortedKeys
	prefix, kept string
}

func (t *Table[R]) span(index int, parts ...string) span {
	return span{keys: t.indexes[index].set}.under(parts...)
}

func (t *Table[R]) countedKeys(tally int) span { return span{keys: tallyKeys{t.tallies[tally].counts}} }

// under narrows a span to the keys that go on with parts.
func (s span) under(parts ...string) span {
	// Filters are not validated like names. One with a separator would select the middle of a key.
	if slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(part, sep) }) {
		s.keys = new(btree.Set[string])
	}
	s.prefix += before(parts)
	return s
}

// inGroup narrows a span of names to one group; "" is all.
func (s span) inGroup(group string) span {
	if group != "" {
		s.keys, s.kept = s.under(group).keys, group+sep
	}
	return s
}

// count takes logarithmic time: the trees know the sizes of their nodes.
func (s span) count() int {
	prefix := s.prefix + s.kept
	at := func(i int) string { key, _ := s.keys.GetAt(i); return key }
	first := sort.Search(s.keys.Len(), func(i int) bool { return at(i) >= prefix })
	return sort.Search(s.keys.Len()-first, func(i int) bool { return !strings.HasPrefix(at(first+i), prefix) })
}

func (s span) from(from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		s.keys.Ascend(s.prefix+max(from, s.kept), func(key string) bool {
			rest, in := strings.CutPrefix(key, s.prefix)
			return in && strings.HasPrefix(rest, s.kept) && yield(rest)
		})
	}
}

func (s span) first(from string) (string, bool) {
	for key := range s.from(from) {
		return key, true
	}
	return "", false
}

// branches splits a span by the next part of its keys. It takes one lookup for each branch.
func (s span) branches() iter.Seq2[string, span] {
	return func(yield func(string, span) bool) {
		for key, found := s.first(""); found; {
			part, _, _ := strings.Cut(key, sep)
			if !yield(part, s.under(part)) {
				return
			}
			key, found = s.first(part + "\x01")
		}
	}
}

// parts are the names of the branches.
func (s span) parts() iter.Seq[string] {
	return func(yield func(string) bool) {
		s.branches()(func(part string, _ span) bool { return yield(part) })
	}
}

// listOf lists a span. read returns the place and the record of a key.
func listOf[T any](s span, read func(key string) (string, T)) List[T] {
	return List[T]{s.count(), func(from string) iter.Seq2[string, T] {
		return func(yield func(string, T) bool) {
			for key := range s.from(from) {
				if !yield(read(key)) {
					return
				}
			}
		}
	}}
}

// byName reads a key that is a name, which is also the place.
func (t *Table[R]) byName(name string) (string, *R) { return name, t.Get(name) }

// byPlace reads a key that is a unique place and a name.
func (t *Table[R]) byPlace(key string) (string, *R) {
	place, name, _ := strings.Cut(key, sep)
	return place, t.Get(name)
}

// inStates merges the branches of a span that are named by states; without states, all branches.
func inStates[S ~string, T any](s span, states []S, read func(string) (string, T)) List[T] {
	var lists []List[T]
	for state, in := range s.branches() {
		if len(states) == 0 || slices.Contains(states, S(state)) {
			lists = append(lists, listOf(in, read))
		}
	}
	return Union(lists...)
}

// flags writes booleans as one part of a key.
func flags(all ...bool) string {
	text := make([]byte, len(all))
	for i, set := range all {
		if text[i] = '0'; set {
			text[i] = '1'
		}
	}
	return string(text)
}
