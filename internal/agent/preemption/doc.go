// Package preemption watches the metadata service of a cloud for the notice that this machine is about
// to be taken away.
//
// What must hold:
//
//   - It only watches: no notice is acknowledged (Azure would take the machine away sooner then, from the whole set),
//     and nothing is written anywhere.
//   - A metadata service that is missing, slow or failing costs one goroutine and now and then a log line. It is asked
//     with short timeouts, without a proxy, less often while it fails, and never given up.
//   - The time that is left is counted on the metadata service's clock, if it sends the time: a wrong clock of the
//     machine neither shortens nor lengthens it.
//
// What it does not do: decide what becomes of a worker. That is the agent's.
//
// # Reasons
//
// Three small clients stand in for the clouds' SDKs, to keep the agent's memory low.
package preemption
