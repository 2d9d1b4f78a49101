package state

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/tidwall/btree"
)

// sortedKeys is an index, or the names of a table's counters. The zero value has no keys. It is not an interface,
// because every loop over a span would then allocate its body.
type sortedKeys struct {
	set *btree.Set[string]
	// counts has no entry for a counter that is zero.
	counts *btree.Map[string, int]
}

func (k sortedKeys) len() int {
	switch {
	case k.set != nil:
		return k.set.Len()
	case k.counts != nil:
		return k.counts.Len()
	}
	return 0
}

func (k sortedKeys) at(i int) (key string) {
	if k.set != nil {
		key, _ = k.set.GetAt(i)
	} else {
		key, _, _ = k.counts.GetAt(i)
	}
	return key
}

// ascend starts at the key prefix + from.
func (k sortedKeys) ascend(prefix, from string, yield func(string) bool) {
	switch {
	case k.len() == 0:
	case k.set != nil:
		k.set.Ascend(prefix+from, yield)
	default:
		k.counts.Ascend(prefix+from, func(key string, _ int) bool { return yield(key) })
	}
}

// span selects all keys of an index that start with prefix + keptPrefix. Its iterators return each key without prefix,
// but with keptPrefix.
type span struct {
	keys               sortedKeys
	prefix, keptPrefix string
}

func spanOf(set *btree.Set[string]) span { return span{keys: sortedKeys{set: set}} }

func (t *Table[R]) span(index indexID, parts ...string) span {
	return spanOf(t.indexes[index].set).under(parts...)
}

func (t *Table[R]) countedKeys(tally tallyID) span {
	return span{keys: sortedKeys{counts: t.tallies[tally].counts}}
}

// under extends a span's prefix by the given key parts.
func (s span) under(parts ...string) span {
	// The parts may be unvalidated filters from a request. A part that contains the separator must match nothing.
	if slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(part, sep) }) {
		s.keys = sortedKeys{}
	}
	s.prefix = extended(s.prefix, parts)
	return s
}

// inGroup narrows a span to one group, whose name must directly follow the prefix in each key. An empty group selects
// all groups.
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
	first := sort.Search(s.keys.len(), func(i int) bool { return s.keys.at(i) >= prefix })
	return sort.Search(s.keys.len()-first, func(i int) bool { return !strings.HasPrefix(s.keys.at(first+i), prefix) })
}

func (s span) from(from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		s.keys.ascend(s.prefix, max(from, s.keptPrefix), func(key string) bool {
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

// branches splits a span by the first key part after its prefix. It yields each distinct value of that part, with the
// keys that have the value. It jumps from value to value, without visiting each key.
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

// parts yields the distinct values of the first key part after the span's prefix.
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

// readName looks up a record by its name, for lists that are sorted by name. It returns the sort key and the record.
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

// inStates lists the records of a span that are in one of the given states. If no state is given, it lists all records.
// The keys must have the state directly after the span's prefix.
func inStates[S ~string, T any](s span, states []S, read func(string) (string, T)) List[T] {
	var lists []List[T]
	for state, in := range s.branches() {
		if len(states) == 0 || slices.Contains(states, S(state)) {
			lists = append(lists, listOf(in, read))
		}
	}
	return Union(lists...)
}

// flags encodes booleans as digits, for use in an index key. For example, false, true, false becomes "010".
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
