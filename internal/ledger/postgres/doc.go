// Package postgres keeps the ledger and the leader's lease in three tables of PostgreSQL.
//
// Each request is one statement and one transaction. No state lives in a connection, so a pooler in transaction mode
// works, and a paused replica holds no lock.
//
// Only the holder of the lease may load the store. Followers measure its expiry with their own clocks: they take it
// when its row has not changed for the lease's length. The head row fences off old leaders: a load writes its term
// there, and an entry is stored only under that term. They are separate rows, so that renewals and entries never wait
// for each other.
//
// A term is tied to the start time of one server. After a restart or a failover the next term loads the store again,
// and takes its numbers from the clock. So an old term cannot come back with an old row.
//
// Each replica remembers the newest entry that it has seen. If the database lacks that entry later, the replica records
// it in the lease, and the leader reports the rollback.
package postgres
