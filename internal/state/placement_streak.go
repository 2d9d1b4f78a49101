package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// FailureStatus returns the subscription's failure history together with its current run.
func (x *Placement) FailureStatus() failures.Status {
	return failures.Status{
		History: &x.History, Subscription: x.Subscription, Token: x.Token, Serving: x.Phase == model.PhaseServing,
		Since: x.Since, Version: x.Run.Version, StartedAt: x.Run.StartedAt,
	}
}

// LastOfStreak returns the newest failed or crashed run of the current streak, or nil. Unlike History.LastOfStreak, it
// accepts a nil receiver.
func (x *Placement) LastOfStreak() *failures.BadRun {
	if x == nil {
		return nil
	}
	return x.History.LastOfStreak()
}

// streakIndexes are the indexes and tallies of Placements that derive from bad runs. A subscription without any has no
// key in them.
type streakIndexes struct {
	unproved, backingOff, awaitingTrial, byOnset, byCrashTime, bySeverity table.Index
	byLastBadRun, byCrashedProcess                                        table.Index
	trialCounts, suspectCounts                                            table.Tally
}

func (t *Placements) addStreakIndexes() {
	t.unproved = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.FailureStatus().Unproved() {
			keys.Add(x.Group, x.Owner.ID)
		}
	})
	t.backingOff = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.BacksOff() {
			keys.Add()
		}
	})
	t.awaitingTrial = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.awaitsTrial() {
			keys.Add(x.Group, SortableUint(uint64(x.Blame())))
		}
	})
	t.byOnset = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Streak > 0 && x.Failures > 0 && x.BacksOff() && !x.Resting {
			keys.Add(x.Group, timeKey(x.StreakRuns()[0].At))
		}
	})
	t.byLastBadRun = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if last := x.LastOfStreak(); last != nil {
			keys.Add(x.Group, timeKey(last.At))
		}
	})
	t.byCrashTime = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		for _, run := range x.BadRuns {
			if !run.Failed {
				keys.Add(x.Group, timeKey(run.At))
			}
		}
	})
	t.byCrashedProcess = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		for _, run := range x.BadRuns {
			if !run.Failed {
				keys.Add(x.Group, run.ID, run.Incarnation)
			}
		}
	})
	t.bySeverity = addIndex(&t.Table, (*Placement).severityKeys)
	t.trialCounts = addTally(&t.Table, func(x *Placement, keys *table.Keys) {
		if id := x.CountsAgainst(); id != "" && x.OnTrial() {
			keys.Count(x.Blame(), x.Group, id)
		}
	})
	t.suspectCounts = addTally(&t.Table, (*Placement).countSuspect)
}

// countSuspect adds the subscription to the counters that Suspects reads. A counter's key is a process, and the number
// of crashes that the streak has if that process crashes. The rules record a crash for one subscription at a time, and
// this key is the same before and after that, so their order does not matter.
func (x *Placement) countSuspect(keys *table.Keys) {
	crashes := x.Crashes()
	if crashes == 0 {
		return
	}
	if x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing {
		next := crashes + 1
		// The streak is full, so the next crash replaces an earlier one.
		if x.Streak >= failures.MaxBadRuns && !x.BadRuns[1].Failed {
			next = crashes
		}
		keys.Count(1, x.Group, x.Owner.ID, x.Owner.Incarnation, descending(uint64(next)))
	}
	if last := x.LastOfStreak(); !last.Failed && crashes > 1 {
		keys.Count(1, x.Group, last.ID, last.Incarnation, descending(uint64(crashes)))
	}
}

// Suspects finds the likeliest causes of a crash. They are the crashed process's subscriptions with the most crashes in
// their streaks. It returns that number of crashes, including this one, and the number of such subscriptions. If none
// of the process's subscriptions has an earlier crash in its streak, both are 0.
func (t *Placements) Suspects(group string, p Process) (crashes, subscriptions int) {
	key, found := t.CountedKeys(t.suspectCounts).Under(group, p.ID, p.Incarnation).First("")
	if !found {
		return 0, 0
	}
	return int(fromDescending(key)), t.Counter(t.suspectCounts, group, p.ID, p.Incarnation, key)
}

// BlameOn returns the total blame of the crash suspects that are being tested on a worker. See
// failures.History.OnTrial.
func (t *Placements) BlameOn(group, id string) int {
	return t.Counter(t.trialCounts, group, id)
}

func (x *Placement) awaitsTrial() bool {
	return x != nil && x.OnTrial() && !x.Owned() && !x.Resting && x.NotBefore.IsZero() && x.Pause == nil
}

// NextToAcquit returns one of a group's subscriptions that is suspected of a crash and has no owner, or nil. It skips
// those that merely shared a worker with the culprit, because TimeToProveHealthy must still recognise their runs.
func (t *Placements) NextToAcquit(group string) *Placement {
	bystanderBlame := SortableUint(failures.WholeBlame / failures.Bystander)
	key, found := t.Span(t.awaitingTrial, group).First(table.After(bystanderBlame))
	if !found {
		return nil
	}
	_, x := t.ReadSortKey(key)
	return x
}

// LeastBlameAwaitingTrial returns the lowest blame among a group's subscriptions that are suspected of a crash and wait
// for an owner. If there is none, it returns WholeBlame.
func (t *Placements) LeastBlameAwaitingTrial(group string) int {
	if x := firstRecord(&t.Table, t.awaitingTrial, group); x != nil {
		return x.Blame()
	}
	return failures.WholeBlame
}

// enqueueNextSuspects queues the crash suspects with the next higher blame, once no suspect with the given blame is
// waiting for an owner.
func (d *Draft) enqueueNextSuspects(group string, blame int) {
	if least := d.Placements.LeastBlameAwaitingTrial(group); least > blame {
		for name := range d.Placements.KeysUnder(d.Placements.awaitingTrial, group, SortableUint(uint64(least))) {
			d.dirtyPlacements.Insert(name)
		}
	}
}

// Unproved yields a worker's subscriptions that have failed recently, and have not yet run long enough to count as
// healthy.
func (t *Placements) Unproved(group, id string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.KeysUnder(t.unproved, group, id) {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// NextProofOfSuspect returns the next time at which a crash suspect on the worker will have run long enough to count as
// healthy, or zero.
func (t *Placements) NextProofOfSuspect(group, id string, now time.Time) (next time.Time) {
	if t.BlameOn(group, id) == 0 {
		return next
	}
	for x := range t.Unproved(group, id) {
		if !x.OnTrial() {
			continue
		}
		if at := x.FailureStatus().HealthyAt(); at.After(now) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// BacksOff reports whether the subscription is waiting for a retry after a failure, or is quarantined after crashes.
func (x *Placement) BacksOff() bool { return x.Resting || !x.NotBefore.IsZero() && !x.AwaitsReturn }

// BackingOff yields a group's subscriptions that are waiting for a retry, or are quarantined.
func (t *Placements) BackingOff(group string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.Span(t.backingOff).InGroup(group).From("") {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// RetryingFrom yields the subscriptions that are waiting for a retry, and that began to fail between from and to. The
// caller must reset the Failures of each, which removes it from the index and advances the loop.
func (t *Placements) RetryingFrom(group string, from, to time.Time) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for {
			key, found := t.Span(t.byOnset, group).First(timeKey(from))
			if !found || key > table.After(timeKey(to)) {
				return
			}
			if _, x := t.ReadSortKey(key); !yield(x) {
				return
			}
		}
	}
}

// AnyFailedAfter reports whether any of a group's failing subscriptions has failed or crashed after the given time.
func (t *Placements) AnyFailedAfter(group string, after time.Time) bool {
	_, found := t.Span(t.byLastBadRun, group).First(table.After(timeKey(after)))
	return found
}

// FirstCrashAfter returns the time of a group's earliest crash after the given time.
func (t *Placements) FirstCrashAfter(group string, after time.Time) (at time.Time, found bool) {
	key, found := t.Span(t.byCrashTime, group).First(table.After(timeKey(after)))
	return timeOfKey(key), found
}

// HeldBefore returns BadRun.HeldBefore of a group's earliest crash after the given time: the most subscriptions that a
// worker ran before the crashes began.
func (t *Placements) HeldBefore(group string, after time.Time) (held int, found bool) {
	key, found := t.Span(t.byCrashTime, group).First(table.After(timeKey(after)))
	if !found {
		return 0, false
	}
	_, x := t.ReadSortKey(key)
	for _, run := range x.BadRuns {
		if !run.Failed && run.At.After(after) {
			return run.HeldBefore, true
		}
	}
	return 0, false
}

// CrashedWith counts the subscriptions whose history records a crash of the given process.
func (t *Placements) CrashedWith(group string, p Process) int {
	return t.Span(t.byCrashedProcess, group, p.ID, p.Incarnation).Count()
}
