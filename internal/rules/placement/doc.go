// Package placement gives each subscription that should run one owner, and moves it. The package choice says which
// worker gets it. Of the package takeover it asks only whether a subscription is held, and for its highest token.
//
// These invariants hold after each ledger entry. state.Placement has those of its fields.
//
//   - A subscription passes through free between two owners. So two workers never have it in their lists at once.
//   - Each grant has a fencing token above all earlier ones, also those of claims.
//   - A stop counts only if the owner has seen the order to stop.
//   - Every reason for which a subscription waits has a description, and if possible an end time. Explain prints them.
//   - Evaluating a record again changes nothing, unless its inputs or the time have changed.
//
// # A subscription's phase
//
//	from       to         when
//	---------  ---------  ------------------------------------------------------------------------------------
//	free       starting   a worker is chosen, or a worker that is already running it becomes its owner
//	free       serving    its cut-off owner returns, and still runs it: see cut_off.go
//	starting   serving    the owner has seen the grant, and reports the subscription as running
//	serving    starting   the owner no longer reports it
//	starting   stopping   the start takes longer than start_within
//	owned*     starting   the owner gets a new fencing token after a failover: see restore.go
//	owned*     stopping   it needs such a token, but its owner is leaving or another peer runs it too
//	owned*     stopping   the owner refuses it or can no longer serve it, or it is paused or rebalanced
//	owned*     stopping   its member is removed, or gets another config: see member.go
//	owned*     stopping   an operator moves it, or cordons its owner: see move.go and cordon.go
//	serving    stopping   it tries a new version again: see new_version.go
//	serving    stopping   its successor has prepared it: see prepare.go
//	owned*     stopping   the owner drains, and a successor is available or none is needed
//	owned*     stopping   the owner has drained for 3 s, and no healthy worker can serve the subscription
//	owned*     stopping   the owner was replaced under its id, and can still be reached: see lost_owner.go
//	any        stopping   the owner is lost**, but may still run: it was removed, or when_cut_off is stop
//	owned*     free       the owner is lost**
//	stopping   free       the owner has seen the revocation, and no longer reports the subscription
//	stopping   free       a replaced owner reports that it has stopped
//	stopping   free       the owner is lost**, and has finished or StoppedBy has passed
//	stopping   free       an operator forces the handover
//	any        stopping   the store was restored, and then free as soon as a heartbeat says more: see restore.go
//	any        free       the workload turns placement off
//	free       (deleted)  no workload declares it, no worker offers it, and it is not paused
//
//	*  owned: starting or serving
//	** lost: it finished, turned stale, restarted, was removed, or no longer sends can_serve
//
// Smaller tables stand at the top of their files: step.go, prepare.go, rollout.go and restore.go. The package failures
// has those of failure streaks and of failures on a new version.
package placement
