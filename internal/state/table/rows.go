package table

import (
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"
)

// Rows holds the records of one kind, sorted by name, and keeps their indexes and tallies up to date.
type Rows[R any] struct {
	// family is the first part of the stored keys, such as "peer".
	family string
	// The values in rows have the type *R, but are declared as any. A generic tree would be compiled again for each R
	// in every importing package, which slows the build.
	rows *btree.Map[string, any]
	// hashed, if set, has the same records as rows, and finds one faster. Only the writer has it, and not the views.
	hashed map[string]any
	// unknown has the stored fields that R lacks, by the record's name.
	unknown *btree.Map[string, *Unknown]
	indexes []index[R]
	tallies []tally[R]
	// narrow is the argument of Narrow, or nil.
	narrow func(old, r *R) (*R, *R)
	// changed is the number of the newest ledger entry that wrote a record.
	changed uint64
	// buffer is used again for each write.
	buffer *keyChange
}

// index is a sorted set of keys that are derived from a table's records. Each key ends with the record's name.
type index[R any] struct {
	keys func(r *R, keys *Keys)
	set  *btree.Set[string]
	// wide is true if one record can have very many keys in this index. An update then compares only the changed parts
	// of the record: see Rows.Narrow.
	wide bool
}

// tally is a set of counters that are derived from a table's records.
type tally[R any] struct {
	amounts func(r *R, keys *Keys)
	counts  *btree.Map[string, int]
	wide    bool
}

// degree is the branching factor of the B-trees. Each write copies a few nodes of that size.
const degree = 32

// New returns an empty table. family begins the stored keys of its records.
func New[R any](family string) Rows[R] {
	return Rows[R]{
		family: family, rows: btree.NewMap[string, any](degree), unknown: new(btree.Map[string, *Unknown]),
	}
}

// Index identifies an index within its table.
type Index uint8

// Tally identifies a set of counters within its table.
type Tally uint8

// AddIndex adds an index to the table. The argument generates the index keys of one record.
func (t *Rows[R]) AddIndex(keys func(r *R, keys *Keys)) Index {
	t.indexes = append(t.indexes, index[R]{keys: keys, set: new(btree.Set[string])})
	return Index(len(t.indexes) - 1)
}

// AddTally adds a set of counters to the table. The table calls amounts for each record, to learn what the record adds
// to each counter.
func (t *Rows[R]) AddTally(amounts func(r *R, keys *Keys)) Tally {
	t.tallies = append(t.tallies, tally[R]{amounts: amounts, counts: btree.NewMap[string, int](degree)})
	return Tally(len(t.tallies) - 1)
}

// Narrow makes it cheaper to update the indexes and tallies in which one record has very many keys. For those, the
// table first calls narrow to strip the unchanged parts from the old and the new version of a record.
func (t *Rows[R]) Narrow(narrow func(old, r *R) (*R, *R), indexes []Index, tallies []Tally) {
	t.narrow = narrow
	for _, i := range indexes {
		t.indexes[i].wide = true
	}
	for _, i := range tallies {
		t.tallies[i].wide = true
	}
}

// Hash makes Get faster for the writer, at the cost of a map. The table must be empty.
func Hash[R any](t *Rows[R]) { t.hashed = map[string]any{} }

// Family returns the first part of the stored keys.
func (t *Rows[R]) Family() string { return t.family }

// Get looks up a record by its name. It returns nil if there is none.
func (t *Rows[R]) Get(name string) *R {
	row := t.hashed[name]
	if t.hashed == nil {
		row, _ = t.rows.Get(name)
	}
	r, _ := row.(*R)
	return r
}

// LookUp finds a record whose name is a group and one more part. It allocates nothing.
func (t *Rows[R]) LookUp(group, part string) *R {
	var key lookupKey
	return t.Get(key.name(group, part))
}

// HasKey reports whether an index has the key with the given parts, which include the record's name.
func (t *Rows[R]) HasKey(index Index, parts ...string) bool {
	var key lookupKey
	return t.indexes[index].set.Contains(key.name(parts...))
}

// FirstUnder returns the first key that KeysUnder would yield. The last part must be "". It allocates nothing.
func (t *Rows[R]) FirstUnder(index Index, parts ...string) (rest string, found bool) {
	var key lookupKey
	prefix := key.name(parts...)
	t.indexes[index].set.Ascend(prefix, func(first string) bool {
		rest, found = strings.CutPrefix(first, prefix)
		return false
	})
	return rest, found
}

// At returns the record at a position in the order of the names. Past the end, it returns "" and nil.
func (t *Rows[R]) At(i int) (string, *R) {
	name, row, _ := t.rows.GetAt(i)
	r, _ := row.(*R)
	return name, r
}

// Last returns the record whose name sorts last. For an empty table, it returns "" and nil.
func (t *Rows[R]) Last() (string, *R) {
	name, row, _ := t.rows.Max()
	r, _ := row.(*R)
	return name, r
}

// Len counts the records.
func (t *Rows[R]) Len() int { return t.rows.Len() }

// All yields the records whose names begin with the given parts, sorted by name. Without parts, it yields all records.
func (t *Rows[R]) All(parts ...string) iter.Seq2[string, *R] { return t.From("", parts...) }

// From is like All, but skips the names that sort before from.
func (t *Rows[R]) From(from string, parts ...string) iter.Seq2[string, *R] {
	prefix := extended("", parts)
	return func(yield func(string, *R) bool) {
		t.rows.Ascend(max(prefix, from), func(name string, row any) bool {
			r, _ := row.(*R)
			return strings.HasPrefix(name, prefix) && yield(name, r)
		})
	}
}

// Backward yields all records in descending order of their names.
func (t *Rows[R]) Backward() iter.Seq2[string, *R] {
	return func(yield func(string, *R) bool) {
		t.rows.Reverse(func(name string, row any) bool {
			r, _ := row.(*R)
			return yield(name, r)
		})
	}
}

// Changed returns the number of the newest ledger entry that wrote to this table. It returns 0 if none has since the
// store was loaded.
func (t *Rows[R]) Changed() uint64 { return t.changed }

// KeysUnder yields the index keys that begin with a prefix, without that prefix. Each key ends with a record's name.
func (t *Rows[R]) KeysUnder(index Index, parts ...string) iter.Seq[string] {
	return t.Span(index, parts...).From("")
}

// Counted returns the value of one counter. The first argument selects a set of counters, and the others are the
// counter's name.
func (t *Rows[R]) Counted(tally Tally, of ...string) int {
	var key lookupKey
	n, _ := t.tallies[tally].counts.Get(key.name(of...))
	return n
}

// Counters yields all counters of a tally that are not zero, by name.
func (t *Rows[R]) Counters(tally Tally) iter.Seq2[string, int] { return t.tallies[tally].counts.Scan }

// IndexLen counts the keys of an index.
func (t *Rows[R]) IndexLen(index Index) int { return t.indexes[index].set.Len() }

// Set replaces a record, and updates the indexes and tallies. If r is nil, it deletes the record.
func Set[R any](t *Rows[R], name string, r *R) (old *R) {
	var replaced any
	if r == nil {
		replaced, _ = t.rows.Delete(name)
		delete(t.hashed, name)
	} else {
		replaced, _ = t.rows.Set(name, r)
	}
	if r != nil && t.hashed != nil {
		t.hashed[name] = r
	}
	old, _ = replaced.(*R)
	t.update(name, old, r)
	return old
}

// Patch is Set for a caller that knows what differs. removed and added are records with only those parts, or nil.
func Patch[R any](t *Rows[R], name string, r, removed, added *R) {
	t.rows.Set(name, r)
	if t.hashed != nil {
		t.hashed[name] = r
	}
	t.update(name, removed, added)
}

// NoteWrite records that the ledger entry with the given number writes a record. r is nil for a deletion.
func (t *Rows[R]) NoteWrite(e *Entry, number uint64, name string, r *R) {
	t.pruneUnknown(e, name, r)
	t.changed = number
}

// update changes the indexes and tallies from the old version of a record to the new one. Either may be nil. It writes
// only the keys that differ, because each write copies tree nodes that readers share.
func (t *Rows[R]) update(name string, old, r *R) {
	if t.buffer == nil {
		t.buffer = new(keyChange)
	}
	change := t.buffer
	was := old
	is := r
	if t.narrow != nil {
		was, is = t.narrow(old, r)
	}
	load := func(keys func(*R, *Keys), wide bool) {
		if wide {
			listKeys(change, keys, was, is)
		} else {
			listKeys(change, keys, old, r)
		}
	}
	for _, ix := range t.indexes {
		load(ix.keys, ix.wide)
		change.each(func(key []byte, before, after int) {
			if before == 0 {
				ix.set.Insert(string(key) + name)
			} else if after == 0 {
				ix.set.Delete(string(key) + name)
			}
		})
	}
	for _, ta := range t.tallies {
		load(ta.amounts, ta.wide)
		change.each(func(key []byte, before, after int) {
			ta.add(strings.TrimSuffix(string(key), Sep), after-before)
		})
	}
}

func (ta *tally[R]) add(key string, n int) {
	if now, _ := ta.counts.Get(key); now+n != 0 {
		ta.counts.Set(key, now+n)
	} else {
		ta.counts.Delete(key)
	}
}

// Fork makes t independent of the table that it was copied from by assignment. It is cheap, because the B-trees are
// copy-on-write.
func Fork[R any](t *Rows[R]) {
	t.rows = t.rows.Copy()
	t.unknown = t.unknown.Copy()
	t.hashed = nil
	t.indexes = slices.Clone(t.indexes)
	t.tallies = slices.Clone(t.tallies)
	t.buffer = nil
	for i := range t.indexes {
		t.indexes[i].set = t.indexes[i].set.Copy()
	}
	for i := range t.tallies {
		t.tallies[i].counts = t.tallies[i].counts.Copy()
	}
}
