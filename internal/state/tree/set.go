package tree

import "github.com/tidwall/btree"

// Set is a sorted set of strings.
type Set struct{ tree any }

type setTree = btree.Set[string]

// Copy returns an independent copy in constant time. It modifies the original, so it must not run concurrently with
// other calls.
//
//go:noinline
func (t *Set) Copy() Set { return Set{writable[setTree](&t.tree).Copy()} }

// Insert adds a key.
//
//go:noinline
func (t *Set) Insert(key string) { writable[setTree](&t.tree).Insert(key) }

// Delete removes a key, if it is there.
//
//go:noinline
func (t *Set) Delete(key string) { writable[setTree](&t.tree).Delete(key) }

// PopMin removes and returns the lowest key.
//
//go:noinline
func (t *Set) PopMin() (string, bool) { return writable[setTree](&t.tree).PopMin() }

// Contains reports whether a key is in the set.
//
//go:noinline
func (t *Set) Contains(key string) bool { return readable[setTree](t.tree).Contains(key) }

// Len counts the keys.
//
//go:noinline
func (t *Set) Len() int { return readable[setTree](t.tree).Len() }

// Min returns the lowest key.
//
//go:noinline
func (t *Set) Min() (string, bool) { return readable[setTree](t.tree).Min() }

// GetAt returns the key at a position, in logarithmic time.
//
//go:noinline
func (t *Set) GetAt(position int) (string, bool) { return readable[setTree](t.tree).GetAt(position) }

// Ascend yields the keys from the given one upwards.
//
//go:noinline
func (t *Set) Ascend(from string, yield func(string) bool) {
	readable[setTree](t.tree).Ascend(from, yield)
}

// Descend yields the keys from the given one downwards.
//
//go:noinline
func (t *Set) Descend(from string, yield func(string) bool) {
	readable[setTree](t.tree).Descend(from, yield)
}
