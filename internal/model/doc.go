// Package model has the shared vocabulary: messages and their limits, events, statuses, errors and the strategies of
// plans.
//
// It is pure: it has no I/O, no clock and no state. The package rules decides what a message causes.
package model
