// Package table is the mechanism below the state. It knows no record, and is pure.
//
// Rows holds the records of one type by name, and derives its indexes and tallies from each write. A Span is a range of
// an index. An Entry collects the writes of one ledger entry, and can undo them. A Codec encodes a record for the
// store.
//
// All trees are copied on write, so a Fork is cheap, and its readers need no lock.
//
// The state's tables embed Rows, so every reader sees its methods. Each change therefore needs a function or a type of
// this package, which only the state may import.
package table
