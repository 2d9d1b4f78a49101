package deploys

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages/causes"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WhyNotComplete says what a version's rollout in a watched group is still waiting for, or returns "". The caller
// checks that no other version has work. Each worker must have sent heartbeats for stable_for, because one that has
// crashed counts as healthy until its timeout. heard returns when a worker's newest heartbeat arrived.
func WhyNotComplete(s *state.State, group, version string, now time.Time, heard func(*state.Peer) time.Time) string {
	if obstacle := findObstacle(s, group, version, now); obstacle != "" {
		return obstacle
	}
	stableFor := s.Workloads.Of(group).StableFor
	withWork := s.Tally(group).Total() > 0
	for _, p := range s.Peers.All(group) {
		switch {
		case p.Transient: // ignore jobs, because overlapping ones would keep the rollout from ever completing
		case p.Leaving() && p.MayHaveRuns():
			return "the end of " + p.ID
		case len(p.Drops) > 0: // it becomes an orphan after a timeout
			return "a worker that reports " + p.Drops[0].Subscription
		case p.Gone(), len(p.Serves) == 0 && (withWork || p.Version() != version):
		case heard(p).Sub(model.Later(p.WorksSince(), p.Since)) < stableFor:
			return "more heartbeats of " + p.ID
		}
	}
	return ""
}

// findObstacle is the part of WhyNotComplete whose cost does not grow with the group.
func findObstacle(s *state.State, group, version string, now time.Time) string {
	withWork := s.Tally(group).Total() > 0
	switch {
	case withWork:
	case !replacesWorkersWithoutWork(s, group, version): // a sidecar may have started before the first worker
		return "a worker that reports a subscription"
	case s.Peers.CountWatched(group) > s.Peers.CountWatched(group, version):
		return "the end of the workers of other versions"
	}
	unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	for _, o := range s.OldestOrphans(group, unresolved).First(1) {
		return fmt.Sprintf("a new owner of %s, which %s has left (%s)", o.Subscription, o.InstanceID, o.OriginalCause())
	}
	if p := s.Peers.AnyReplacement(group); p != nil {
		return "a worker that takes over from the replacement " + p.ID +
			", or for you to drain it and dismiss its orphans"
	}
	for _, x := range s.Placements.Select(group, state.Unserved, state.Missing).First(1) {
		return "a worker that reports " + x.Subscription
	}
	for _, streak := range append(s.Crashes.Loops(group).First(1), s.Crashes.WorstOnVersion(group, version)) {
		if !streak.IsOpen() { // a dormant one belongs to an earlier attempt
			continue
		}
		needed := state.SteadyAfter
		if streak.IsLoop() && streak.Last.Version == version {
			needed = streak.EndsAfter(s.Workloads.Of(group).AlertAfter).Round(time.Second)
		}
		return fmt.Sprintf("a worker to last for %s, because %s", needed, streak.Sentence())
	}
	if trouble := findTrouble(s, group, version); trouble != "" {
		return trouble
	}
	if newest := s.Peers.NewestWatched(group, version, withWork); newest != nil {
		if left := newest.WorksSince().Add(s.Workloads.Of(group).StableFor).Sub(now); left > 0 {
			return DescribeLasting(left)
		}
	}
	return ""
}

// findTrouble returns what a rollout waits for because of a shortage, a conflict, failing messages, work that
// is not done, or a stuck worker. No other alarm holds it.
func findTrouble(s *state.State, group, version string) string {
	if !s.Staffings.Of(group).ShortSince.IsZero() {
		return "more workers, because " + notify.DescribeShortage(s, group)
	}
	key := state.AlarmKey{Group: group}
	for _, c := range s.OpenAlarms.Oldest(key, model.EventSubscriptionConflict).First(1) {
		return "the end of the conflict over " + c.Subscription
	}
	if r := s.WatchedRollouts.Current(group); r != nil && r.Version == version && findFailingMessages(r) != "" {
		return findFailingMessages(r)
	}
	for _, cause := range causes.All() {
		for _, kind := range cause.Events {
			for _, a := range s.OpenAlarms.WithCause(key, kind, cause.Name).First(1) {
				if cause.StopsWork && a.Subscription != "" {
					return "the end of the outage of " + a.Subscription + ", which is " + wordsFor(s, a, &cause)
				}
			}
		}
	}
	for _, a := range s.OpenAlarms.Oldest(key, model.EventSubscriptionStuck).First(1) {
		return "progress of " + a.Subject + ", which is stuck"
	}
	return ""
}

// wordsFor tells work that is failing or behind from other stalls.
func wordsFor(s *state.State, a *state.OpenAlarm, cause *causes.Cause) string {
	if stall := s.Stalls.OfWork(a.Group, a.Subscription); stall != nil && a.Cause == state.Stalled {
		return string(stall.Reason)
	}
	return cause.Words
}

// DescribeLasting says for how much longer a version must last. It rounds up, so that the text changes only now and
// then.
func DescribeLasting(left time.Duration) string {
	const step = 5 * time.Second
	return "the version to last " + spelling.Age((left + step - 1).Truncate(step)) + " more"
}

// replacesWorkersWithoutWork reports whether a version follows another in a group that has never reported any work.
func replacesWorkersWithoutWork(s *state.State, group, version string) bool {
	for range s.WatchedRuns.Newest(group) {
		return false
	}
	r := s.WatchedRollouts.Newest(group)
	return r != nil && r.Version == version
}
