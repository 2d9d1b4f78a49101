package choice

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// SettleTime is how long a worker must have run before rebalancing gives it work. Each failed move to it doubles
	// that time.
	SettleTime    = 30 * time.Second
	maxSettleTime = 10 * time.Minute
	// A rebalancing move counts as a setback for its target if the run fails or crashes within experimentFor. A
	// worker's count of setbacks is reset after setbacksFor.
	experimentFor = 10 * time.Minute
	setbacksFor   = time.Hour
	// MaxRolloutPause is the longest expected time between two joins or drains of the same rollout.
	MaxRolloutPause = 2 * time.Minute
)

// BalanceWait returns why rebalancing is suspended for a whole group, or "" if it is not. until is when that ends, or
// zero if it ends only with another change.
func BalanceWait(s *state.State, now time.Time, group string) (words string, until time.Time) {
	f := s.Fleets.Get(group)
	if f == nil {
		return "the group has no worker", time.Time{}
	}
	stepEnds := model.Later(f.JoinedAt, f.DrainedAt).Add(MaxRolloutPause)
	switch {
	// In the middle of a rollout, the next drain would move the work again.
	case s.Peers.HasMixedAvailable(group) && now.Before(stepEnds):
		return "versions are mixed, and a worker has just joined or left", stepEnds
	// Limit how much work is interrupted at once.
	case s.Placements.InTransition(group) >= max(1, s.Placements.CountIn(group, "")/10):
		return "a tenth of the subscriptions are starting or stopping", time.Time{}
	}
	return "", time.Time{}
}

// SetbackAfter returns a worker's new Setback after a run that rebalancing had moved there has failed. It returns nil
// if the Setback stays the same.
func SetbackAfter(s *state.State, now time.Time, p *state.Peer, run *state.Run) *state.Setback {
	// Several runs that end in one crash are one setback.
	sameRound := p.Setback != nil && !p.Setback.At.Before(run.GrantedAt)
	// A run that has lasted was a good move, however it ends.
	if sameRound || run.EndedAt.Sub(run.GrantedAt) >= experimentFor {
		return nil
	}
	count := InGroup(s, now, p.Group).setbacks(p)
	return &state.Setback{Count: min(count+1, state.MaxSetbacks), At: run.EndedAt}
}

// setbacks returns how many rounds of rebalancing have failed on a worker recently. It includes the failures of workers
// that were lost before this process started, because it may be one of them under a new id.
func (c *Choice) setbacks(p *state.Peer) (count int) {
	// A machine that was bad long ago gets work like any other.
	if p.Setback != nil && c.now.Sub(p.Setback.At) < setbacksFor {
		count = p.Setback.Count
	}
	for inherited, at := range c.lostSetbacks {
		if !at.IsZero() && !p.StartedAt.Before(at) {
			// A machine that keeps crashing must not lose its record by coming back under a new id.
			count = max(count, inherited)
		}
	}
	return count
}

// SettledAt returns the time from which balancing may give work to a worker, if nothing happens until then.
func (c *Choice) SettledAt(p *state.Peer) time.Time { return model.Later(c.settleTimes(p)) }

// settleTimes returns when a worker has waited long enough after its start, and after its last setback.
func (c *Choice) settleTimes(p *state.Peer) (settled, recovered time.Time) {
	wait := failures.Backoff(SettleTime, c.setbacks(p), maxSettleTime)
	started := model.Later(model.Later(p.StartedAt, p.Since), p.UncordonedAt)
	if p.Setback != nil {
		recovered = p.Setback.At.Add(wait)
	}
	return started.Add(wait), recovered
}

// provenWorkingAt returns when a worker's oldest run has lasted long enough to show that the worker can work.
func (c *Choice) provenWorkingAt(p *state.Peer) (at time.Time, found bool) {
	since, found := c.Placements.ServingSince(p.Group, p.ID)
	return since.Add(failures.MinHealthyRun), found
}

func (c *Choice) isProvenWorking(p *state.Peer) bool {
	at, found := c.provenWorkingAt(p)
	return found && !c.now.Before(at)
}

func isNotSettled(c *Choice, p *state.Peer) bool { return c.now.Before(c.SettledAt(p)) }

func waitsAfterSetback(c *Choice, p *state.Peer) bool { return c.setbacks(p) > 0 && isNotSettled(c, p) }

func isTestingFirstSubscription(c *Choice, p *state.Peer) bool {
	return c.setbacks(p) > 0 && c.Placements.Count(p.Group, p.ID) > 0 && !c.isProvenWorking(p)
}

func firstRunProvenAt(c *Choice, p *state.Peer) time.Time {
	if at, found := c.provenWorkingAt(p); found {
		return at
	}
	return time.Time{}
}
