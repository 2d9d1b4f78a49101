// Package presence keeps each peer's newest heartbeat and its timeout, in memory. A new leader starts with nothing, and
// gives every peer one full timeout.
//
// The timeouts run on the clock of package timers, so a pause of this process makes no peer stale. The ledger's writer
// must not be the one that calls Tick, because a slow store is not a pause.
package presence
