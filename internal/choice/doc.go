// Package choice says which worker should get a subscription, when, and why not the others. It is pure, and only reads.
//
// One table has all objections to a worker: see objections.go. For some purposes an objection forbids the worker. For
// others it ranks the worker lower, and the earlier row decides. The instance id breaks a tie. Explain runs the same
// table. The choice is greedy: it looks at one subscription, and balancing evens out the loads later.
//
// Two principles hold. A bad run counts against something only while its counterpart works. And soon after a cause has
// ended, the group is as if nothing had happened.
//
// A streak is a subscription's bad runs since a run last proved healthy. The proof is twice the longest recent bad
// run, and at least 10 s: see state.Placement.Proof. The choice forgets a streak when it ends.
//
// # Retries
//
// The wait doubles from 1 s up to 30 s. After ten minutes of failing, its limit is a twentieth of that time, at most
// 5 min. A run of a minute resets both. A hash of the name and the token shortens each wait by up to a half.
//
// When a subscription works again, the streaks that began within 30 s of its own start their doubling anew, and retry
// within 2 s. That needs the end of its streak only while others still fail. Otherwise a run of 1 s is enough, if it is
// twice as long as each failed retry in the group. A worker of a version that the streak has not tried ends a wait, a
// rest or a trial.
//
// # The choice
//
// Each line is a preference, and none keeps work from running. In this order, a subscription avoids a worker that:
//
//  1. still runs it after a forced handover
//  2. runs a version whose failures have paused its rollout
//  3. has twice its share, in a rollout
//  4. runs a version on which its streak has failed
//  5. in a streak, on such a version: is not calm, or had one of its last three runs; most, if it has also just started
//  6. outside a streak: runs an old version; or the new one, for 10 min after a new worker drained last
//  7. has more load
//
// Failed preparations count like a streak.
//
// # Killers
//
// After a crash, the worker's subscriptions with the most crashes in their streaks are suspects. From the second crash
// on, a worker runs at most half of them, the less suspected first. That trial ends after three proofs without a crash.
//
// A lone suspect of three crashes rests if another subscription has lasted for its proof. Rests last 1, 2, 4 and 8 min,
// and then always 16 min.
//
// # Balancing
//
// Balancing sees only the runs that are not failing. It moves them only to calm workers. A worker is calm 30 s after
// the latest of its start, its uncordoning and its last setback.
//
// A setback is a move for balance or for room whose run ends badly within ten minutes. One round counts once. Each
// doubles the worker's 30 s, up to 10 min, and the worker then gets one subscription before the others. The count
// lapses after an hour. A process inherits the highest count that a stale worker had when the process started.
//
// Balancing waits for 30 s after a drain or a cordon. While versions are mixed, it waits for 2 min after a join or a
// drain. It gives nothing to a version with marks. Nothing moves there to make room either, if more than one
// subscription has marks.
//
// # Rollouts
//
// A bad run on the new version is a mark. When the subscription works on an old version, it tries the new one again.
// After its first mark, 10 s on the old one are enough. A run on the new one that lasts for the proof clears its marks.
// Without old workers, so does a bad run of 2 min, unless they have made the rollout failing.
//
// The first to try is the scout. The others wait for it: 10 min longer if it has two marks, else their own proof
// longer. When the scout loses its marks, they all try.
//
// Two marks on one subscription pause the rollout, if an old version has workers. Three over 20 s or more make it
// failing. That subscription then waits as long as it has failed there, from 30 s to 10 min.
//
// A streak is exempt if it had two runs before the rollout, or fails on an old version too. A retry that fails within a
// minute on an old version shows an outage. Marks of the last 30 s are then dropped, and streaks that begin within the
// next 30 s get none. The transitions are in placement/rollout.go and marks.go.
package choice
