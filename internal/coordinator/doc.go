// Package coordinator implements the commands that the leader executes, and manages its term of leadership. A command
// validates its input, applies a rule in the ledger's writer, and returns once the entry is stored.
//
// Most heartbeats change nothing that is stored. The coordinator records those in package monitor, and answers them
// from memory. Package query has the reads.
//
// The ledger's writer calls the packages monitor, query and outbox directly, and never calls back into this package.
// The package knows nothing about HTTP, brokers or how a store keeps entries.
package coordinator
