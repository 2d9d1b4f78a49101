// Package table implements the indexed in-memory tables that package state is built on. It knows nothing of the record
// types, and does no I/O.
//
// Rows holds the records of one type by name, and derives its indexes and tallies from each write. A Span is a range of
// an index. An Entry collects the writes of one ledger entry, and can undo them. A Codec encodes a record for the
// store.
//
// All trees are copied on write, so a Fork is cheap, and its readers need no lock.
//
// The state's tables embed Rows, so every reader sees its methods. The operations that modify a table are therefore
// functions of this package, which only package state may import.
package table
