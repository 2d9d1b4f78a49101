package state

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Get looks up a record by its name. It returns nil if there is none.
func (t *Table[R]) Get(name string) *R {
	r, _ := table.Get(&t.Rows, name).(*R)
	return r
}

// LookUp finds a record whose name is a group and one more part. It allocates nothing.
func (t *Table[R]) LookUp(group, part string) *R {
	r, _ := table.LookUp(&t.Rows, group, part).(*R)
	return r
}

// At returns the record at a position in the order of the names. Past the end, it returns "" and nil.
func (t *Table[R]) At(i int) (string, *R) {
	name, row, _ := table.Tree(&t.Rows).GetAt(i)
	r, _ := row.(*R)
	return name, r
}

// Last returns the record whose name sorts last. For an empty table, it returns "" and nil.
func (t *Table[R]) Last() (string, *R) {
	name, row, _ := table.Tree(&t.Rows).Max()
	r, _ := row.(*R)
	return name, r
}

// All yields the records whose names begin with the given parts, sorted by name. Without parts, it yields all records.
func (t *Table[R]) All(parts ...string) iter.Seq2[string, *R] { return t.From("", parts...) }

// From is like All, but skips the names that sort before from.
func (t *Table[R]) From(from string, parts ...string) iter.Seq2[string, *R] {
	prefix := table.Prefix(parts)
	return func(yield func(string, *R) bool) {
		table.Tree(&t.Rows).Ascend(max(prefix, from), func(name string, row any) bool {
			r, _ := row.(*R)
			return strings.HasPrefix(name, prefix) && yield(name, r)
		})
	}
}

// Backward yields all records in descending order of their names.
func (t *Table[R]) Backward() iter.Seq2[string, *R] {
	return func(yield func(string, *R) bool) {
		table.Tree(&t.Rows).Reverse(func(name string, row any) bool {
			r, _ := row.(*R)
			return yield(name, r)
		})
	}
}

// ReadName looks up a record by its name, for lists that are sorted by name. It returns the sort key and the record.
func (t *Table[R]) ReadName(name string) (string, *R) { return name, t.Get(name) }

// ReadSortKey splits an index key into its sort key and a record's name, and looks that record up.
func (t *Table[R]) ReadSortKey(key string) (string, *R) {
	sortKey, name, _ := strings.Cut(key, sep)
	return sortKey, t.Get(name)
}
