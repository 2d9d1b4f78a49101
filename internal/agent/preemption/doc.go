// Package preemption watches the metadata service of a cloud for the notice that this machine is about to be taken
// away.
//
// Invariants:
//
//   - It only watches: no notice is acknowledged (Azure would take the machine away sooner then, from the whole set),
//     and nothing is written anywhere.
//   - A metadata service that is missing, slow or failing costs one goroutine and now and then a log line. It is asked
//     with short timeouts, without a proxy, less often while it fails, and never given up.
//   - The time that is left is counted on the metadata service's clock, if it sends the time: a wrong clock of the
//     machine neither shortens nor lengthens it.
//
// The agent decides what a notice means for the worker.
//
// # Reasons
//
// Three small clients are used instead of the clouds' SDKs, to keep the agent's memory low.
package preemption
