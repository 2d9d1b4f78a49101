// Package tree has the state's sorted collections. They are B-trees that are copied on write. A zero value is empty.
// Reading changes nothing, so readers may share a copy without a lock. An assignment is no copy: call Copy.
//
// The package exists to keep builds short. Go compiles every method of a generic type again in each package that can
// reach the type, even through a private field or an inlined function. So the types here are not generic, their field
// is an interface, and no method is inlined. An interface with methods would hide the B-tree too, but each key and
// each loop's body would then move to the heap.
//
// It uses version 1 of the library, because version 2 allocates the key of every lookup.
package tree
