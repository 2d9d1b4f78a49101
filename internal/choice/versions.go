package choice

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// undoneFor is how long the drain of a new worker suggests an undo. It may also have been a smaller canary.
	undoneFor = 10 * time.Minute
	// A subscription tries a failing version again after as long as it has had marks, from firstTry to longestTry.
	firstTry   = 30 * time.Second
	longestTry = 10 * time.Minute
)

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
	r.undone = now.Before(r.UndoneAt.Add(undoneFor)) && s.Peers.AnyOld(r.Rollout)
	r.marked = s.Placements.Doubts(r.Rollout, state.Marked) && s.Peers.AnyOld(r.Rollout)
	r.paused = r.marked && s.Placements.Doubts(r.Rollout, state.Pausing)
	return r
}

// TryAt returns when a marked subscription that serves on an old version tries the new one again. The wait for a
// failing version counts from the start of that run, and anew from each step of an undo.
func TryAt(s *state.State, x *state.Placement) time.Time {
	r := s.Rollouts.Current(x.Group)
	if !s.Placements.Doubts(r, state.Damning) {
		return x.Since.Add(state.LeastProof)
	}
	from := model.Later(x.Marks.Last(), model.Later(x.Since, r.UndoneAt))
	return from.Add(min(max(firstTry, from.Sub(x.Marks.At[0])), longestTry))
}

// ScoutWait returns how long after TryAt a subscription still waits for the result of the rollout's scout. When a scout
// has lost its marks, each subscription gets a try of its own.
func ScoutWait(s *state.State, x *state.Placement) time.Duration {
	r := s.Rollouts.Current(x.Group)
	switch scout := s.Scout(r); {
	case scout == nil, scout.Subscription == x.Subscription, !x.Marks.Last().After(r.ScoutedAt):
		return 0
	case scout.Marks.Pausing():
		return longestTry
	}
	return x.Marks.Proof // the scout may have had a hiccup, and the rollout goes on meanwhile
}

func runsPausedVersion(c *Choice, p *state.Peer) bool { return c.rollout.paused && c.rollout.Has(p) }
func runsMarkedVersion(c *Choice, p *state.Peer) bool { return c.rollout.marked && c.rollout.Has(p) }
func runsOldVersion(c *Choice, p *state.Peer) bool    { return !c.rollout.Has(p) }

func isBeingReplaced(c *Choice, p *state.Peer) bool {
	return c.rollout.Rollout != nil && len(c.attempts) == 0 && c.rollout.Has(p) == c.rollout.undone
}

func hasTwiceItsShare(c *Choice, p *state.Peer) bool {
	if c.rollout.Rollout == nil {
		return false
	}
	// The share is the mean load if all subscriptions run, rounded up to whole subscriptions.
	share := (c.Placements.Weight(c.group)-1)/state.AverageWeight/c.Peers.Sharing(c.group) + 1
	return load(c, p) >= 2*share*state.AverageWeight
}

func hasTriedVersion(c *Choice, p *state.Peer) bool {
	return slices.ContainsFunc(c.attempts, func(run state.BadRun) bool {
		if c.rollout.Unlabelled() && c.rollout.Has(p) != c.rollout.Includes(run.Version, run.StartedAt) {
			return false
		}
		return run.Version == p.Version()
	})
}

// failsOthersToo is false for a single marked subscription, which may be a broken tenant.
func failsOthersToo(c *Choice, p *state.Peer) bool {
	return runsMarkedVersion(c, p) && c.Placements.MarkedIn(c.rollout.Rollout) > 1
}

// keepsItFromOldVersion makes a full old worker give up a place. Only a run there can show that the new version is not
// the cause.
func keepsItFromOldVersion(c *Choice, p *state.Peer) bool {
	return c.x.Marks != nil && runsMarkedVersion(c, p)
}
