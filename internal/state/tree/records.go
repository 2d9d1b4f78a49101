package tree

import "github.com/tidwall/btree"

// Records maps sorted keys to records of any type.
type Records struct{ tree any }

type recordsTree = btree.Map[string, any]

// Copy returns an independent copy in constant time. It modifies the original, so it must not run concurrently with
// other calls.
//
//go:noinline
func (t *Records) Copy() Records { return Records{writable[recordsTree](&t.tree).Copy()} }

// Set stores a record, and returns the one that it replaces.
//
//go:noinline
func (t *Records) Set(key string, value any) (any, bool) {
	return writable[recordsTree](&t.tree).Set(key, value)
}

// Delete removes and returns a record.
//
//go:noinline
func (t *Records) Delete(key string) (any, bool) { return writable[recordsTree](&t.tree).Delete(key) }

// Get looks up a record.
//
//go:noinline
func (t *Records) Get(key string) (any, bool) { return readable[recordsTree](t.tree).Get(key) }

// Len counts the keys.
//
//go:noinline
func (t *Records) Len() int { return readable[recordsTree](t.tree).Len() }

// GetAt returns the key and the record at a position, in logarithmic time.
//
//go:noinline
func (t *Records) GetAt(position int) (string, any, bool) {
	return readable[recordsTree](t.tree).GetAt(position)
}

// Scan yields all records in the order of their keys.
//
//go:noinline
func (t *Records) Scan(yield func(string, any) bool) { readable[recordsTree](t.tree).Scan(yield) }

// Ascend is like Scan, but starts at the given key.
//
//go:noinline
func (t *Records) Ascend(from string, yield func(string, any) bool) {
	readable[recordsTree](t.tree).Ascend(from, yield)
}

// Reverse is Scan in descending order.
//
//go:noinline
func (t *Records) Reverse(yield func(string, any) bool) { readable[recordsTree](t.tree).Reverse(yield) }

// Max returns the highest key and its record.
//
//go:noinline
func (t *Records) Max() (string, any, bool) { return readable[recordsTree](t.tree).Max() }
