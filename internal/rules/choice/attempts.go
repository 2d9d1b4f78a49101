package choice

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recentAttempts is how many of a subscription's newest failed or crashed runs make it avoid the workers that they ran
// on. If all of them counted, a worker that joins during an outage would get every subscription.
const recentAttempts = 3

// retryPenalty returns 0, 1 or 2: one point if the worker has just started, and one if it has had recent failures. In
// an outage, every worker has the second point, so the load decides. The points add up, because in a new group every
// worker has the first.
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
