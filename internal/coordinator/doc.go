// Package coordinator has the leader's commands, and its term. A command validates its input, applies a rule in the
// ledger's writer, and returns once the entry is stored.
//
// Most heartbeats change nothing that is stored. The coordinator records those in package monitor, and answers them
// from memory. Package query has the reads.
//
// A command leads down from here and does not come back: the ledger's writer calls monitor, query and outbox directly.
// The package knows nothing about HTTP, brokers or how a store keeps entries.
package coordinator
