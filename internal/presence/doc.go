// Package presence keeps each peer's newest heartbeat and its time of arrival, in memory. A new leader gives every
// peer one full timeout.
//
// Its clock stops while the process is paused, so a pause makes no peer stale. The ledger's writer does not advance
// that clock, because a slow store is not a pause.
package presence
