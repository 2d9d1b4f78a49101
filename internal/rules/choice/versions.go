package choice

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// undoneFor is how long the drain of a new version's worker is taken as a sign of a rollback. The time is limited,
// because the team may only have scaled down a canary.
const undoneFor = 10 * time.Minute

// rollout has what a choice needs to know about the group's rollout. The embedded pointer is nil if there is no
// rollout.
type rollout struct {
	*state.Rollout

	// marked is true if subscriptions have failed on the new version, and paused if that has paused the rollout. Both
	// are false if no old worker could take the work instead.
	marked, paused bool
	undone         bool
}

func rolloutOf(s *state.State, now time.Time, group string) rollout {
	r := rollout{Rollout: s.Rollouts.Current(group)}
	if r.Rollout == nil {
		return r
	}
	// After a rollback, prefer the old version even if the new one has only stalled, which is not recorded as a
	// failure.
	r.undone = now.Before(r.UndoneAt.Add(undoneFor)) && s.Peers.AnyOnOldVersion(r.Rollout)
	r.marked = s.Placements.AnyVersionFailures(r.Rollout, failures.Marked) && s.Peers.AnyOnOldVersion(r.Rollout)
	r.paused = r.marked && s.Placements.AnyVersionFailures(r.Rollout, failures.Pausing)
	return r
}

func runsPausedVersion(c *Choice, p *state.Peer) bool {
	return c.rollout.paused && c.rollout.OnNewVersion(p)
}

func runsVersionWithFailures(c *Choice, p *state.Peer) bool {
	return c.rollout.marked && c.rollout.OnNewVersion(p)
}
func runsOldVersion(c *Choice, p *state.Peer) bool { return !c.rollout.OnNewVersion(p) }

func isBeingReplaced(c *Choice, p *state.Peer) bool {
	return c.rollout.Rollout != nil && len(c.attempts) == 0 && c.rollout.OnNewVersion(p) == c.rollout.undone
}

func hasTwiceItsShare(c *Choice, p *state.Peer) bool {
	if c.rollout.Rollout == nil {
		return false
	}
	// The share is the mean load if all subscriptions run, rounded up to whole subscriptions.
	share := (c.Placements.Weight(c.group)-1)/state.AverageWeight/c.Peers.CountSharingLoad(c.group) + 1
	return load(c, p) >= 2*share*state.AverageWeight
}

func hasTriedVersion(c *Choice, p *state.Peer) bool {
	return slices.ContainsFunc(c.attempts, func(run failures.BadRun) bool {
		if c.rollout.Unlabelled() && c.rollout.OnNewVersion(p) != c.rollout.Includes(run.Version, run.StartedAt) {
			return false
		}
		return run.Version == p.Version()
	})
}

// failsOthersToo reports whether several subscriptions have failed on the worker's new version. A single one may just
// be a broken tenant.
func failsOthersToo(c *Choice, p *state.Peer) bool {
	return runsVersionWithFailures(c, p) && c.Placements.CountMarkedIn(c.rollout.Rollout) > 1
}

// keepsItFromOldVersion rules out new workers for a subscription that has failed on the new version, so that a full old
// worker makes room for it. Only a run on the old version can show whether the new one is the cause.
func keepsItFromOldVersion(c *Choice, p *state.Peer) bool {
	return c.x.VersionFailures != nil && runsVersionWithFailures(c, p)
}

// VersionFailing reports whether a worker's version keeps failing. The worker must then report that it is not ready,
// which pauses the deploy.
func VersionFailing(s *state.State, p *state.Peer) bool {
	r := s.Rollouts.Current(p.Group)
	x := s.Placements.FirstWithVersionFailures(r, failures.Pausing)
	if x == nil || !r.OnNewVersion(p) || !s.Peers.AnyOnOldVersion(r) {
		return false
	}
	// Without labels, a process that started after the last failure may be the rollback.
	mayBeTheUndo := r.Unlabelled() && p.FirstSeen.After(x.VersionFailures.Last())
	return !mayBeTheUndo
}
