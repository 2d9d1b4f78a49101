package health

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describeCut reports whether a group's missing workers have fallen silent together with all others. If so, it sets
// the cause and the advice, which then blame no worker and no version.
func (t *Problem) describeCut(s *state.State, now time.Time, group string) (isCut bool) {
	c := s.CutOfTransport(group)
	if c == nil {
		return false
	}
	over, suspects := "over HTTP", "the proxy in front of coordsvc, and the network"
	if c.Scope.Transport == model.TransportBus {
		over, suspects = "over the bus", "the workers' connections to the broker, and the network"
	}
	t.Cause = "no worker at all has been heard " + over + " for " + spelling.Age(now.Sub(c.SilentSince))
	if !c.HeardAt.IsZero() {
		t.Cause = "no worker at all was heard " + over + " for " + spelling.Age(c.HeardAt.Sub(c.SilentSince)) +
			", and these have not returned yet"
	}
	t.Advice = "The work may still be running, so check " + suspects + ". If those work, start the workers again."
	return true
}
