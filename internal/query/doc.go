// Package query answers the leader's reads: single records, paged lists, summaries, rollouts and the event stream.
//
// Each answer combines one snapshot of the stored state with what package monitor has in memory. A read never waits
// for the ledger's writer, and changes nothing. The cost of a page does not grow with the number of records, except
// in a search, which reads at most MaxExamined of them.
//
// Package coordinator has the commands. Its tests also cover these reads, because they need commands to create records.
package query
