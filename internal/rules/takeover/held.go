package takeover

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// The functions in this file tell package placement whether a claim or an assignment reserves a subscription, and what
// its highest fencing token is.

// HeldByClaim reports whether a peer has an active claim on the subscription with the given record name.
func HeldByClaim(s *state.State, name string) bool { return s.Claims.Get(name).Active() }

// HeldByAssignment reports whether an assignment's target may still start the subscription.
func (r Rules) HeldByAssignment(s *state.State, now time.Time, name string) bool {
	group, sub := state.SplitName(name)
	return r.AwaitedAssignment(s, now, group, sub) != nil
}

// HighestToken returns the token of the subscription's newest claim, or 0.
func HighestToken(s *state.State, name string) uint64 {
	if c := s.Claims.Get(name); c != nil {
		return c.Token
	}
	return 0
}
