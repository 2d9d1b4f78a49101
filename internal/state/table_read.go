package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// The methods in this file are not inlined, because Go would copy each of them for every kind of record into every
// package that uses a State. All and From are the exceptions, so that a loop over them allocates nothing.

// Get looks up a record by its name. It returns nil if there is none.
//
//go:noinline
func (t *Table[P]) Get(name string) P {
	r, _ := table.Get(&t.Rows, name).(P)
	return r
}

// LookUp finds a record whose name is a group and one more part. It allocates nothing.
//
//go:noinline
func (t *Table[P]) LookUp(group, part string) P {
	r, _ := table.LookUp(&t.Rows, group, part).(P)
	return r
}

// At returns the record at a position in the order of the names. Past the end, it returns "" and nil.
//
//go:noinline
func (t *Table[P]) At(i int) (string, P) {
	name, row, _ := table.Tree(&t.Rows).GetAt(i)
	r, _ := row.(P)
	return name, r
}

// Last returns the record whose name sorts last. For an empty table, it returns "" and nil.
//
//go:noinline
func (t *Table[P]) Last() (string, P) {
	name, row, _ := table.Tree(&t.Rows).Max()
	r, _ := row.(P)
	return name, r
}

// All yields the records whose names begin with the given parts, sorted by name. Without parts, it yields all records.
func (t *Table[P]) All(parts ...string) iter.Seq2[string, P] { return t.From("", parts...) }

// From is like All, but skips the names that sort before from.
func (t *Table[P]) From(from string, parts ...string) iter.Seq2[string, P] {
	prefix := table.Prefix(parts)
	return func(yield func(string, P) bool) { ascend(&t.Rows, prefix, from, yield) }
}

//go:noinline
func ascend[P any](t *table.Rows, prefix, from string, yield func(string, P) bool) {
	table.Tree(t).Ascend(max(prefix, from), func(name string, row any) bool {
		return strings.HasPrefix(name, prefix) && yield(name, table.As[P](row))
	})
}

// Backward yields all records in descending order of their names.
//
//go:noinline
func (t *Table[P]) Backward() iter.Seq2[string, P] {
	return func(yield func(string, P) bool) {
		table.Tree(&t.Rows).Reverse(func(name string, row any) bool {
			r, _ := row.(P)
			return yield(name, r)
		})
	}
}

// ReadName looks up a record by its name, for lists that are sorted by name. It returns the sort key and the record.
//
//go:noinline
func (t *Table[P]) ReadName(name string) (string, P) { return name, t.Get(name) }

// ReadSortKey splits an index key into its sort key and a record's name, and looks that record up.
//
//go:noinline
func (t *Table[P]) ReadSortKey(key string) (string, P) {
	sortKey, name, _ := strings.Cut(key, sep)
	return sortKey, t.Get(name)
}
