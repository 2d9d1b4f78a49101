package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// BadRun is what the rules remember of a run that failed or crashed. They do not depend on the history.
type BadRun struct {
	Process
	// At is when the rules learned of the run's end.
	At      time.Time `json:"at"`
	Version string    `json:"version,omitempty"`
	Token   uint64    `json:"token,omitempty"`
	// Failed is true if the handler failed, and false if the worker crashed.
	Failed bool `json:"failed,omitempty"`
	// Lasted is how long the subscription ran after its start.
	Lasted time.Duration `json:"lasted_ns,omitempty"`
	// Accused is how many subscriptions share the blame for the crash. It is 0 if this one is not among them.
	Accused int `json:"accused,omitempty"`
	// Convicts is true while the run counts against its version: see verdict.go.
	Convicts bool `json:"convicts,omitempty"`
	// Redeemed is true once a later run has proved itself on the same version.
	Redeemed bool `json:"redeemed,omitempty"`
	// Position is the highest that this run or an earlier bad run reported, or nil.
	Position *int64 `json:"position,omitempty"`
}

// newestCrashes returns Placement.Losses.
func (x *Placement) newestCrashes() (crashes []BadRun) {
	const kept = 3
	for _, run := range x.BadRuns {
		if !run.Failed {
			crashes = append(crashes, BadRun{Process: run.Process, At: run.At, Version: run.Version})
		}
	}
	return crashes[max(0, len(crashes)-kept):]
}

// loaded completes a record that version e4b7771 wrote. If it rests, its crashes are its streak.
func (x *Placement) loaded() {
	if len(x.BadRuns) > 0 {
		return
	}
	x.BadRuns = x.Losses
	if x.Resting {
		x.Streak = len(x.BadRuns)
	}
}

// StreakRuns returns the bad runs since the subscription last proved itself, the newest last.
func (x *Placement) StreakRuns() []BadRun { return x.BadRuns[len(x.BadRuns)-x.Streak:] }

// LastOfStreak returns the newest bad run, or nil if the subscription has proved itself since.
func (x *Placement) LastOfStreak() *BadRun {
	if x == nil || x.Streak == 0 {
		return nil
	}
	return &x.BadRuns[len(x.BadRuns)-1]
}

// Failing reports whether the subscription counts as missing even while it runs.
func (x *Placement) Failing() bool { return x.Streak >= 2 }

// Crashes counts the crashes in the streak.
func (x *Placement) Crashes() (n int) {
	for _, run := range x.StreakRuns() {
		if !run.Failed {
			n++
		}
	}
	return n
}

const (
	// LeastProof is the shortest time for which a run must last to end a streak.
	LeastProof = 10 * time.Second
	// A run that lasted longer than longRun was no part of a crash loop.
	longRun = 5 * time.Minute
	// Bad runs within one loopWindow are part of the same trouble.
	loopWindow = 10 * time.Minute
	// A trial takes one proof for each half of the suspects. Beyond longestTrial, that costs more than the crashes do.
	longestTrial = time.Minute
)

// Proof returns how long a run must last to prove itself: twice as long as the longest bad run of the current trouble.
// The first of several does not count, because it was healthy until the trouble began. There must be a bad run.
func (x *Placement) Proof() time.Duration {
	last := &x.BadRuns[len(x.BadRuns)-1]
	first := slices.IndexFunc(x.BadRuns, func(run BadRun) bool { return last.At.Sub(run.At) < loopWindow })
	proof := LeastProof
	for _, run := range x.BadRuns[min(first+1, len(x.BadRuns)-1):] {
		if run.Lasted <= longRun {
			proof = max(proof, 2*run.Lasted)
		}
	}
	return proof
}

// Unproved reports whether the subscription runs, and has yet to end its streak or to clear its owner's version.
func (x *Placement) Unproved() bool {
	return x.Phase == model.PhaseServing && (x.Streak > 0 || x.Convicts(x.Run.Version))
}

// ProvedBy reports whether a heartbeat that lists an unproved subscription proves its run. work is its report.
func (x *Placement) ProvedBy(arrived time.Time, work model.Work) bool {
	if !x.Unproved() {
		return false
	}
	last := &x.BadRuns[len(x.BadRuns)-1]
	lasted := arrived.Sub(x.Since)
	// Some positions count from 0 in each run. Those pass the last one by chance, just before they fail again.
	early := lasted <= last.Lasted/2 || lasted < LeastProof
	passed := last.Position != nil && work.HasPosition && work.Position > *last.Position
	return early && passed || lasted >= x.Proof()
}

// WholeBlame is the blame for one crash.
const WholeBlame = 1_000_000

// Blame returns the subscription's share of the blame for its last crash, until it proves itself.
func (x *Placement) Blame() int {
	if last := x.LastOfStreak(); last != nil && last.Accused > 0 {
		return WholeBlame / last.Accused
	}
	return 0
}

// OnTrial reports whether the subscription is accused of a crash that followed soon after its start.
func (x *Placement) OnTrial() bool { return x.Blame() > 0 && x.Proof() <= longestTrial }

// streakIndexes are the indexes and tallies of Placements that derive from bad runs. A subscription without any has no
// key in them.
type streakIndexes struct {
	unproved, backingOff, byCrashTime, byFailure, byFailingVersion indexID
	blameCounts, suspectCounts, crashCounts                        tallyID
}

// The names of the counters in blameCounts.
const (
	allBlame   = "all"
	trialBlame = "trial"
)

func (t *Placements) addStreakIndexes() {
	t.unproved = t.addIndex(func(x *Placement, list func(key ...string)) {
		if x.Unproved() {
			list(x.Group, x.Owner.ID)
		}
	})
	t.backingOff = t.addIndex(func(x *Placement, list func(key ...string)) {
		if x.BacksOff() {
			list()
		}
	})
	t.byCrashTime = t.addIndex(func(x *Placement, list func(key ...string)) {
		for _, run := range x.BadRuns {
			if !run.Failed {
				list(x.Group, timeKey(run.At))
			}
		}
	})
	t.byFailure = t.addIndex(func(x *Placement, list func(key ...string)) {
		for _, run := range x.BadRuns {
			if run.Failed {
				list(x.Group, run.ID, timeKey(run.At))
			}
		}
	})
	t.byFailingVersion = t.addIndex((*Placement).failingVersionKeys)
	t.blameCounts = t.addTally((*Placement).countBlame)
	t.suspectCounts = t.addTally((*Placement).countSuspect)
	t.crashCounts = t.addTally(func(x *Placement, count func(n int, of ...string)) {
		for _, run := range x.BadRuns {
			if !run.Failed {
				count(1, x.Group, run.ID, run.Incarnation)
			}
		}
	})
}

func (x *Placement) countBlame(count func(n int, of ...string)) {
	id := x.chargedTo()
	if id == "" || x.Blame() == 0 {
		return
	}
	count(x.Blame(), x.Group, id, allBlame)
	if x.OnTrial() {
		count(x.Blame(), x.Group, id, trialBlame)
	}
}

// countSuspect counts the subscription under a process, by the crashes that it has once that process has crashed. The
// rules handle a crash one subscription at a time, and this count is the same before and after each step.
func (x *Placement) countSuspect(count func(n int, of ...string)) {
	crashes := x.Crashes()
	if crashes == 0 {
		return
	}
	if x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing {
		count(1, x.Group, x.Owner.ID, x.Owner.Incarnation, descending(uint64(crashes+1)))
	}
	if last := x.LastOfStreak(); !last.Failed && crashes > 1 {
		count(1, x.Group, last.ID, last.Incarnation, descending(uint64(crashes)))
	}
}

// Suspects looks at the subscriptions of a process that has crashed. It returns the most crashes that one of them has
// in its streak, with this one, and how many have that number. Both are 0 if this is the first crash of each.
func (t *Placements) Suspects(group string, p Process) (crashes, subscriptions int) {
	key, found := t.countedKeys(t.suspectCounts).under(group, p.ID, p.Incarnation).first("")
	if !found {
		return 0, 0
	}
	return int(fromDescending(key)), t.counted(t.suspectCounts, group, p.ID, p.Incarnation, key)
}

// BlameOn adds up the blame of a worker's subscriptions.
func (t *Placements) BlameOn(group, id string) int {
	return t.counted(t.blameCounts, group, id, allBlame)
}

// TrialOn adds up the blame of a worker's subscriptions that are on trial.
func (t *Placements) TrialOn(group, id string) int {
	return t.counted(t.blameCounts, group, id, trialBlame)
}

// Unproved yields the subscriptions of a worker that are unproved.
func (t *Placements) Unproved(group, id string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.keysUnder(t.unproved, group, id) {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// BacksOff reports whether the subscription waits after a failure, or rests after crashes.
func (x *Placement) BacksOff() bool { return x.Resting || !x.NotBefore.IsZero() && !x.AwaitsReturn }

// BackingOff yields a group's subscriptions that back off.
func (t *Placements) BackingOff(group string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.span(t.backingOff).inGroup(group).from("") {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// FirstCrashAfter returns the time of a group's earliest crash after the given time.
func (t *Placements) FirstCrashAfter(group string, after time.Time) (at time.Time, found bool) {
	key, found := t.span(t.byCrashTime, group).first(keyAfter(timeKey(after)))
	return time.Unix(0, 0).Add(time.Duration(EventNumber(Parts(key)[0]))), found
}

// CrashedProcesses counts the processes in the remembered crashes of a group's subscriptions.
func (t *Placements) CrashedProcesses(group string) int {
	return t.countedKeys(t.crashCounts).under(group).count()
}

// FailedHandlers counts the different subscriptions that have failed on a worker after the given time, up to most.
func (t *Placements) FailedHandlers(group, id string, after time.Time, most int) int {
	var subs []string
	for key := range t.span(t.byFailure, group, id).from(keyAfter(timeKey(after))) {
		if sub := LastPart(key); !slices.Contains(subs, sub) {
			subs = append(subs, sub)
		}
		if len(subs) == most {
			break
		}
	}
	return len(subs)
}
