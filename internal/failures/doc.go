// Package failures decides what a subscription's failed and crashed runs mean. It is pure: a method takes an event,
// changes a History, and returns a verdict. It never writes to a slice or to the VersionFailures that the History had
// before, so a shallow copy is enough to keep the old one.
//
// The package state stores histories, placement feeds them, and choice reads them. A bad run is one that failed or
// crashed. It counts against a subscription or a version only while other subscriptions or versions work, because
// otherwise an outage is the likelier cause.
//
// # The streak
//
// A streak is the series of bad runs since a run last proved healthy. It never ends merely because time passes, since
// the owner may be dead. A subscription that may have crashed its worker is a suspect, and one that keeps doing so
// rests: it is quarantined for a while.
//
//	event                                          method              the streak
//	---------------------------------------------  ------------------  -----------------------------------------
//	the handler fails, or does not start in time   RecordFailure, Add  grows; the next try waits
//	the owner crashes                              Add, AssignBlame    grows; those with most crashes are suspects
//	a lone suspect has crashed three times         IsPoison            rests, if another run has lasted
//	a process that seemed to have crashed is back  WithdrawCrash       loses that crash
//	a run lasts long enough, or a step succeeds    ApplyHeartbeat      ends
//	another streak of the same onset has ended     RetrySoon           retries soon
//	a lone suspect has proved healthy              ClearBlame          stays, and the other suspects are cleared
//	an operator resumes the subscription           Reset               ends, and its bad runs are forgotten
//
// # Rollouts
//
// A failure mark is a bad run that counts against the new version. Two marks on one subscription pause the rollout, if
// an old version has workers. Three over 20 s, or with a rest, make the version failing.
//
//	event                                               method               the subscription
//	--------------------------------------------------  -------------------  -----------------------------------------
//	a run or preparation ends badly on the new version  Judge                gets a mark, unless it is exempt
//	it was failing before the rollout                   ExemptIn             is exempt until its streak ends
//	it fails on an old version, or crashes there twice  Judge                loses its marks, and is exempt
//	it does so from a checkpoint of a changed form      Judge                gets a mark, until a step succeeds
//	any retry soon fails on an old version: an outage   DropVersionFailures  loses the marks within 30 s of that
//	it has marks, and works on an old version           RetryNewVersionAt    tries the new one; the first is the probe
//	another subscription is the probe                   ProbeWait            waits for that result
//	a run on the new version lasts for the proof        ApplyHeartbeat       loses its marks
//	a run of 2 min ends badly, and no old one is left   Judge                loses them, unless the version is failing
//	the rollout ends                                    DropVersionFailures  loses its marks
//
// When a rollout begins and ends is in rules/placement/rollout.go.
//
// # Reasons
//
// Only one failed subscription probes the new version, because the others would give the same result. The probe starts
// after only 10 s on the old version, because a needless pause ends by itself, whereas a replaced worker does not come
// back. Once a rollout has paused, work that must move prefers any old worker, or it would keep failing until the
// verdict.
//
// A failure on the old version counts against the new version only if that has changed the checkpoint's JSON types or
// keys. A changed value is not enough, because late in a rollout the new version has written every checkpoint, so any
// broken tenant would stop the rollout. The price is that a changed format inside a string goes unnoticed.
package failures
