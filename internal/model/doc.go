// Package model is what workers, operators and receivers of events say and hear: the messages of the original
// protocol with their limits, events, the names of statuses and states, the refusals that every entrance maps,
// and how a plan distributes work.
//
// It is pure: no I/O, no clock, nobody's state. What messages lead to is decided in package rules.
package model
