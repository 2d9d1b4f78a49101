// Package timers has named timeouts on a clock that stops while the process is paused, as by a VM migration or
// SIGSTOP. So a pause expires no timer. The owner must call Tick regularly, because that is how a pause is detected.
//
// Timers start no goroutines and call no functions. The ledger's writer polls for the expired ones. Starting,
// restarting and stopping a timer take constant time.
//
// Set is ready for use. Queue is its core, for a caller that keeps each Timer inside a record of its own.
package timers
