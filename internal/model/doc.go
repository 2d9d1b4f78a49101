// Package model defines the types that all other packages share: messages and their limits, events, statuses, errors
// and the strategies of plans.
//
// It has no I/O, no clock and no state. The package rules decides what effect a message has.
package model
