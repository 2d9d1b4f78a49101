// Package rules applies heartbeats, shutdown notifications and the passing of time to a draft. It is pure: the draft
// has the time, and there is no clock, lock or I/O.
//
// A rule validates first, and then changes its own record and emits its events. The write marks the affected records
// as dirty. Reconcile then updates those, and handles the deadlines that have passed.
//
// These files begin with the table of a state machine:
//
//   - drain.go: the status of a peer
//   - episode.go: the state of an orphan
//   - ownership.go: the phase of a placed subscription
//   - rollout.go and marks.go: a rollout, and the bad runs that count against its version
//   - replaced.go: a process whose instance id a new one has taken
//
// The package choice says which worker gets a subscription.
package rules
