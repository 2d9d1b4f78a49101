// Package faults runs the four real clients against three real replicas, and plays faults that a seed chooses.
//
// Two groups run placed work, one with each value of when_cut_off. A third group stands in one election, and a fourth
// runs steps with checkpoints. Each group has a worker of each package, and an agent. Their handlers print when they
// start, stop or step, and with which token. Every connection passes through a proxy of the test.
//
// The world records a history, and the checks are pure functions of that history. The seed chooses the store, TLS,
// each worker's route and the faults. Time is real, so a seed repeats the faults, but not the history.
//
// It needs Linux, for /proc. It does not cover the buses, clocks that differ, or an engine with several nodes.
package faults
