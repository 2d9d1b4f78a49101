package choice

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// undoneFor is how long the drain of a new worker suggests an undo. It may also have been a smaller canary.
const undoneFor = 10 * time.Minute

// rollout is what the choice needs to know of the group's rollout. The pointer is nil if there is none.
type rollout struct {
	*state.Rollout

	// marked and paused are false if no old worker could take the work instead.
	marked, paused bool
	undone         bool
}

func rolloutOf(s *state.State, now time.Time, group string) rollout {
	r := rollout{Rollout: s.Rollouts.Current(group)}
	if r.Rollout == nil {
		return r
	}
	// After an undo, prefer the old version even if the new one has only stalled, which leaves no marks.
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

// failsOthersToo is false for a single marked subscription, which may be a broken tenant.
func failsOthersToo(c *Choice, p *state.Peer) bool {
	return runsVersionWithFailures(c, p) && c.Placements.CountMarkedIn(c.rollout.Rollout) > 1
}

// keepsItFromOldVersion makes a full old worker give up a place. Only a run there can show that the new version is not
// the cause.
func keepsItFromOldVersion(c *Choice, p *state.Peer) bool {
	return c.x.VersionFailures != nil && runsVersionWithFailures(c, p)
}

// VersionFailing reports whether a worker must be unready, so that its rollout pauses.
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
