// Package monitor keeps the leader's in-memory state: the latest heartbeats, lags and loads, the held heartbeats (long
// polls), and the timeouts of peers, leases and progress. None of it is stored. A new leader restarts every timeout
// from the stored records.
//
// The coordinator passes each heartbeat to Record. The ledger's writer calls Reconcile for each entry, which applies
// the expired timeouts through the rules. It then calls Stored, which starts and stops timeouts, and wakes held
// heartbeats. The monitor never calls the coordinator.
//
// # Lifelines
//
// A lifeline is a connection that a worker opens once, never uses, and never closes while it runs. The worker states
// its own address and port. If the replica sees the same, no proxy is in between, and only the worker's kernel can
// close it cleanly. So that close counts alone, whatever other connections do. A reset counts for nothing.
//
// A heartbeat's own connection cannot prove as much: HTTP clients close it at each timeout, and Java's hides its
// address.
//
// # Other closed connections
//
// A worker with held heartbeats keeps a connection open, and the kernel closes it when the process dies. A proxy can do
// so too. So the other connections that broke within a second decide about a worker that is not back after the
// disconnect timeout:
//
//	none, or only with the same incarnation    it is stale
//	up to a tenth of all held connections      it is stale once half of them are back, and none came back for 2 s
//	more                                       it has the usual heartbeat timeout
//
// Our packages give one process's workers in different groups the same incarnation. Two workers of one group count as
// two processes, and so does a worker that was restarted alone inside its process.
//
// Between a response and the next heartbeat, a worker has no request open. That takes milliseconds, but handlers start
// just then. The close of the idle connection shows such a crash, also through a standby or a TCP load balancer. The
// heartbeat timeout applies instead in these cases:
//
//   - An HTTP proxy is in between.
//   - The service is overloaded: see overload.go.
//   - The worker hangs for over 1 s after the response, and then dies.
//   - It dies after waiting 0.5 s for a slow store, in a heartbeat without "seen". That looks like a client's timeout.
//   - Its client does not send the header Coordsvc-Keep-Alive.
//   - It has also closed its connection after the response before. Some clients do that after every response.
//
// A stopping standby exits up to 1 s later, so that its closing connections do not look like crashes.
package monitor
