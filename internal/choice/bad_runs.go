package choice

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// BadRunWindow is how long a bad run counts against its worker and its version.
	BadRunWindow = time.Hour
	// badVersionAfter is how many bad runs make a subscription avoid a version.
	badVersionAfter = 2
)

// badRunCounts counts one subscription's bad runs on a worker's instance id, and on that worker's version.
type badRunCounts struct{ onID, onVersion int }

// countBadRuns counts the subscription's bad runs after a time, on a worker's id and on its version.
func countBadRuns(x *state.Placement, p *state.Peer, after time.Time) (counts badRunCounts) {
	for _, run := range x.BadRuns {
		if !run.At.After(after) {
			continue
		}
		if run.ID == p.ID {
			counts.onID++
		}
		if run.Version == p.Version() && !run.Redeemed {
			counts.onVersion++
		}
	}
	return counts
}

// versionOnProbation returns the version on which the subscription's only and newest bad run was a failed preparation.
// The next try should be on that version too, so that a bad version is found before its rollout goes on.
func versionOnProbation(x *state.Placement) (version string, found bool) {
	n := len(x.BadRuns)
	if n == 0 || !x.BadRuns[n-1].Preparing || x.BadRuns[n-1].Redeemed {
		return "", false
	}
	version = x.BadRuns[n-1].Version
	onIt := func(run state.BadRun) bool { return run.Version == version && !run.Redeemed }
	return version, !slices.ContainsFunc(x.BadRuns[:n-1], onIt)
}

func (c *Choice) badRuns(p *state.Peer) badRunCounts {
	return countBadRuns(c.x, p, c.now.Add(-BadRunWindow))
}

func badRunsOn(c *Choice, p *state.Peer) int      { return c.badRuns(p).onID }
func hasBadVersion(c *Choice, p *state.Peer) bool { return c.badRuns(p).onVersion >= badVersionAfter }

// leavesVersion keeps a subscription on its version after one failure. The retry shows whether the error was transient.
func leavesVersion(c *Choice, p *state.Peer) bool {
	if version, found := versionOnProbation(c.x); found {
		return p.Version() != version
	}
	last := c.x.LastOfStreak()
	return c.x.Streak == 1 && last.Failed && p.Version() != last.Version
}

func wasTried(c *Choice, p *state.Peer) bool { return Tried(c.x, p) }

// Tried reports whether the subscription's current streak has a bad run on the given worker.
func Tried(x *state.Placement, p *state.Peer) bool {
	return slices.ContainsFunc(x.StreakRuns(), func(run state.BadRun) bool { return run.ID == p.ID })
}

func hasTriedVersion(c *Choice, p *state.Peer) bool {
	return slices.ContainsFunc(c.x.StreakRuns(), func(run state.BadRun) bool { return run.Version == p.Version() })
}
