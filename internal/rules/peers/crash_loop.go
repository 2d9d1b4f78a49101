package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker that restarts within its heartbeat timeout leaves no orphan. If that goes on, its work counts as orphaned
// all the same. Placed work has its streaks instead.
const (
	loopCrashes = 3
	// steadyAfter is how long a process must last to end a crash loop.
	steadyAfter = time.Minute
)

// crashesAfterRestart returns the Crashes of the process that replaces old.
func crashesAfterRestart(old *state.Peer, now time.Time) *state.Crashes {
	switch {
	case old.Drain != nil || old.Worker != nil:
		return nil
	case old.Crashes == nil || now.Sub(old.StartedAt) >= steadyAfter:
		return &state.Crashes{Count: 1, Since: now.UTC()}
	}
	return &state.Crashes{Count: old.Crashes.Count + 1, Since: old.Crashes.Since}
}

// findCrashLoop adds the work of a peer whose crashes have gone on for alert_after.
func (a *alarm) findCrashLoop(p *state.Peer) {
	ends := p.StartedAt.Add(steadyAfter)
	if p.Crashes == nil || p.Crashes.Count < loopCrashes || p.Drain != nil || !a.d.Now.Before(ends) ||
		p.StartedAt.Sub(p.Crashes.Since) < a.d.Workloads.Of(p.Group).AlertAfter {
		return
	}
	a.checkAgainAt(ends)
	work := slices.Clone(p.Serves)
	for _, drop := range p.Drops { // a new process may report its work only after its start
		work = append(work, drop.Subscription)
	}
	for _, sub := range state.Without(work, a.Subscriptions) {
		x := a.d.Placements.Get(state.Name(p.Group, sub))
		if !a.d.Peers.Served(p.Group, sub, p.Name()) && (x == nil || x.Pause == nil) {
			a.raise(p.Crashes.Since, sub)
			a.Restarts = !p.Gone()
		}
	}
}
