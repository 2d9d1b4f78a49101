package table

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// sortedKeys is an index, or the names of a table's counters. The zero value has no keys. It is not an interface,
// because every loop over a span would then allocate its body.
type sortedKeys struct {
	set *tree.Set
	// counts has no entry for a counter that is zero.
	counts *tree.Counts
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

// Span selects all keys of an index that start with prefix + keptPrefix. Its iterators return each key without prefix,
// but with keptPrefix.
type Span struct {
	keys               sortedKeys
	prefix, keptPrefix string
}

// SpanOf selects all keys of a set.
func SpanOf(set *tree.Set) Span { return Span{keys: sortedKeys{set: set}} }

// SpanOfCounts selects all keys of a map.
func SpanOfCounts(counts *tree.Counts) Span { return Span{keys: sortedKeys{counts: counts}} }

// Span selects the keys of an index that begin with the given parts.
func (t *Rows) Span(index Index, parts ...string) Span {
	return SpanOf(&t.indexes[index].set).Under(parts...)
}

// CountedKeys selects the names of the counters that are not zero.
func (t *Rows) CountedKeys(tally Tally) Span { return SpanOfCounts(&t.tallies[tally].counts) }

// Under extends a span's prefix by the given key parts.
func (s Span) Under(parts ...string) Span {
	// The parts may be unvalidated filters from a request. A part that contains the separator must match nothing.
	if slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(part, Sep) }) {
		s.keys = sortedKeys{}
	}
	s.prefix = joinWithPrefix(s.prefix, parts)
	return s
}

// InGroup narrows a span to one group, whose name must directly follow the prefix in each key. An empty group selects
// all groups.
func (s Span) InGroup(group string) Span {
	if group != "" {
		s.keys = s.Under(group).keys
		s.keptPrefix = group + Sep
	}
	return s
}

// Count returns the number of keys in the span. It takes logarithmic time, because the trees know their nodes' sizes.
func (s Span) Count() int {
	prefix := s.prefix + s.keptPrefix
	first := sort.Search(s.keys.len(), func(i int) bool { return s.keys.at(i) >= prefix })
	return sort.Search(s.keys.len()-first, func(i int) bool { return !strings.HasPrefix(s.keys.at(first+i), prefix) })
}

// WithPrefix narrows a span to the keys that continue with a text. Its iterators keep that text.
func (s Span) WithPrefix(text string) Span {
	s.keptPrefix += text
	return s
}

// Descending yields the keys up to the given one, in descending order. It works only for a span of an index, and not
// for one of counters.
func (s Span) Descending(from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if s.keys.set == nil {
			return
		}
		s.keys.set.Descend(s.prefix+from, func(key string) bool {
			rest, in := strings.CutPrefix(key, s.prefix)
			return in && strings.HasPrefix(rest, s.keptPrefix) && yield(rest)
		})
	}
}

// Last returns the highest key that is not above the given one.
func (s Span) Last(from string) (string, bool) {
	for key := range s.Descending(from) {
		return key, true
	}
	return "", false
}

// From yields the keys from the given one on, in ascending order.
func (s Span) From(from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		s.keys.ascend(s.prefix, max(from, s.keptPrefix), func(key string) bool {
			rest, in := strings.CutPrefix(key, s.prefix)
			return in && strings.HasPrefix(rest, s.keptPrefix) && yield(rest)
		})
	}
}

// First returns the lowest key that is not below the given one.
func (s Span) First(from string) (string, bool) {
	for key := range s.From(from) {
		return key, true
	}
	return "", false
}

// Branches splits a span by the first key part after its prefix. It yields each distinct value of that part, with the
// keys that have the value. It jumps from value to value, without visiting each key.
func (s Span) Branches() iter.Seq2[string, Span] {
	return func(yield func(string, Span) bool) {
		for key, found := s.First(""); found; {
			part, _, _ := strings.Cut(key, Sep)
			if !yield(part, s.Under(part)) {
				return
			}
			key, found = s.First(After(part))
		}
	}
}

// Parts yields the distinct values of the first key part after the span's prefix.
func (s Span) Parts() iter.Seq[string] {
	return func(yield func(string) bool) {
		s.Branches()(func(part string, _ Span) bool { return yield(part) })
	}
}
