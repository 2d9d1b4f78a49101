package query

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/health"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// unsettled returns a phrase for what a watched group waits for, or "". Each subscription needs an owner whose
// heartbeats have lasted. A worker that crashes at its start would otherwise pass until its timeout.
func (rd *Reader) unsettled(v *state.State, group string, now time.Time, report *RolloutReport) string {
	if report.Counts.Declared == 0 { // a sidecar may have started before the first worker
		return "a worker that reports a subscription"
	}
	unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	for _, o := range v.OldestOrphans(group, unresolved).First(1) {
		return fmt.Sprintf("a new owner of %s, which %s has left (%s)", o.Subscription, o.InstanceID, firstCause(o))
	}
	for _, x := range v.Placements.Select(group, state.Unserved, state.Missing).First(1) {
		return "a worker that reports " + x.Subscription
	}
	for _, streak := range v.Crashes.All(group) {
		if n := len(report.Versions); n == 0 || streak.Holds(report.Versions[n-1].Name) {
			return fmt.Sprintf("a worker of %s to last for %s, because its workers %s", streak.Subscription,
				peers.SteadyAfter, health.Crashes(streak))
		}
	}
	for _, p := range v.Peers.All(group) {
		switch {
		case p.Leaving():
			return "the end of " + p.ID
		case len(p.Drops) > 0: // it becomes an orphan after a timeout
			return "a worker that reports " + p.Drops[0].Subscription
		case !p.Gone() && len(p.Serves) > 0 && rd.lasted(p, now) < failures.LeastProof:
			return fmt.Sprintf("%s to send heartbeats for %s without a restart", p.ID, failures.LeastProof)
		}
	}
	return ""
}

// lasted returns for how long a healthy peer's process has sent heartbeats. One of the last second does not count,
// because it may be that of a restart which is not stored yet.
func (rd *Reader) lasted(p *state.Peer, now time.Time) time.Duration {
	last := rd.monitor.Presence.LastSeen(p.Name())
	if now.Sub(last) < time.Second {
		if seen := rd.monitor.Presence.Sighting(p.Name()); len(seen.Intervals) > 0 {
			last = seen.LastSeen.Add(-seen.Intervals[len(seen.Intervals)-1])
		}
	}
	return model.Later(last, p.LastSeen).Sub(model.Later(startOf(p), p.Since))
}

// firstCause is an orphan's cause. That changes to dropped if its peer returns without it.
func firstCause(o state.OrphanRef) model.Status {
	if a := o.Absence(); a != nil {
		return a.Status
	}
	return o.Episode.CauseOf(o.Orphan)
}

// addWatchedCrashes counts the crashed runs since a time by version. A process that came back was only cut off.
func addWatchedCrashes(v *state.State, group string, since time.Time, counts map[string]int) {
	later := map[model.Process]bool{}
	for _, set := range v.WatchedRuns.Newest(group) {
		p := v.Peers.LookUp(group, set.ID)
		returned := later[set.Process] || p != nil && p.Status != model.StatusStale && p.Incarnation == set.Incarnation
		if set.IsCrash() && set.EndedAt.After(since) && (!returned || set.Incarnation == "") {
			counts[set.Version] += len(set.Subscriptions)
		}
		later[set.Process] = true
	}
}
