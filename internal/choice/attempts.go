package choice

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/state"
)

// recentAttempts is how many of its newest bad runs a subscription holds against their workers. If it held all of them,
// a worker that joins in an outage would get everything.
const recentAttempts = 3

func wasTriedLast(c *Choice, p *state.Peer) bool { return anyOn(newest(c.attempts, 1), p) }

func anyOn(runs []state.BadRun, p *state.Peer) bool {
	return slices.ContainsFunc(runs, func(run state.BadRun) bool { return run.ID == p.ID })
}

func newest(runs []state.BadRun, n int) []state.BadRun { return runs[max(0, len(runs)-n):] }

// doubtsForRetry counts two doubts of equal rank. In an outage each worker has one, so the load decides. They add up,
// because in a new group every worker has just started.
func doubtsForRetry(c *Choice, p *state.Peer) (doubts int) {
	settled, recovered := c.calmTimes(p)
	if c.now.Before(settled) {
		doubts++
	}
	if c.now.Before(recovered) || anyOn(newest(c.attempts, recentAttempts), p) {
		doubts++
	}
	return doubts
}
