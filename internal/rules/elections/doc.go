// Package elections grants the leases of workers' elections. The monitor keeps their deadlines in memory.
//
// These invariants hold after each ledger entry:
//
//   - An epoch has one holder.
//   - An election's epochs only grow, so its record is never deleted.
//
// An election's state changes like this:
//
//	from         to         when
//	-----------  ---------  ---------------------------------------------------------------
//	any other    active     a candidate acquires it, and gets a new epoch
//	active       (same)     its holder acquires it again, perhaps with another lease
//	active       released   its holder resigns
//	active       expired    its lease runs out, or its holder starts anew after a failover
//
// # Reasons
//
// Leases are timed in the leader's memory, from when it accepted the request, so the holder always stops first.
// Consul's sessions last at least 10 s, and deadlines by the wall clock would let one wrong clock elect two holders.
package elections
