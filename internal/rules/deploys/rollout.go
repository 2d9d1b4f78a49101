package deploys

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file keeps a rollout's facts, and verdict.go judges them. No timeout ends a rollout while its version has a
// worker.
//
//	when                                                                      the rollout
//	------------------------------------------------------------------------  -----------------------------------
//	a version joins a group that runs or ran another                          begins, and ends the current one*
//	an idle old version gets work back after a complete rollout               begins
//	a replaced canary is still there after the rollout that replaced it       begins
//	its verdict is complete                                                   ends
//	it is failing, and has been rolled back: see isRolledBack                 ends as failing, for good
//	its version has been gone for a minute, and others do all the work        is abandoned
//	its version has been gone for ten minutes                                 is abandoned, or ends as failing**
//	its version is in a crash loop within an hour after it was complete       goes on
//	its version is back after the whole group had been gone                   goes on
//
//	*  except a version that the current one replaces: that is an undo, or an autoscaler
//	** not during a crash loop of its version, nor while others do the work

const (
	// givenUpAfter is how long a version may have no worker before its rollout is abandoned. It is twice the longest
	// delay of Kubernetes before it restarts a container.
	givenUpAfter = 10 * time.Minute
	// judgeEvery is how often the current rollouts are judged, because an unchanged heartbeat can complete one.
	judgeEvery = time.Second
)

// UpdateRollouts begins, updates and ends the rollouts of watched groups.
func (r Rules) UpdateRollouts(d *state.Draft) {
	if d.Now.Sub(d.JudgedAt).Abs() >= judgeEvery {
		d.JudgedAt = d.Now
		for current := range d.WatchedRollouts.AllCurrent() {
			d.EnqueueWatchedGroup(current.Group)
		}
	}
	for group := range d.DirtyWatchedGroups() {
		r.updateRollout(d, group)
		if d.Full() {
			return
		}
	}
}

func (r Rules) updateRollout(d *state.Draft, group string) {
	versions := d.Peers.VersionsIn(group)
	changes := d.TakeRunChanges(group)
	beginRollout(d, group, d.SwapWatchedVersions(group, versions), versions, changes)
	old := d.WatchedRollouts.Current(group)
	if old == nil {
		d.SampleBeforeRollout(group)
		return
	}
	next := *old
	for i := range changes {
		countRunChange(&next, &changes[i])
	}
	if newest := d.Peers.NewestWatched(group, next.Version, false); newest != nil && d.Tally(group).Total() == 0 {
		next.MovedAt = model.Later(next.MovedAt, newest.WorksSince().UTC()) // without work, only the workers move
	}
	next.Uncertain = next.Uncertain || r.missesHeartbeats(d, group)
	applyVerdict(d, &next, changes)
	if !reflect.DeepEqual(old, &next) {
		d.PutWatchedRollout(&next)
	}
	if next.End != "" && next.End != state.RolloutComplete {
		d.EnqueueWatchedGroup(group) // an earlier canary may go on
	}
}

// beginRollout begins or reopens a rollout if a version has appeared. before and versions are the group's versions
// before and after the changes.
func beginRollout(d *state.Draft, group string, before, versions []string, changes []state.RunChange) {
	if d.Peers.Workers(group) > 0 || len(before) == state.MaxVersions {
		return
	}
	last := d.WatchedRollouts.Newest(group)
	if isVersionBack(last, before, changes) {
		reopenRollout(d, last, d.Now.UTC())
	} else if failsProbation(d, last) {
		reopenRollout(d, last, last.MovedAt)
	}
	added := addedVersions(d, group, before, versions, changes)
	from := state.Without(versions, added)
	if len(from) == 0 {
		from = state.Without(before, added)
	}
	if len(from) == 0 && last != nil { // the added version was idle when the previous one left
		from = state.Without([]string{last.Version}, added)
	}
	if len(added) == 0 || len(from) == 0 { // a group's first version has no rollout
		return
	}
	version := added[0]
	began := d.Now.UTC()
	for i := range changes { // the change may have been deferred because a ledger entry was full
		if changes[i].Version == version {
			began = model.Earlier(began, changes[i].At)
		}
	}
	if current := d.WatchedRollouts.Current(group); current != nil {
		replaced := *current
		replaced.ReplacedBy = version
		abandonRollout(d, &replaced, "it was replaced by "+version)
		d.PutWatchedRollout(&replaced)
	}
	rollout := &state.Rollout{
		Group: group, Number: d.Number, NewVersion: failures.NewVersion{Version: version},
		From: from[:min(len(from), state.MaxFrom)], BeganAt: began, MovedAt: d.Now.UTC(),
	}
	d.PutWatchedRollout(rollout)
	d.AdoptEarlySamples(rollout)
	d.ForgetExcessRollouts(&d.WatchedRollouts, group)
}

// addedVersions returns the versions for which a rollout should begin.
func addedVersions(d *state.Draft, group string, before, versions []string, changes []state.RunChange) []string {
	known := before
	switch last := d.WatchedRollouts.Newest(group); {
	case last == nil:
	case last.End == "":
		known = slices.Concat(before, last.From, []string{last.Version})
	case last.End == state.RolloutComplete:
		if d.Peers.CountRunsOn(group, last.Version) > 0 { // an old version that only stands by is no rollback
			known = slices.Concat(before, last.From)
		}
		known = slices.DeleteFunc(slices.Clone(known), func(version string) bool {
			return slices.Contains(last.From, version) && startsRuns(changes, version)
		})
	case len(versions) > 1: // the canary that the last rollout had replaced may still be there
		known = state.Without(before, []string{replacedVersion(d, last)})
	}
	var returned []string // a worker that was cut off during the last rollout brings no new version
	for i := range changes {
		if changes[i].Returned {
			returned = append(returned, changes[i].Version)
		}
	}
	return state.Without(versions, known, returned, []string{""})
}

// replacedVersion returns the version of the rollout that was still under way when another began, or "".
func replacedVersion(d *state.Draft, by *state.Rollout) string {
	for r := range d.WatchedRollouts.Of(by.Group) {
		if r.Number != by.Number {
			if r.ReplacedBy == by.Version {
				return r.Version
			}
			break
		}
	}
	return ""
}

func startsRuns(changes []state.RunChange, version string) bool {
	return slices.ContainsFunc(changes,
		func(c state.RunChange) bool { return c.Version == version && c.Started > 0 && !c.Returned })
}

// isVersionBack reports whether the version of an abandoned or failed rollout is working again, although no other has
// replaced it. Either the whole group was down, or release 219b78f abandoned a canary after ten minutes. last may be
// nil.
func isVersionBack(last *state.Rollout, before []string, changes []state.RunChange) bool {
	return last != nil && last.End != "" && last.End != state.RolloutComplete && !last.RolledBack &&
		slices.Contains(before, last.Version) && startsRuns(changes, last.Version) &&
		(!last.LostAt.IsZero() || len(before) > 1)
}

// failsProbation reports whether the version of a complete rollout has got into a crash loop soon afterwards.
func failsProbation(d *state.Draft, last *state.Rollout) bool {
	if !last.IsOnProbation(d.Now) {
		return false
	}
	streak := d.Crashes.WorstOnVersion(last.Group, last.Version)
	return streak.IsLoopOfVersion() && streak.Last.EndedAt.After(last.EndedAt) && d.Peers.Workers(last.Group) == 0
}

func reopenRollout(d *state.Draft, ended *state.Rollout, movedAt time.Time) {
	again := ended.Reopened()
	again.MovedAt = movedAt
	d.PutWatchedRollout(again)
}

// RecordExits writes the ends of processes into the logs of their groups' rollouts.
func RecordExits(d *state.Draft) {
	for exit := range d.Exits() {
		recordExit(d, exit.Old, exit.Next, exit.End)
		if d.Full() {
			return
		}
	}
}

// recordExit adds a crash to the log of the group's rollout, or withdraws it if the process has come back. p
// is the record that follows old.
func recordExit(d *state.Draft, old, p *state.Peer, end *state.ProcessEnd) {
	r := d.NewestRollout(old.Group)
	if old.Transient || old.IsReplacement() || !r.OnNewVersion(old) {
		return
	}
	switch {
	case r.End != "" && (!r.IsOnProbation(d.Now) || p.Version() != old.Version()): // the next deploy may kill
	case end.How == state.Crashed:
		d.RecordCrash(r, &end.Crash)
	case end.How == state.CameBack && old.Since.After(r.BeganAt):
		d.WithdrawCrash(r, end.Process)
	}
}

func countRunChange(r *state.Rollout, c *state.RunChange) {
	if c.Version == r.Version && c.Started > 0 && !c.Returned {
		r.Moves += c.Started
		r.MovedAt = model.Later(r.MovedAt, c.At)
		if !c.DrainedAt.IsZero() && c.DrainedAt.Before(r.Start()) {
			r.FirstDrainAt = c.DrainedAt
		}
	}
	if c.Ended != nil && c.Ended.Version != r.Version {
		r.MovedAt = model.Later(r.MovedAt, c.Ended.EndedAt)
		r.ReplacedAt = model.Later(model.Later(r.ReplacedAt, r.BeganAt), c.Ended.EndedAt)
	}
}

// missesHeartbeats reports whether an outage of the store or the bus has just cost a group more than one heartbeat.
func (r Rules) missesHeartbeats(d *state.Draft, group string) bool {
	interval := r.Timeout(d, group) / 3
	if bus := d.BusAlarms.Current(); bus != nil {
		return d.Peers.OverBus(group) > 0 && cmp.Or(bus.BackAt, d.Now).Sub(bus.Since) > interval
	}
	suspension := d.Suspensions.Current()
	return suspension != nil && suspension.Length > interval
}

// applyVerdict updates the rollout's fields that later verdicts depend on, and ends the rollout if its verdict is
// final.
func applyVerdict(d *state.Draft, r *state.Rollout, changes []state.RunChange) {
	j := newRolloutJudge(&d.State, r, d.NewestLog(r), d.Now)
	j.heard = d.LastHeard
	// A worker that is replaced at once is no job.
	j.runsAgain = !r.LostAt.IsZero() && d.Now.Sub(r.LostAt) >= failures.MinHealthyRun &&
		d.Now.Sub(r.BeganAt) >= j.stableFor() && startsRuns(changes, r.Version)
	switch {
	case j.streak.IsLoopOfVersion() && r.FailingSince.IsZero():
		r.FailingSince = d.Now.UTC()
		d.EmitVerdict(r, model.VerdictFailing, j.streak.Sentence())
	case r.Fault != "" && !r.LostAt.IsZero() && j.hasWorkers():
		r.FailingSince, r.Fault, r.RetriedAt, r.NewMessages = time.Time{}, "", d.Now.UTC(), model.MessageCounts{}
	case !r.FailingSince.IsZero() && j.hasRecovered():
		r.FailingSince, r.Fault = time.Time{}, ""
	case r.FailingSince.IsZero() && j.takesNoWork():
		failFor(d, r, state.FaultNoWork)
	}
	if j.hasWorkers() {
		r.LostAt, r.LastSignAt = time.Time{}, time.Time{}
	} else if r.LostAt.IsZero() {
		r.LostAt = d.Now.UTC()
		r.LastSignAt = lastSignOf(d, r)
	}
	// After a failover, the workers first need time to reach the new leader.
	mayReturn := j.hasWorkers() || j.streak.IsLoop() || d.Now.Before(d.QuietUntil)
	switch gone := d.Now.Sub(r.LostAt); {
	case j.isComplete():
		endRollout(d, r, state.RolloutComplete, r.MovedAt)
	case (!r.FailingSince.IsZero() || !mayReturn && gone >= state.SteadyAfter) && j.isRolledBack() &&
		d.CutOfTransport(r.Group) == nil:
		r.RolledBack = true
		abandonRollout(d, r, j.describeRollback())
	case !mayReturn && gone >= givenUpAfter && !j.isWithdrawn():
		abandonRollout(d, r, abandonReason(d, r))
	}
}

func abandonReason(d *state.Draft, r *state.Rollout) string {
	if missing := d.Tally(r.Group).Missing(); missing > 0 {
		return fmt.Sprintf("subscriptions without a worker: %d", missing)
	}
	return "none of its workers is left"
}

func abandonRollout(d *state.Draft, r *state.Rollout, reason string) {
	r.Left = reason
	if r.Fault != "" {
		r.Left = DescribeFault(r) + "; " + reason
	}
	end := state.RolloutAbandoned
	if !r.FailingSince.IsZero() {
		end = state.RolloutFailing
	}
	endRollout(d, r, end, cmp.Or(r.LastSignAt, r.LostAt, d.Now.UTC()))
}

// lastSignOf returns when the last worker of a rollout was last heard. A crash is noticed only by its timeout.
func lastSignOf(d *state.Draft, r *state.Rollout) time.Time {
	for _, crash := range slices.Backward(d.NewestLog(r).Crashes) {
		if p := d.Peers.LookUp(r.Group, crash.ID); p != nil && p.TimedOut() && p.Since.Equal(r.LostAt) {
			return crash.EndedAt
		}
	}
	return r.LostAt
}

func endRollout(d *state.Draft, r *state.Rollout, end state.RolloutEnd, at time.Time) {
	r.End = end
	r.EndedAt = at
	if end != state.RolloutFailing { // that verdict was emitted when the failure began
		d.EmitVerdict(r, model.Verdict(end), r.Left)
	}
	log := d.NewestLog(r)
	handovers := findHandovers(&d.State, r.Group, d.EndedWatchedRuns(), log.GapsSince(r), d.Now)
	r.LongestGap = state.LongestGap(handovers.Gaps)
	r.LongestOverlap = handovers.LongestOverlap
	for _, gap := range handovers.Gaps {
		d.RecordGap(r, gap)
	}
}
