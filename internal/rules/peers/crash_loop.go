package peers

import (
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker that restarts within its heartbeat timeout leaves no lasting orphan, and under a new id it leaves no trace
// on its own record. So crashes count against the subscription. Placed work has its streaks in package failures.
//
//	from          to            when
//	------------  ------------  ------------------------------------------------------------------------------
//	(no record)   streak        a process with an incarnation is replaced or turns stale, within its first minute
//	streak, loop  (one more)    another does, which started after the last one had ended
//	streak, loop  (one less)    the last crashed process returns, so it was only cut off
//	streak        loop          three crashes span alert_after; that raises subscription.orphaned
//	streak        (no record)   a later process shuts down in order, as a job does
//	loop          (no record)   the same, if no crash has been noticed for a minute
//	streak, loop  (no record)   a worker has lasted a minute, or the subscription is paused or has no row

const (
	loopCrashes = 3
	// SteadyAfter is how long a process must send heartbeats to end a streak of crashes.
	SteadyAfter = time.Minute
	// mostRunners bounds the search for a lasting worker among those that share a subscription.
	mostRunners = 200
)

// noteCrash records on p that the process of old has ended without a drain. UpdateCrashes then counts that for each
// subscription, because a worker may have more of them than fit into one ledger entry.
func noteCrash(d *state.Draft, old, p *state.Peer, ended time.Time) {
	if old.Status != model.StatusHealthy || old.Worker != nil || old.Incarnation == "" || old.StartedAt.IsZero() ||
		ended.Sub(old.StartedAt) >= SteadyAfter {
		return
	}
	p.LastCrash = &state.Crash{
		Process: model.Process{ID: old.ID, Incarnation: old.Incarnation}, Version: old.Version(),
		BeganAt: old.StartedAt, EndedAt: ended.UTC(),
	}
	d.EnqueueCrash(p.Name(), workOf(old))
}

// workOf includes what a peer has dropped, because a new process may report its work only after its start.
func workOf(p *state.Peer) []string {
	work := slices.Clone(p.Serves)
	for _, drop := range p.Drops {
		work = append(work, drop.Subscription)
	}
	return work
}

// UpdateCrashes updates the streaks of some subscriptions after a change of a peer. p is nil if it was removed.
func (r Rules) UpdateCrashes(d *state.Draft, m state.DirtyPeer, p *state.Peer) {
	if d.Crashes.Len() == 0 && (p == nil || p.LastCrash == nil && p.Crashes == nil) {
		return
	}
	group := state.GroupOf(m.Name)
	for _, sub := range m.Changed {
		streak := state.CrashStreak{Group: group, Subscription: sub}
		if old := d.Crashes.Of(group, sub); old != nil {
			streak = *old
		}
		if p != nil {
			r.countCrash(d, &streak, p, m.Crashed)
		}
		r.storeStreak(d, &streak)
	}
}

// EndSteadyStreaks checks the streaks whose worker may have lasted by now.
func (r Rules) EndSteadyStreaks(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Crashes.Due(d.Now)) {
		r.storeStreak(d, new(*old))
	}
}

// countCrash applies what a peer's record says about its process. Applying it twice changes nothing.
func (r Rules) countCrash(d *state.Draft, streak *state.CrashStreak, p *state.Peer, crashed bool) {
	crash := p.LastCrash
	last := &streak.Last
	noticedWithin := r.Timeout(p.Group) + SteadyAfter
	switch {
	case p.Crashes != nil && !p.Gone() && streak.Count == 0: // version 523d3a9 has counted them
		streak.Count = p.Crashes.Count
		streak.Since = p.Crashes.Since
		*last = state.Crash{
			Process: model.Process{ID: p.ID}, Version: p.Version(), BeganAt: p.Crashes.Since, EndedAt: p.StartedAt,
		}
	case !p.Gone() && last.Process == model.Process{ID: p.ID, Incarnation: p.Incarnation}:
		streak.Count--
		last.Incarnation = "" // so that it is pardoned only once
	case p.Drain != nil && p.StartedAt.After(last.BeganAt):
		if !streak.Loops() || d.Now.Sub(last.EndedAt) >= noticedWithin {
			streak.Count = 0
		}
	case !crashed, crash == nil:
	case crash.BeganAt.Before(last.EndedAt), !crash.BeganAt.After(last.BeganAt): // workers that ran together count once
	default:
		if streak.Count == 0 {
			streak.Since = crash.EndedAt
		}
		streak.Count++
		streak.Last = *crash
	}
}

// storeStreak ends a streak or makes it a loop, and updates the alarms that this changes.
func (r Rules) storeStreak(d *state.Draft, streak *state.CrashStreak) {
	group := streak.Group
	name := streak.Name()
	old := d.Crashes.Get(name)
	if streak.Count <= 0 || !d.Peers.HasChosen(group, streak.Subscription) ||
		d.Row(group, streak.Subscription) == state.RowPaused || r.hasLastingWorker(d, streak) {
		streak = nil
	} else if !streak.Loops() && streak.Count >= loopCrashes &&
		streak.Last.EndedAt.Sub(streak.Since) >= d.Workloads.Of(group).AlertAfter {
		streak.AlarmID = streak.Last.ID
	}
	if reflect.DeepEqual(old, streak) {
		return
	}
	d.PutCrashStreak(name, streak)
	for _, changed := range []*state.CrashStreak{old, streak} {
		if old.Loops() == streak.Loops() || !changed.Loops() {
			continue
		}
		d.EnqueuePeer(state.Name(group, changed.AlarmID), nil)
		if former := d.Peers.OrphanOwner(group, changed.Subscription); former != nil { // a loop stands for its orphan
			d.EnqueuePeer(former.Name(), nil)
		}
	}
}

// hasLastingWorker reports whether a worker of the subscription has sent heartbeats for SteadyAfter. If not, it sets
// when to look again. A dead process stays healthy for a timeout, so the time since its start proves nothing.
func (r Rules) hasLastingWorker(d *state.Draft, streak *state.CrashStreak) bool {
	if !streak.Due.After(d.Now) {
		streak.Due = time.Time{}
	}
	for _, p := range d.Peers.Serving(streak.Group, streak.Subscription).First(mostRunners) {
		due := model.Later(p.FirstSeen, p.StartedAt).Add(SteadyAfter)
		if !due.After(d.Now) {
			if !d.LastHeard(p).Before(due) {
				return true
			}
			due = r.afterNextHeartbeat(d, streak.Group)
		}
		if streak.Due.IsZero() || due.Before(streak.Due) {
			streak.Due = due.UTC()
		}
	}
	return false
}

// afterNextHeartbeat returns a time by which a living worker of a group has sent another heartbeat.
func (r Rules) afterNextHeartbeat(d *state.Draft, group string) time.Time {
	return d.Now.Add(r.Timeout(group)/3 + 1).UTC()
}

// findCrashLoops adds the crash loops that are reported under the alarm's instance id. Its peer may be gone.
func (a *alarm) findCrashLoops() {
	for streak := range a.d.Crashes.AlarmedAs(a.Group, a.InstanceID) {
		a.raise(streak.Since, streak.Subscription)
	}
}
