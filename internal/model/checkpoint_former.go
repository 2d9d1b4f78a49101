package model

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// FormerKeptFor is how long a deleted or overwritten checkpoint value is kept, so that the change can be undone.
const FormerKeptFor = 30 * 24 * time.Hour

// FormerCause says why a checkpoint value was deleted or overwritten.
type FormerCause string

// The values of FormerCause. Previous checkpoint values are kept separately for each cause.
const (
	LostByRemoval  FormerCause = "removal"
	LostByOperator FormerCause = "operator"
	LostByRestore  FormerCause = "restore"
	LostByRollout  FormerCause = "rollout"
	LostByUndo     FormerCause = "undo"
)

// Known reports whether the cause is one of the constants.
func (c FormerCause) Known() bool {
	return slices.Contains([]FormerCause{LostByRemoval, LostByOperator, LostByRestore, LostByRollout, LostByUndo}, c)
}

// FormerFilter selects previous checkpoint values of a group. A zero field matches everything.
type FormerFilter struct {
	// Pattern is a name, a range or an open range.
	Pattern string
	Cause   FormerCause
	Within  time.Duration
	// Earlier selects the values that a later change has superseded. A listing then returns only those, and an undo
	// restores each subscription's oldest value.
	Earlier bool
	// LostAt selects one value of a subscription.
	LostAt time.Time
}

// Matcher validates the filter, and returns a function that matches subscription names against its pattern.
func (f FormerFilter) Matcher() (func(name string) bool, error) {
	if f.Cause != "" && !f.Cause.Known() {
		return nil, Invalid("/cause", "must be one of removal, operator, restore, rollout, undo")
	}
	if f.Within < 0 {
		return nil, Invalid("/within_seconds", "is negative")
	}
	if prefix, isOpen := ranges.Open(cmp.Or(f.Pattern, "{..}")); isOpen {
		return func(name string) bool { return strings.HasPrefix(name, prefix) }, nil
	}
	r, err := ranges.Parse(f.Pattern)
	if err != nil {
		return nil, Invalid("/pattern", err.Error())
	}
	return func(name string) bool {
		_, found := r.Find(name)
		return found
	}, nil
}
