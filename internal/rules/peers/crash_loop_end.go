package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A scheduler may wait minutes before it restarts a crashed worker, and Kubernetes doubles that delay each time. From
// here, such a pause looks like a rollback. So the crashed version counts as gone only if it has no worker, and
//
//   - a worker of another version has begun to work since the last crash, and has done so for a minute, or
//   - other versions do the work, and twice the longest pause has passed, plus a minute.
//
// The streak is then dormant, and continues at once if that version crashes again.

const (
	// LongestPause is the longest wait for a crashed version's next start. It is also how long a dormant streak is
	// kept.
	LongestPause = 15 * time.Minute
	// maxRunners limits the search for a stable worker among those that share a subscription.
	maxRunners = 200
	// sampledOfVersion limits the search for a stable worker among the workers of one version.
	sampledOfVersion = 5
)

// isStillNeeded is false once a person has paused or dismissed a streak's work, or has forgotten its last worker.
func isStillNeeded(d *state.Draft, streak *state.CrashStreak) bool {
	group, sub := streak.Group, streak.Subscription
	if sub == state.AnyWork {
		return d.Peers.CountWatched(group) > 0 || d.Peers.LookUp(group, streak.Last.ID) != nil
	}
	if job := d.Jobs.Of(group, sub); job != nil { // its streak raises no alarm, and only judges a version
		return !job.IsIdle()
	}
	return d.Peers.IsWatchedSubscription(group, sub) && d.Row(group, sub) != state.RowPaused
}

// reviewStreak reports whether a streak is over, and makes it dormant if other versions have taken over. It also
// schedules the next review.
func (r Rules) reviewStreak(d *state.Draft, streak *state.CrashStreak) (over bool) {
	if streak.Due.After(d.Now) {
		return false
	}
	streak.Due = time.Time{}
	streak.Covered = false
	workers := workersOf(d, streak)
	settleDoubt(streak, workers)
	if streak.Count+streak.DormantCount == 0 {
		return true
	}
	endsAfter := streak.EndsAfter(d.Workloads.Of(streak.Group).AlertAfter)
	var present, replaced bool
	for _, p := range workers {
		switch {
		case p.Version() == streak.Last.Version:
			if r.lastsOrSchedule(d, streak, p, p.ProcessStart().Add(endsAfter)) {
				return true
			}
			present = true
			streak.Outlasted = streak.Outlasted ||
				r.lastsOrSchedule(d, streak, p, p.ProcessStart().Add(state.SteadyAfter))
		case len(p.Serves) > 0:
			streak.Covered = true
			replaced = replaced || !p.WorksSince().Before(streak.Last.EndedAt) &&
				r.lastsOrSchedule(d, streak, p, p.WorksSince().Add(state.SteadyAfter))
		}
	}
	// Nobody takes over work that is named after its worker. With dismiss_after, nobody needs to.
	streak.Covered = streak.Covered || d.Workloads.Of(streak.Group).DismissAfter > 0 &&
		d.Peers.OtherAtWork(streak.Group, streak.Last.Version, time.Time{}) != nil
	if streak.IsOpen() && !present &&
		(replaced || streak.Covered && reachedOrSchedule(d, streak, r.goneAt(d, streak))) {
		streak.DormantSince = d.Now.UTC()
		streak.DormantCount = streak.Count
		streak.Count = 0
		streak.Loop = false
	}
	// A replacement does the work, but says nothing about the crashed version.
	streak.Covered = streak.Covered || len(workers) == 0 && d.Peers.Serving(streak.Group, streak.Subscription).Len > 0
	return !streak.IsOpen() && reachedOrSchedule(d, streak, streak.DormantSince.Add(LongestPause))
}

// settleDoubt decides whether a process that has vanished after its first minute has crashed. If only another version
// follows it, a deploy has probably killed it.
func settleDoubt(streak *state.CrashStreak, workers []*state.Peer) {
	last := &streak.Last
	followsAlike := func(p *state.Peer) bool {
		return (p.Version() == last.Version || p.Version() == "") && !p.ProcessStart().Before(last.EndedAt)
	}
	replaces := func(p *state.Peer) bool { return p.Version() != last.Version && p.ProcessStart().After(last.BeganAt) }
	switch {
	case !streak.Doubtful:
	case slices.ContainsFunc(workers, followsAlike):
		streak.Doubtful = false
	case slices.ContainsFunc(workers, replaces):
		withdrawLastCrash(streak)
	}
}

// goneAt returns the time by which a scheduler would have restarted the crashed version. After a failover, it allows
// for the workers to reach the new leader.
func (r Rules) goneAt(d *state.Draft, streak *state.CrashStreak) time.Time {
	wait := min(2*streak.LongestPause+state.SteadyAfter, LongestPause)
	noticedWithin := r.Timeout(d, streak.Group) + state.SteadyAfter
	return model.Later(streak.Last.EndedAt.Add(max(wait, noticedWithin)), d.QuietUntil)
}

// reachedOrSchedule reports whether a time has passed. If not, it schedules the streak's review for that time at the
// latest.
func reachedOrSchedule(d *state.Draft, streak *state.CrashStreak, at time.Time) bool {
	if at.After(d.Now) && (streak.Due.IsZero() || at.Before(streak.Due)) {
		streak.Due = at.UTC()
	}
	return !at.After(d.Now)
}

// lastsOrSchedule reports whether a worker has kept sending heartbeats until the given time. If not, it schedules the
// streak's review for when that may have changed.
func (r Rules) lastsOrSchedule(d *state.Draft, streak *state.CrashStreak, p *state.Peer, until time.Time) bool {
	return reachedOrSchedule(d, streak, until) &&
		(!d.LastHeard(p).Before(until) || reachedOrSchedule(d, streak, r.afterNextHeartbeat(d, p.Group)))
}

// afterNextHeartbeat returns a time by which a living worker of a group has sent another heartbeat.
func (r Rules) afterNextHeartbeat(d *state.Draft, group string) time.Time {
	return d.Now.Add(r.Timeout(d, group)/3 + 1).UTC()
}

// anyIsStable reports whether a worker of a version has sent heartbeats for a minute. It uses the last heartbeat
// instead of the current time, because a dead process counts as healthy until its timeout.
func anyIsStable(d *state.Draft, workers []*state.Peer, version string) bool {
	return slices.ContainsFunc(workers, func(p *state.Peer) bool {
		return p.Version() == version && d.LastHeard(p).Sub(p.ProcessStart()) >= state.SteadyAfter
	})
}

// workersOf returns the healthy workers whose stability would end a streak. If there are many, it returns a sample.
func workersOf(d *state.Draft, streak *state.CrashStreak) (workers []*state.Peer) {
	group := streak.Group
	if streak.Last.OfReplacement { // a replacement that lasts ends only the crashes of other replacements
		return d.Peers.Serving(group, streak.Subscription).First(maxRunners)
	}
	if streak.Subscription != state.AnyWork {
		return ordinaryOwners(&d.State, group, streak.Subscription, maxRunners)
	}
	for _, version := range d.Peers.VersionsIn(group) {
		workers = slices.Concat(workers, oldestWorkers(&d.State, group, version),
			d.Peers.OldestWatched(group, version, true, streak.Last.EndedAt, sampledOfVersion))
	}
	return slices.DeleteFunc(workers, (*state.Peer).Gone)
}

// oldestWorkers returns a few of a version's workers with work, and a few without.
func oldestWorkers(s *state.State, group, version string) []*state.Peer {
	return slices.Concat(s.Peers.OldestWatched(group, version, true, time.Time{}, sampledOfVersion),
		s.Peers.OldestWatched(group, version, false, time.Time{}, sampledOfVersion))
}
