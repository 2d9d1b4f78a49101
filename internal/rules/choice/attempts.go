package choice

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recentAttempts is how many of its newest bad runs a subscription holds against their workers. If it held all of them,
// a worker that joins in an outage would get everything.
const recentAttempts = 3

// doubtsForRetry counts two doubts of equal rank. In an outage each worker has one, so the load decides. They add up,
// because in a new group every worker has just started.
func retryPenalty(c *Choice, p *state.Peer) (doubts int) {
	settled, recovered := c.settleTimes(p)
	// A worker that has only just started may be in a crash loop of its own.
	if c.now.Before(settled) {
		doubts++
	}
	// Only recent attempts count, or a long streak would rule out every worker.
	recent := c.attempts[max(0, len(c.attempts)-recentAttempts):]
	// A retry should leave a machine on which the subscription has just failed.
	failedHere := func(run failures.BadRun) bool { return run.ID == p.ID }
	if c.now.Before(recovered) || slices.ContainsFunc(recent, failedHere) {
		doubts++
	}
	return doubts
}
