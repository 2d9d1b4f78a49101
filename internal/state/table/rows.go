package table

import (
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// Rows holds the records of one kind, sorted by name, and keeps their indexes and tallies up to date.
type Rows struct {
	// family is the first part of the stored keys, such as "peer".
	family string
	// rows has pointers to records of one type.
	rows tree.Records
	// hashed, if set, has the same records as rows, and finds one faster. Only the writer has it, and not the views.
	hashed map[string]any
	// unknown has, by record name, the stored JSON fields that this version's type lacks. The values are of type
	// *Unknown.
	unknown tree.Records
	indexes []index
	tallies []tally
	// narrow strips the unchanged parts from two versions of a record, or is nil: see Narrow.
	narrow func(old, r any) (any, any)
	// changed is the number of the newest ledger entry that wrote a record.
	changed uint64
	// buffer is reused for each write, to avoid allocations.
	buffer *keyChange
}

// index is a sorted set of keys that are derived from a table's records. Each key ends with the record's name.
type index struct {
	keys func(r any, keys *Keys)
	set  tree.Set
	// wide is true if one record can have very many keys in this index. An update then compares only the changed parts
	// of the record: see Narrow.
	wide bool
}

// tally is a set of counters that are derived from a table's records.
type tally struct {
	amounts func(r any, keys *Keys)
	counts  tree.Counts
	wide    bool
}

// New returns an empty table. family begins the stored keys of its records.
func New(family string) Rows { return Rows{family: family} }

// Index identifies an index within its table.
type Index uint8

// Tally identifies a set of counters within its table.
type Tally uint8

// AddIndex adds an index to the table. The argument generates the index keys of one record.
func AddIndex[R any](t *Rows, keys func(r *R, keys *Keys)) Index {
	t.indexes = append(t.indexes, index{keys: untyped(keys)})
	return Index(len(t.indexes) - 1)
}

// AddTally adds a set of counters to the table. The table calls amounts for each record, to learn what the record adds
// to each counter.
func AddTally[R any](t *Rows, amounts func(r *R, keys *Keys)) Tally {
	t.tallies = append(t.tallies, tally{amounts: untyped(amounts)})
	return Tally(len(t.tallies) - 1)
}

// Narrow makes it cheaper to update the indexes and tallies in which one record has very many keys. For those, the
// table first calls narrow to strip the unchanged parts from the old and the new version of a record.
func Narrow[R any](t *Rows, narrow func(old, r *R) (*R, *R), indexes []Index, tallies []Tally) {
	t.narrow = func(old, r any) (any, any) {
		was, is := narrow(As[*R](old), As[*R](r))
		return Boxed(was), Boxed(is)
	}
	for _, i := range indexes {
		t.indexes[i].wide = true
	}
	for _, i := range tallies {
		t.tallies[i].wide = true
	}
}

// EnableHashLookup adds a hash map beside the tree, which makes Get faster for the writer but uses more memory. The
// table must be empty.
func EnableHashLookup(t *Rows) { t.hashed = map[string]any{} }

// Family returns the first part of the stored keys.
func (t *Rows) Family() string { return t.family }

// Get returns the record with a name, or nil.
func Get(t *Rows, name string) any {
	if t.hashed != nil {
		return t.hashed[name]
	}
	row, _ := t.rows.Get(name)
	return row
}

// LookUp is like Get, for a name that consists of a group and one more part. It allocates nothing.
func LookUp(t *Rows, group, part string) any {
	var key lookupKey
	return Get(t, key.name(group, part))
}

// Tree returns the records by name, only for reading.
func Tree(t *Rows) *tree.Records { return &t.rows }

// Prefix joins the first parts of a name into a key prefix for range scans.
//
//go:noinline
func Prefix(parts []string) string { return joinWithPrefix("", parts) }

// HasKey reports whether an index has the key with the given parts, which include the record's name.
func (t *Rows) HasKey(index Index, parts ...string) bool {
	var key lookupKey
	return t.indexes[index].set.Contains(key.name(parts...))
}

// FirstUnder returns the first key that KeysUnder would yield. The last part must be "". It allocates nothing.
func (t *Rows) FirstUnder(index Index, parts ...string) (rest string, found bool) {
	var key lookupKey
	prefix := key.name(parts...)
	t.indexes[index].set.Ascend(prefix, func(first string) bool {
		rest, found = strings.CutPrefix(first, prefix)
		return false
	})
	return rest, found
}

// Len counts the records.
func (t *Rows) Len() int { return t.rows.Len() }

// Changed returns the number of the newest ledger entry that wrote to this table. It returns 0 if none has since the
// store was loaded.
func (t *Rows) Changed() uint64 { return t.changed }

// KeysUnder yields the index keys that begin with a prefix, without that prefix. Each key ends with a record's name.
func (t *Rows) KeysUnder(index Index, parts ...string) iter.Seq[string] {
	return t.Span(index, parts...).From("")
}

// Counter returns the value of one counter. The first argument selects a set of counters, and the others are the
// counter's name.
func (t *Rows) Counter(tally Tally, of ...string) int {
	if t.Len() == 0 { // most tables that a heartbeat asks are empty
		return 0
	}
	var key lookupKey
	n, _ := t.tallies[tally].counts.Get(key.name(of...))
	return n
}

// Counters yields all counters of a tally that are not zero, by name.
func (t *Rows) Counters(tally Tally) iter.Seq2[string, int] { return t.tallies[tally].counts.Scan }

// IndexLen counts the keys of an index.
func (t *Rows) IndexLen(index Index) int { return t.indexes[index].set.Len() }

// Set replaces a record, and updates the indexes and tallies. If r is nil, it deletes the record.
func Set(t *Rows, name string, r any) (replaced any) {
	if r == nil {
		replaced, _ = t.rows.Delete(name)
		delete(t.hashed, name)
	} else {
		replaced, _ = t.rows.Set(name, r)
	}
	if r != nil && t.hashed != nil {
		t.hashed[name] = r
	}
	update(t, name, replaced, r)
	return replaced
}

// Patch is a faster Set for a caller that knows which parts of the record have changed. removed and added are records
// with only those parts, or nil.
func Patch[R any](t *Rows, name string, r, removed, added *R) {
	t.rows.Set(name, r)
	if t.hashed != nil {
		t.hashed[name] = r
	}
	update(t, name, Boxed(removed), Boxed(added))
}

// RecordWrite records that the ledger entry with the given number writes a record. r is nil for a deletion.
func RecordWrite(t *Rows, e *Entry, number uint64, name string, r any) {
	pruneUnknown(t, e, name, r)
	t.changed = number
}

// update changes the indexes and tallies from the old version of a record to the new one. Either may be nil. It writes
// only the keys that differ, because each write copies tree nodes that readers share.
func update(t *Rows, name string, old, r any) {
	if t.buffer == nil {
		t.buffer = new(keyChange)
	}
	change := t.buffer
	was := old
	is := r
	if t.narrow != nil {
		was, is = t.narrow(old, r)
	}
	load := func(keys func(any, *Keys), wide bool) {
		if wide {
			listKeys(change, keys, was, is)
		} else {
			listKeys(change, keys, old, r)
		}
	}
	for i := range t.indexes {
		ix := &t.indexes[i]
		load(ix.keys, ix.wide)
		change.each(func(key []byte, before, after int) {
			if before == 0 {
				ix.set.Insert(string(key) + name)
			} else if after == 0 {
				ix.set.Delete(string(key) + name)
			}
		})
	}
	for i := range t.tallies {
		ta := &t.tallies[i]
		load(ta.amounts, ta.wide)
		change.each(func(key []byte, before, after int) {
			ta.add(strings.TrimSuffix(string(key), Sep), after-before)
		})
	}
}

func (ta *tally) add(key string, n int) {
	if now, _ := ta.counts.Get(key); now+n != 0 {
		ta.counts.Set(key, now+n)
	} else {
		ta.counts.Delete(key)
	}
}

// Fork makes t independent of the table that it was copied from by assignment. It is cheap, because the B-trees are
// copy-on-write.
func Fork(t *Rows) {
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

// Boxed returns a nil interface for a nil pointer. As undoes it.
func Boxed[R any](r *R) any {
	if r == nil {
		return nil
	}
	return r
}

// As returns a record as a pointer of its type, which is nil for no record.
func As[P any](row any) P {
	r, _ := row.(P)
	return r
}

func untyped[R any](list func(*R, *Keys)) func(any, *Keys) {
	return func(row any, keys *Keys) { list(As[*R](row), keys) }
}
