// Package model has the shared vocabulary: messages and their limits, events, statuses, errors and the strategies of
// plans.
//
// It is pure: no I/O, no clock, nobody's state. What messages lead to is decided in package rules.
package model
