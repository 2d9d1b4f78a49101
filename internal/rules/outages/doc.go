// Package outages decides whether work that does not get done needs a person. Each subscription has at most one
// state.Outage, which alone raises and ends its alarm, whether the work is watched or placed, and declared or not.
// Orphans, placements, crash streaks, jobs and stalls only say what has happened.
//
//	the alarm is open while                                cause
//	-----------------------------------------------------  --------------
//	a job's trouble is due                                 job
//	two processes keep taking one id from each other       shared_id
//	the workers are in a crash loop                        crash_loop
//	three or more short stops add up to alert_after        keeps_stopping
//	one stop has lasted for alert_after                    no_worker
//	a group's last worker has crashed while it was idle    last_worker
//	the work hangs, fails or is too far behind             stalled
//
// The first row that applies is the cause. A new cause needs a detector in review.go, a row in package causes, and its
// advice in package health.
//
// Those timers only decide when to page. measure.go works out when the work really stopped and resumed, and all times
// and figures come from there.
//
// The record exists from the alarm or the second stop, until the alarm has ended, the stops no longer add up, and the
// last measured one is ten minutes old. A pause, a dismissal or a retirement ends the alarm at once.
//
// The package also applies dismiss_after and min_workers, which say how much of a group's work may be missing.
package outages
