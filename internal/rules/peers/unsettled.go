package peers

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WhyNotComplete says what a version's rollout in a watched group is still waiting for, or returns "". The caller
// checks for workers of other versions. Each worker must have sent heartbeats for a while, because one that crashes at
// its start counts as healthy until its timeout. heard returns when a worker's newest heartbeat arrived.
func WhyNotComplete(s *state.State, group, version string, heard func(*state.Peer) time.Time) string {
	if s.Tally(group).Total() == 0 { // a sidecar may have started before the first worker
		return "a worker that reports a subscription"
	}
	unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	for _, o := range s.OldestOrphans(group, unresolved).First(1) {
		return fmt.Sprintf("a new owner of %s, which %s has left (%s)", o.Subscription, o.InstanceID, originalCause(o))
	}
	if p := s.Peers.AnyReplacement(group); p != nil {
		return "a worker that takes over from the replacement " + p.ID +
			", or for you to drain it and dismiss its orphans"
	}
	for _, x := range s.Placements.Select(group, state.Unserved, state.Missing).First(1) {
		return "a worker that reports " + x.Subscription
	}
	for _, streak := range append(s.Crashes.Loops(group).First(1), s.Crashes.WorstOnVersion(group, version)) {
		if streak == nil {
			continue
		}
		needed := state.SteadyAfter
		if streak.IsLoop() && streak.Last.Version == version {
			needed = streak.EndsAfter(s.Workloads.Of(group).AlertAfter).Round(time.Second)
		}
		return fmt.Sprintf("a worker to last for %s, because %s", needed, streak.Sentence())
	}
	for _, p := range s.Peers.All(group) {
		switch {
		case p.Transient: // ignore jobs, because overlapping ones would keep the rollout from ever completing
		case p.Leaving() && p.MayHaveRuns():
			return "the end of " + p.ID
		case len(p.Drops) > 0: // it becomes an orphan after a timeout
			return "a worker that reports " + p.Drops[0].Subscription
		case p.Gone(), len(p.Serves) == 0:
		case heard(p).Sub(model.Later(p.WorksSince(), p.Since)) < failures.MinHealthyRun:
			return fmt.Sprintf("%s to send heartbeats for %s without a restart", p.ID, failures.MinHealthyRun)
		}
	}
	return ""
}

// originalCause returns the cause that an orphan had when it was created. The current cause changes to "dropped" if the
// peer returns without the subscription.
func originalCause(o state.OrphanRef) model.Status {
	if a := o.Absence(); a != nil {
		return a.Status
	}
	return o.Episode.CauseOf(o.Orphan)
}
