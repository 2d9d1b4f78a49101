package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// BadRun records a run that failed or crashed. The placement stores it, so that the rules' decisions do not depend on
// the history in Runs.
type BadRun struct {
	Process
	// At is when the rules learned of the run's end.
	At      time.Time `json:"at"`
	Version string    `json:"version,omitempty"`
	Token   uint64    `json:"token,omitempty"`
	// StartedAt is as in RunState.
	StartedAt time.Time `json:"started_at,omitzero"`
	// Failed is true if the handler failed, and false if the worker crashed.
	Failed bool `json:"failed,omitempty"`
	// Preparing is true if the handler failed while it only prepared the subscription. That is no part of a streak.
	Preparing bool `json:"preparing,omitempty"`
	// Lasted is how long the subscription ran after its start.
	Lasted time.Duration `json:"lasted_ns,omitempty"`
	// Suspects is how many of the crashed worker's subscriptions are suspected of causing the crash. It is 0 if this
	// subscription is not a suspect.
	Suspects int `json:"accused,omitempty"`
	// HeldBefore is the most subscriptions that a worker ran before the group's series of crashes began, or 0.
	HeldBefore int `json:"held_before,omitempty"`
	// Convicts and Redeemed are only for a released leader: see placement_released.go.
	Convicts bool `json:"convicts,omitempty"`
	Redeemed bool `json:"redeemed,omitempty"`
	// Position is set and read only by a released leader.
	Position *int64 `json:"position,omitempty"`
}

// MaxBadRuns limits the bad runs that a placement keeps. A longer streak keeps its first run and its newest ones.
const MaxBadRuns = 16

// StreakRuns returns the bad runs since the subscription last proved itself, the newest last.
func (x *Placement) StreakRuns() []BadRun { return x.BadRuns[len(x.BadRuns)-x.Streak:] }

// Attempts returns the bad runs that the next choice must avoid: those of the streak, or else the preparations that
// have failed since the newest grant.
func (x *Placement) Attempts() []BadRun {
	first := len(x.BadRuns) - x.Streak
	for x.Streak == 0 && first > 0 && x.BadRuns[first-1].Preparing && x.BadRuns[first-1].Token >= x.Token {
		first--
	}
	return x.BadRuns[first:]
}

// LastOfStreak returns the newest bad run, or nil if the subscription has proved itself since.
func (x *Placement) LastOfStreak() *BadRun {
	if x == nil || x.Streak == 0 {
		return nil
	}
	return &x.BadRuns[len(x.BadRuns)-1]
}

// Failing reports whether the subscription's streak has two or more bad runs. A failing subscription counts as not
// served, even while it runs.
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
	// LoopWindow limits the bad runs that Proof considers to those that ended within this time of the newest one.
	LoopWindow = 10 * time.Minute
	// If a suspect's Proof exceeds longestTrial, it gets no trial. In a trial, half of the suspects may wait while the
	// other half run for that long. A longer wait would cost more downtime than the crashes do.
	longestTrial = time.Minute
)

// Proof returns how long a run must last to prove healthy. That is twice as long as the longest recent bad run, and at
// least LeastProof. It ignores runs longer than longRun, and those as a bystander. If there are several recent bad
// runs, it also ignores the first, which was healthy until the fault began. BadRuns must not be empty.
func (x *Placement) Proof() time.Duration {
	last := &x.BadRuns[len(x.BadRuns)-1]
	first := slices.IndexFunc(x.BadRuns, func(run BadRun) bool { return last.At.Sub(run.At) < LoopWindow })
	proof := LeastProof
	for _, run := range x.BadRuns[min(first+1, len(x.BadRuns)-1):] {
		if run.Lasted <= longRun && run.Suspects != Bystander {
			proof = max(proof, 2*run.Lasted)
		}
	}
	return proof
}

// Unproved reports whether the subscription is serving, but its run has yet to prove healthy. That applies during a
// streak, and while it has marks on the owner's version.
func (x *Placement) Unproved() bool {
	return x.Phase == model.PhaseServing && x.Streak > 0 || x.TriesAgain()
}

// ProofDue returns when a serving run will have lasted for its Proof, or for LeastProof before a second try.
func (x *Placement) ProofDue() time.Time {
	if x.NeedsSecondTry() {
		return x.Since.Add(LeastProof)
	}
	return x.Since.Add(x.Proof())
}

// ProvedBy reports whether a heartbeat that lists the subscription ends its streak.
func (x *Placement) ProvedBy(arrived time.Time) bool {
	return x.Phase == model.PhaseServing && x.Streak > 0 && !arrived.Before(x.ProofDue())
}

// WholeBlame is the total blame for one crash. The crash's suspects share it equally.
const WholeBlame = 1_000_000

// Bystander is the Suspects of a run whose crash another subscription has caused. It gives the least blame.
const Bystander = WholeBlame

// Blame returns the subscription's share of the blame for its last crash, until it proves itself.
func (x *Placement) Blame() int {
	if last := x.LastOfStreak(); last != nil && last.Suspects > 0 {
		return WholeBlame / last.Suspects
	}
	return 0
}

// OnTrial reports whether the subscription is a suspect in its last crash, and can prove healthy within longestTrial.
// The rules limit how many such subscriptions share a worker: see choice/trial.go.
func (x *Placement) OnTrial() bool { return x.Blame() > 0 && x.Proof() <= longestTrial }

// streakIndexes are the indexes and tallies of Placements that derive from bad runs. A subscription without any has no
// key in them.
type streakIndexes struct {
	unproved, backingOff, awaitingTrial, byOnset, byCrashTime, byDoubt table.Index
	byLastBadRun, byCrashedProcess                                     table.Index
	trialCounts, suspectCounts                                         table.Tally
}

func (t *Placements) addStreakIndexes() {
	t.unproved = addIndex(&t.Table, func(x *Placement, keys *table.Keys) {
		if x.Unproved() {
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
			keys.Add(x.Group, EventName(uint64(x.Blame())))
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
	t.byDoubt = addIndex(&t.Table, (*Placement).doubtKeys)
	t.trialCounts = addTally(&t.Table, func(x *Placement, keys *table.Keys) {
		if id := x.ChargedTo(); id != "" && x.OnTrial() {
			keys.Count(x.Blame(), x.Group, id)
		}
	})
	t.suspectCounts = addTally(&t.Table, (*Placement).countSuspect)
}

// countSuspect adds the subscription to the tally that Suspects reads. The key is a process, and the number of crashes
// in the streak including a crash of that process. The rules record a crash one subscription at a time. The
// subscription's count under that key is the same before and after its turn, so the order does not matter.
func (x *Placement) countSuspect(keys *table.Keys) {
	crashes := x.Crashes()
	if crashes == 0 {
		return
	}
	if x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing {
		next := crashes + 1
		if x.Streak >= MaxBadRuns && !x.BadRuns[1].Failed { // the next crash displaces that one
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
	return int(fromDescending(key)), t.Counted(t.suspectCounts, group, p.ID, p.Incarnation, key)
}

// TrialOn adds up the blame of a worker's subscriptions that are on trial.
func (t *Placements) TrialOn(group, id string) int {
	return t.Counted(t.trialCounts, group, id)
}

func (x *Placement) awaitsTrial() bool {
	return x.OnTrial() && !x.Owned() && !x.Resting && x.NotBefore.IsZero() && x.Pause == nil
}

// NextToAcquit returns one of a group's suspects without an owner, or nil. It skips bystanders: nobody accuses them,
// and Proof must still recognise their runs.
func (t *Placements) NextToAcquit(group string) *Placement {
	key, found := t.Span(t.awaitingTrial, group).First(table.After(EventName(WholeBlame / Bystander)))
	if !found {
		return nil
	}
	_, x := t.ReadSortKey(key)
	return x
}

// LeastBlameAwaitingTrial looks at a group's suspects without an owner. If there is none, it returns WholeBlame.
func (t *Placements) LeastBlameAwaitingTrial(group string) int {
	if x := firstRecord(&t.Table, t.awaitingTrial, group); x != nil {
		return x.Blame()
	}
	return WholeBlame
}

// markNextSuspects queues the suspects that have waited for the last one with the given blame.
func (d *Draft) markNextSuspects(group string, blame int) {
	if least := d.Placements.LeastBlameAwaitingTrial(group); least > blame {
		for name := range d.Placements.KeysUnder(d.Placements.awaitingTrial, group, EventName(uint64(least))) {
			d.dirtyPlacements.Insert(name)
		}
	}
}

// Unproved yields the subscriptions of a worker that are unproved.
func (t *Placements) Unproved(group, id string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.KeysUnder(t.unproved, group, id) {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// NextProofOfSuspect returns when the next suspect on a worker will have lasted for its Proof, or zero.
func (t *Placements) NextProofOfSuspect(group, id string, now time.Time) (next time.Time) {
	if t.TrialOn(group, id) == 0 {
		return next
	}
	for x := range t.Unproved(group, id) {
		if !x.OnTrial() {
			continue
		}
		if at := x.ProofDue(); at.After(now) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// BacksOff reports whether the subscription waits after a failure, or rests after crashes.
func (x *Placement) BacksOff() bool { return x.Resting || !x.NotBefore.IsZero() && !x.AwaitsReturn }

// BackingOff yields a group's subscriptions that back off.
func (t *Placements) BackingOff(group string) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for name := range t.Span(t.backingOff).InGroup(group).From("") {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// RetryingFrom yields the subscriptions that wait after a failure, and whose streaks began in a period. The caller must
// reset the Failures of each, so a mass recovery visits a subscription only once.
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

// StreakGrewAfter reports whether any of a group's streaks has had a bad run after the given time.
func (t *Placements) StreakGrewAfter(group string, after time.Time) bool {
	_, found := t.Span(t.byLastBadRun, group).First(table.After(timeKey(after)))
	return found
}

// FirstCrashAfter returns the time of a group's earliest crash after the given time.
func (t *Placements) FirstCrashAfter(group string, after time.Time) (at time.Time, found bool) {
	key, found := t.Span(t.byCrashTime, group).First(table.After(timeKey(after)))
	return timeOfKey(key), found
}

// HeldBefore returns that field of a group's earliest crash after the given time.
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

// CrashedWith counts the subscriptions that remember a crash of a process.
func (t *Placements) CrashedWith(group string, p Process) int {
	return t.Span(t.byCrashedProcess, group, p.ID, p.Incarnation).Count()
}
