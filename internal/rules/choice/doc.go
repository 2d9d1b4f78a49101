// Package choice says which worker should get a subscription, when, and why not the others. It is pure, and only reads.
//
// One table has all objections to a worker: see objections.go. For some purposes an objection forbids the worker. For
// others it ranks the worker lower, and the earlier row decides. The instance id breaks a tie. Explain runs the same
// table. The choice is greedy: it looks at one subscription, and balancing evens out the loads later.
//
// The package failures explains streaks, suspects and marks. A worker of a version that a streak has not tried ends its
// wait, its rest or its trial: see trial.go.
//
// # The choice
//
// Each line is a preference, and none keeps work from running. In this order, a subscription avoids a worker that:
//
//  1. still runs it after a forced handover
//  2. runs a version whose failures have paused its rollout
//  3. has twice its share, in a rollout
//  4. runs a version on which its streak has failed
//  5. while it keeps failing, on such a version: is not settled, or had one of its last three runs; above all, if that
//     worker has also just started
//  6. outside a streak: runs an old version; or the new one, for 10 min after a new worker drained last
//  7. has more load
//
// Failed preparations count like a streak. So do the recent bad runs of a subscription that tries a new version again.
//
// # Balancing
//
// Balancing sees only the runs that are not failing. It moves them only to settled workers. A worker is settled 30 s
// after the latest of its start, its uncordoning and its last setback.
//
// A setback is a move for balance or for room whose run ends badly within ten minutes. One round counts once. Each
// doubles the worker's 30 s, up to 10 min, and the worker then gets one subscription before the others. The count
// lapses after an hour. A process inherits the highest count that a stale worker had when the process started.
//
// While versions are mixed, balancing waits for 2 min after a join, a drain or a cordon. It gives nothing to a version
// with marks. Nothing moves there to make room either, if more than one subscription has marks.
package choice
