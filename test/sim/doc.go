// Package sim runs three replicas, one store and a fleet of workers in virtual time, one step at a time. A seed chooses
// the faults: lost answers, pauses inside a commit, crashes, and elections while the old leader still acts.
//
// Most workers are models that the world moves step by step. Real workers run the Go package against the API, over a
// network that delays and loses their messages.
//
// The first seeds run twice, and must store the same, except those with real workers.
// SIM_SEEDS and SIM_START choose how many seeds run, and the first. A failure prints its seed and what happened.
// SIM_MINUTES sets how long a lasting fault is watched. With -short, the long scenarios are left out.
package sim
