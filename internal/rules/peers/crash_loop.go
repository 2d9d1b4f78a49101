package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker that restarts within its heartbeat timeout leaves no lasting orphan, and under a new id it leaves no trace
// on its own record. So crashes count against the subscription. For placed work, package failures does the same job.
//
// A process may also crash before it reports work, or name its subscriptions after itself. So a crash that continues no
// subscription's streak counts against state.AnyWork too, whose workers are all those of the group. So does every crash
// under dismiss_after, which ends a subscription's streak if the restart takes longer than that.
//
//	from          to            when
//	------------  ------------  ------------------------------------------------------------------------------
//	(no record)   streak        a process announces a failure, or vanishes within its first ten minutes
//	streak, loop  (one more)    another does, which started after the last one had ended
//	streak, loop  (one less)    the last crashed process comes back
//	streak, loop  (one less)    it had vanished after its first minute, and only another version follows it
//	streak        loop          three crashes span alert_after, or no worker follows for as long; that raises
//	                            subscription.orphaned
//	streak, loop  dormant       other versions do the work, and this one is gone: see crash_loop_end.go
//	dormant       streak, loop  the same version crashes again, unless it was rolled back and deployed anew
//	any           (no record)   a worker of that version has lasted for EndsAfter, or the work is paused or has no row
//	streak        (no record)   a later process shuts down in order, as a job does
//	loop          (no record)   the same, if no crash has been noticed for a minute
//	dormant       (no record)   15 minutes pass

// queueExitForStreaks queues the end of a process, so that UpdateCrashes counts it in the crash streaks.
func queueExitForStreaks(d *state.Draft, old, p *state.Peer, end *state.ProcessEnd) {
	if !old.IsWatched() || (d.Crashes.Len() == 0 || old.IsReplacement()) && end.How != state.Crashed {
		return
	}
	// A new process may report its work only some time after its start, so the subscriptions that it has dropped count
	// too.
	work := slices.Concat(old.Serves, old.Dropped())
	hasNoStreak := func(sub string) bool { return d.Crashes.Of(old.Group, sub) == nil }
	if end.How != state.Crashed {
		d.EnqueueStreaks(old.Name(), slices.DeleteFunc(append(work, state.AnyWork), hasNoStreak), end)
		return
	}
	continuesNone := len(slices.DeleteFunc(slices.Clone(work), hasNoStreak)) == 0
	if p.Status == model.StatusStale {
		work = countedAtTimeout(d, p)
	}
	mayBeDismissed := d.Workloads.Of(old.Group).DismissAfter > 0 && !old.IsReplacement()
	ofJob := old.IsJobRun() || p.IsJobRun() // the failures of different jobs do not add up
	if (continuesNone || mayBeDismissed) && old.HasWatchedVersion() && !ofJob {
		work = append(work, state.AnyWork)
	}
	queueCrash(d, old, end, work)
}

// countedAtTimeout returns the subscriptions whose streaks count a stale peer's crash immediately. A subscription's
// first crash is counted only once another process takes it over, so that a network outage does not write a streak for
// every subscription.
func countedAtTimeout(d *state.Draft, p *state.Peer) []string {
	subs := slices.Concat(p.Dropped(), d.JobsAmong(p.Group, p.Serves...))
	for i := range p.Episode.Orphans {
		o := &p.Episode.Orphans[i]
		if !o.Dropped && (o.State == model.OrphanResolved || d.Crashes.Of(p.Group, o.Subscription) != nil) {
			subs = append(subs, o.Subscription)
		}
	}
	return subs
}

// queueCrash queues a process's end if it counts as a crash in a streak. end may be nil. A queue is needed, because a
// worker may have more subscriptions than fit into one ledger entry.
func queueCrash(d *state.Draft, p *state.Peer, end *state.ProcessEnd, subs []string) {
	if p.IsWatched() && end.CountsInStreak() {
		d.EnqueueStreaks(p.Name(), subs, end)
	}
}

// UpdateCrashes updates the streaks of some subscriptions after a change of a peer. p is nil if it was removed.
func (r Rules) UpdateCrashes(d *state.Draft, m state.DirtyPeer, p *state.Peer) {
	if d.Crashes.Len() == 0 && m.End == nil {
		return
	}
	group := state.GroupOf(m.Name)
	for _, sub := range m.Changed {
		streak := state.CrashStreak{Group: group, Subscription: sub}
		if old := d.Crashes.Of(group, sub); old != nil {
			streak = *old
		}
		if m.End != nil {
			r.countEnd(d, &streak, m.End)
		}
		// A peer that merely leaves cannot change a streak unless it was covering the work. Skipping the review keeps a
		// network outage cheap.
		if streak.Covered || m.End != nil || p == nil || !p.Gone() || sub == state.AnyWork {
			streak.Due = time.Time{}
		}
		r.storeStreak(d, &streak)
	}
}

// EndSteadyStreaks reviews the crash streaks whose Due time has passed, and ends those whose worker has become stable.
func (r Rules) EndSteadyStreaks(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Crashes.Due(d.Now)) {
		r.storeStreak(d, new(*old))
	}
}

// countEnd updates the count of consecutive crashes after a process has ended. A repeat changes nothing.
func (r Rules) countEnd(d *state.Draft, streak *state.CrashStreak, end *state.ProcessEnd) {
	last := &streak.Last
	isLater := end.BeganAt.After(last.BeganAt)
	switch end.How {
	case state.CameBack:
		if last.Process == end.Process {
			withdrawLastCrash(streak)
			streak.Loop = streak.Loop && streak.Count >= state.LoopCrashes
		}
	case state.EndedInOrder:
		stillLoops := streak.IsLoop() && d.Now.Sub(last.EndedAt) < r.Timeout(d, streak.Group)+state.SteadyAfter
		// An old version that scales down says nothing about the new one, unless that was the last worker.
		if isLater && !stillLoops && (end.Version == last.Version || len(workersOf(d, streak)) == 0) {
			*streak = state.CrashStreak{Group: streak.Group, Subscription: streak.Subscription}
		}
	case state.Crashed:
		ranTogether := !isLater || end.BeganAt.Before(last.EndedAt) || fellSilentWith(d, streak, end)
		hidesLoop := end.OfReplacement && streak.IsLoop() && !last.OfReplacement
		switch {
		case ranTogether, hidesLoop:
		case end.Version == last.Version && end.Lasted >= streak.EndsAfter(d.Workloads.Of(streak.Group).AlertAfter),
			end.Version == last.Version && wasDeployedAgain(d, streak):
			*streak = state.CrashStreak{Group: streak.Group, Subscription: streak.Subscription}
			countCrash(streak, end)
		case end.Version == last.Version, last.ID == "", !anyIsStable(d, workersOf(d, streak), end.Version):
			countCrash(streak, end)
		}
	}
}

// wasDeployedAgain reports whether the version of a streak has got a new rollout since its last crash.
func wasDeployedAgain(d *state.Draft, streak *state.CrashStreak) bool {
	r := d.WatchedRollouts.Newest(streak.Group)
	return r != nil && r.Version == streak.Last.Version && r.BeganAt.After(streak.Last.EndedAt)
}

func withdrawLastCrash(streak *state.CrashStreak) {
	if streak.IsOpen() && !streak.Withdrawn {
		streak.Count--
		streak.Withdrawn = true
		streak.Doubtful = false
	}
}

func countCrash(streak *state.CrashStreak, crash *state.ProcessEnd) {
	if crash.Version == streak.Last.Version {
		streak.Count += streak.DormantCount
	} else {
		streak.Inherited = streak.Count
	}
	streak.Inherited = min(streak.Inherited, streak.Count) // a crash may have been withdrawn
	streak.DormantCount = 0
	streak.DormantSince = time.Time{}
	if streak.IsOpen() {
		streak.LongestPause = max(streak.LongestPause, crash.BeganAt.Sub(streak.Last.EndedAt))
	} else {
		streak.Since = crash.EndedAt
		streak.LongestPause = 0
	}
	if streak.Count < 2 || crash.Version != streak.Last.Version {
		streak.LongestRun = 0
	}
	streak.LongestRun = max(streak.LongestRun, crash.Lasted)
	streak.Count++
	streak.Last = crash.Crash
	streak.Doubtful = !crash.Announced && !crash.IsShortLived()
	streak.Withdrawn = false
	streak.Outlasted = false
}

// storeStreak ends a streak or promotes it to a crash loop, as needed. It stores the result.
func (r Rules) storeStreak(d *state.Draft, streak *state.CrashStreak) {
	name := streak.Name()
	old := d.Crashes.Get(name)
	if streak.Count+streak.DormantCount <= 0 || !isStillNeeded(d, streak) || r.reviewStreak(d, streak) {
		streak = nil
	} else if !streak.IsLoop() && streak.Count >= state.LoopCrashes && outlastsAlertAfter(d, streak) {
		streak.Loop = true
	}
	if state.Differs(old, streak) {
		d.PutCrashStreak(name, streak)
	}
}

// outlastsAlertAfter reports whether a streak's crashes span alert_after, or whether no worker has followed them for
// that long. The latter happens under systemd, which gives up after five quick restarts.
func outlastsAlertAfter(d *state.Draft, streak *state.CrashStreak) bool {
	alertAfter := d.Workloads.Of(streak.Group).AlertAfter
	if streak.Last.EndedAt.Sub(streak.Since) >= alertAfter {
		return true
	}
	return streak.Subscription != state.AnyWork && len(workersOf(d, streak)) == 0 &&
		reachedOrSchedule(d, streak, model.Later(streak.Last.EndedAt.Add(alertAfter), d.QuietUntil))
}
