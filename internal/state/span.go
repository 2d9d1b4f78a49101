package state

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/tidwall/btree"
)

// sortedKeys is a sorted set of keys: those of an index, or those of a tally.
type sortedKeys interface {
	Len() int
	GetAt(i int) (string, bool)
	Ascend(from string, yield func(string) bool)
}

// tallyKeys adapts a tally to sortedKeys. A tally has a key only while its count is not zero.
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

// span is a range of index keys with a common prefix. That prefix has two halves: iterators strip the first from each
// key, and keep the second.
type span struct {
	keys               sortedKeys
	prefix, keptPrefix string
}

func (t *Table[R]) span(index indexID, parts ...string) span {
	return span{keys: t.indexes[index].set}.under(parts...)
}

func (t *Table[R]) countedKeys(tally tallyID) span {
	return span{keys: tallyKeys{t.tallies[tally].counts}}
}

// under narrows a span to the keys whose next parts are the given ones.
func (s span) under(parts ...string) span {
	// Filters come from users and are not validated like names. One that contains the separator must match nothing.
	if slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(part, sep) }) {
		s.keys = new(btree.Set[string])
	}
	s.prefix += prefixOf(parts)
	return s
}

// inGroup narrows a span to the keys whose next part is the given group. An empty group selects all groups.
func (s span) inGroup(group string) span {
	if group != "" {
		s.keys = s.under(group).keys
		s.keptPrefix = group + sep
	}
	return s
}

// count returns the number of keys in the span. It takes logarithmic time, because the trees know their nodes' sizes.
func (s span) count() int {
	prefix := s.prefix + s.keptPrefix
	at := func(i int) string { key, _ := s.keys.GetAt(i); return key }
	first := sort.Search(s.keys.Len(), func(i int) bool { return at(i) >= prefix })
	return sort.Search(s.keys.Len()-first, func(i int) bool { return !strings.HasPrefix(at(first+i), prefix) })
}

func (s span) from(from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		s.keys.Ascend(s.prefix+max(from, s.keptPrefix), func(key string) bool {
			rest, in := strings.CutPrefix(key, s.prefix)
			return in && strings.HasPrefix(rest, s.keptPrefix) && yield(rest)
		})
	}
}

func (s span) first(from string) (string, bool) {
	for key := range s.from(from) {
		return key, true
	}
	return "", false
}

// branches splits a span into one smaller span for each value of the next key part. It does not read the keys within
// those.
func (s span) branches() iter.Seq2[string, span] {
	return func(yield func(string, span) bool) {
		for key, found := s.first(""); found; {
			part, _, _ := strings.Cut(key, sep)
			if !yield(part, s.under(part)) {
				return
			}
			key, found = s.first(keyAfter(part))
		}
	}
}

// parts yields the distinct values of the next part of the span's keys.
func (s span) parts() iter.Seq[string] {
	return func(yield func(string) bool) {
		s.branches()(func(part string, _ span) bool { return yield(part) })
	}
}

// listOf converts a span into a List. read converts each key of the span into a sort key and a record.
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

// readName looks up the record for an index key that is only the record's name. That name is also its sort key.
func (t *Table[R]) readName(name string) (string, *R) { return name, t.Get(name) }

// readSortKey splits an index key into its sort key and a record's name, and looks that record up.
func (t *Table[R]) readSortKey(key string) (string, *R) {
	sortKey, name, _ := strings.Cut(key, sep)
	return sortKey, t.Get(name)
}

// firstRecord returns the first record whose index key begins with the given parts, or nil.
func firstRecord[R any](t *Table[R], index indexID, parts ...string) *R {
	for entry := range t.keysUnder(index, parts...) {
		_, name, _ := strings.Cut(entry, sep)
		return t.Get(name)
	}
	return nil
}

// inStates lists the records of a span that are in the given states. The state must be the next part of the keys. If no
// state is given, any state matches.
func inStates[S ~string, T any](s span, states []S, read func(string) (string, T)) List[T] {
	var lists []List[T]
	for state, in := range s.branches() {
		if len(states) == 0 || slices.Contains(states, S(state)) {
			lists = append(lists, listOf(in, read))
		}
	}
	return Union(lists...)
}

// flags encodes booleans as one part of a key, such as "010".
func flags(all ...bool) string {
	text := make([]byte, len(all))
	for i, set := range all {
		text[i] = '0'
		if set {
			text[i] = '1'
		}
	}
	return string(text)
}
