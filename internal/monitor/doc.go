// Package monitor has the leader's memory: heartbeats, held connections, lags, loads, and the timeouts of peers, leases
// and progress. None of it is stored. A new leader restarts every timeout from the stored records.
//
// The coordinator passes each heartbeat to Record. The ledger's writer calls Reconcile for each entry, which applies
// the expired timeouts through the rules. It then calls Stored, which starts and stops timeouts, and wakes held
// heartbeats. The monitor never calls the coordinator.
package monitor
