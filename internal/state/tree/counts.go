package tree

import "github.com/tidwall/btree"

// Counts maps sorted keys to numbers.
type Counts struct{ tree any }

type countsTree = btree.Map[string, int]

// Copy returns an independent copy in constant time. It modifies the original, so it must not run concurrently with
// other calls.
//
//go:noinline
func (t *Counts) Copy() Counts { return Counts{writable[countsTree](&t.tree).Copy()} }

// Set stores a number, and returns the one that it replaces.
//
//go:noinline
func (t *Counts) Set(key string, value int) (int, bool) {
	return writable[countsTree](&t.tree).Set(key, value)
}

// Delete removes and returns a number.
//
//go:noinline
func (t *Counts) Delete(key string) (int, bool) { return writable[countsTree](&t.tree).Delete(key) }

// Get looks up a number.
//
//go:noinline
func (t *Counts) Get(key string) (int, bool) { return readable[countsTree](t.tree).Get(key) }

// Len counts the keys.
//
//go:noinline
func (t *Counts) Len() int { return readable[countsTree](t.tree).Len() }

// GetAt returns the key and the number at a position, in logarithmic time.
//
//go:noinline
func (t *Counts) GetAt(position int) (string, int, bool) {
	return readable[countsTree](t.tree).GetAt(position)
}

// Scan yields all numbers in the order of their keys.
//
//go:noinline
func (t *Counts) Scan(yield func(string, int) bool) { readable[countsTree](t.tree).Scan(yield) }

// Ascend is like Scan, but starts at the given key.
//
//go:noinline
func (t *Counts) Ascend(from string, yield func(string, int) bool) {
	readable[countsTree](t.tree).Ascend(from, yield)
}

// PopMin removes and returns the lowest key and its number.
//
//go:noinline
func (t *Counts) PopMin() (string, int, bool) { return writable[countsTree](&t.tree).PopMin() }
