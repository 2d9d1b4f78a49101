// Package peers applies heartbeats, shutdown notifications and timeouts to the records of peers. It records an orphan
// for each subscription that a peer leaves behind.
//
// These invariants hold after each ledger entry. state.Peer, state.Drain and state.Orphan have those of their fields.
//
//   - A peer has a drain if, and only if, it is draining or terminated.
//   - Each subscription of a departed peer has an orphan, which may be resolved already, unless the peer is a job's run
//     that has ended in order.
//   - orphan.resolved follows only an orphan.detected, and only once for each orphan.
//   - A message from a replaced process changes neither the status nor the subscriptions of its successor.
//   - The retention time and the limits never remove a peer with an unresolved orphan.
//
// # A peer's status
//
//	from         to           when                                                         event
//	-----------  -----------  -----------------------------------------------------------  ---------------
//	(no record)  healthy      a heartbeat arrives                                          peer.joined
//	healthy      stale        no heartbeat arrives for the group's timeout                 peer.stale
//	healthy      stale        its connection breaks, and it does not reconnect in time     peer.stale
//	(no record)  stale        it claimed a subscription, and sent no heartbeat in time     peer.stale
//	stale        healthy      a heartbeat arrives                                          peer.recovered
//	any          draining     a notification begins a new drain: see shutdown.go           peer.draining
//	draining     (same)       another notification of the same process is merged           none
//	terminated   (same)       a final or late notification of the same process is merged   none
//	draining     healthy      an operator cancels the drain                                peer.recovered
//	draining     terminated   the deadline passes, or the peer reports that no work is     peer.terminated
//	                          left, or it times out after can_serve or pending
//	terminated   draining     a watched peer that had timed out works before its deadline  peer.draining
//	draining     healthy      another process sends a heartbeat under the same id          peer.rejoined
//	terminated   healthy      a new process appears, or the old one keeps running          peer.rejoined
//	any          (no record)  an operator, the retention time or a limit removes the peer  peer.removed
//
// A terminated peer may still work. The next owners of its subscriptions wait until WorkFinished is set:
//
//	work finished   the peer reported that no work is left, or its heartbeats timed out
//	overdue         a heartbeat after the deadline shows that the peer is still working
//	end uncertain   neither applies, as just after the deadline, or if a finished peer reports work again
//
// The tally and the alarms don't share that doubt: after its deadline, only an overdue peer counts as working.
//
// # An orphan's state
//
// In the API, a delayed orphan has the state "held".
//
//	from         to        when                                                        event
//	-----------  --------  ----------------------------------------------------------  ----------------
//	(none)       open      its peer drains, turns stale, or drops the subscription     orphan.detected
//	(none)       delayed   its peer turns stale while flapping, or in mass staleness   none
//	(none)       resolved  its peer leaves, but another healthy peer serves it         none
//	(none)       resolved  its peer stops a removed name in order: see removed.go      none
//	delayed      open      the delay ends, or its peer announces a shutdown            orphan.detected
//	open         (same)    a peer claims it                                            orphan.claimed
//	open         (same)    the claim expires                                           orphan.detected
//	open         (same)    its draining peer terminates                                orphan.escalated
//	open         resolved  one of the resolutions below applies                        orphan.resolved
//	delayed      resolved  one of the resolutions below applies                        none
//
// A resolved orphan has one of these resolutions:
//
//	taken_over   another healthy peer reports the subscription
//	recovered    its own peer is healthy again, and reports the subscription, or its job has ended in order
//	dismissed    an operator dismisses it, dismiss_after passes, or its peer has too many dropped subscriptions
//	removed      its peer's record is removed
//	paused       an operator has paused the subscription, and it has no owner
//	retired      its placement is no longer needed, or its name was removed from the workload
//
// replaced.go has the states of a process whose instance id a new one has taken.
//
// # Reasons
//
// Stuck and flapping are flags, because receivers rely on the closed list of statuses. A stuck peer keeps its work,
// because a successor would run beside it. Any change of progress counts as progress, because a restarted process may
// begin at 0.
package peers
