// Package coordinator has the leader's use cases. It answers reads and unchanged heartbeats from memory. Every other
// request is a command, answered when it is stored.
//
// A heartbeat: presence hears it, the view says whether it brings anything new, and only then the ledger and the rules
// have to do with it. Everything else goes through the ledger.
//
// It knows no HTTP, no queues, and nothing of how entries are kept.
package coordinator
