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
	// longestPause limits the wait for a crashed version's next start, and is the time for which a streak is dormant.
	longestPause = 15 * time.Minute
	// maxRunners bounds the search for a lasting worker among those that share a subscription.
	maxRunners = 200
	// sampledOfVersion bounds that search among the workers of one version.
	sampledOfVersion = 5
)

// isStillNeeded is false once a person has paused or dismissed a streak's work, or has forgotten its last worker.
func isStillNeeded(d *state.Draft, streak *state.CrashStreak) bool {
	group, sub := streak.Group, streak.Subscription
	if sub == state.AnyWork {
		return d.Peers.CountWatched(group) > 0 || d.Peers.LookUp(group, streak.Last.ID) != nil
	}
	return d.Peers.IsWatchedSubscription(group, sub) && d.Row(group, sub) != state.RowPaused
}

// reviewStreak makes a streak dormant, or reports that it is over. It sets when to look again.
func (r Rules) reviewStreak(d *state.Draft, streak *state.CrashStreak) (over bool) {
	if streak.Due.After(d.Now) {
		return false
	}
	streak.Due = time.Time{}
	streak.Covered = false
	var present, replaced bool
	for _, p := range workersOf(d, streak) {
		switch {
		case p.Version() == streak.Last.Version:
			if r.isStableOrSchedule(d, streak, p, p.ProcessStart()) {
				return true
			}
			present = true
		case len(p.Serves) > 0:
			streak.Covered = true
			replaced = replaced || !p.WorksSince().Before(streak.Last.EndedAt) &&
				r.isStableOrSchedule(d, streak, p, p.WorksSince())
		}
	}
	// Nobody takes over work that is named after its worker. With dismiss_after, nobody needs to.
	streak.Covered = streak.Covered || d.Workloads.Of(streak.Group).DismissAfter > 0 &&
		othersWork(&d.State, streak.Group, streak.Last.Version, time.Time{})
	if streak.IsOpen() && !present &&
		(replaced || streak.Covered && reachedOrSchedule(d, streak, r.goneAt(d, streak))) {
		streak.DormantSince = d.Now.UTC()
		streak.DormantCount = streak.Count
		streak.Count = 0
		streak.AlarmID = ""
	}
	return !streak.IsOpen() && reachedOrSchedule(d, streak, streak.DormantSince.Add(longestPause))
}

// goneAt returns when a scheduler would have restarted the crashed version. A new leader has heard nobody yet.
func (r Rules) goneAt(d *state.Draft, streak *state.CrashStreak) time.Time {
	wait := min(2*streak.LongestPause+state.SteadyAfter, longestPause)
	noticedWithin := r.Timeout(streak.Group) + state.SteadyAfter
	return model.Later(streak.Last.EndedAt.Add(max(wait, noticedWithin)), d.QuietUntil)
}

// awaitTime reports whether a time has come. If not, the streak is reviewed by then.
func reachedOrSchedule(d *state.Draft, streak *state.CrashStreak, at time.Time) bool {
	if at.After(d.Now) && (streak.Due.IsZero() || at.Before(streak.Due)) {
		streak.Due = at.UTC()
	}
	return !at.After(d.Now)
}

// awaitLasting is hasLasted, and has the streak reviewed when that may have changed.
func (r Rules) isStableOrSchedule(d *state.Draft, streak *state.CrashStreak, p *state.Peer, since time.Time) bool {
	return reachedOrSchedule(d, streak, since.Add(state.SteadyAfter)) &&
		(isStableSince(d, p, since) || reachedOrSchedule(d, streak, r.afterNextHeartbeat(d, p.Group)))
}

// afterNextHeartbeat returns a time by which a living worker of a group has sent another heartbeat.
func (r Rules) afterNextHeartbeat(d *state.Draft, group string) time.Time {
	return d.Now.Add(r.Timeout(group)/3 + 1).UTC()
}

// hasLasted reports whether a worker has sent heartbeats for a minute since a time. A dead process stays healthy for a
// timeout, so the present time proves nothing.
func isStableSince(d *state.Draft, p *state.Peer, since time.Time) bool {
	return d.LastHeard(p).Sub(since) >= state.SteadyAfter
}

func anyIsStable(d *state.Draft, workers []*state.Peer, version string) bool {
	return slices.ContainsFunc(workers,
		func(p *state.Peer) bool { return p.Version() == version && isStableSince(d, p, p.ProcessStart()) })
}

// workersOf returns the healthy workers that can end a streak, or a sample of them.
func workersOf(d *state.Draft, streak *state.CrashStreak) (workers []*state.Peer) {
	group := streak.Group
	if streak.Subscription != state.AnyWork {
		return d.Peers.Serving(group, streak.Subscription).First(maxRunners)
	}
	for _, version := range versionsOf(&d.State, group) {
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
