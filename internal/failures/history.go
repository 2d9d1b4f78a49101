package failures

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// History has a subscription's recent bad runs, and what the rules have concluded from them.
type History struct {
	// BadRuns lists the most recent runs that failed or crashed, oldest first. While Streak is 0, each is dropped once
	// it is older than LoopWindow.
	BadRuns []BadRun `json:"bad_runs,omitempty"`
	// Losses is what store format 2 has instead of BadRuns. It is empty once the record is loaded.
	Losses []BadRun `json:"losses,omitempty"`
	// Streak counts the bad runs since the last run that proved healthy. They are the last elements of BadRuns.
	Streak int `json:"streak,omitempty"`
	// VersionFailures is set while the subscription's failures count against the new version of the group's rollout.
	VersionFailures *VersionFailures `json:"marks,omitempty"`
	// Exempt is true if the current streak is not the fault of a new version. Read it with ExemptIn.
	Exempt bool `json:"exempt,omitempty"`
	// Failures counts the handler's consecutive failures. Each one doubles the wait before the next grant. A run that
	// proves healthy, makes progress or lasts a minute resets the count. So does the recovery of a subscription with
	// the same cause.
	Failures int `json:"failures,omitempty"`
	// RetryingSince is the first failure since a run proved healthy or lasted a minute, or zero.
	RetryingSince time.Time `json:"retrying_since,omitzero"`
	// SignAt is when a retry will have run long enough to suggest that an outage is over. It is reset to zero once the
	// rules have acted on it.
	SignAt time.Time `json:"sign_at,omitzero"`
	// ReportedAt is when the event run.failed was last emitted for the subscription.
	ReportedAt time.Time `json:"reported_at,omitzero"`
	// FailedOn and Failure are the instance id and the reason of the newest failure, for operators.
	FailedOn string `json:"failed_on,omitempty"`
	Failure  string `json:"failure,omitempty"`
	// RestCount is how many times in a row the subscription has been quarantined after crashes: see Quarantine.
	RestCount int `json:"rests,omitempty"`
	// Resting is true while the subscription is quarantined, because it may have crashed several owners. No worker gets
	// it before NotBefore.
	Resting bool `json:"resting,omitempty"`
	// Crashed is true if the last owner disappeared without announcing a shutdown. It is cleared when the subscription
	// gets a new owner.
	Crashed bool `json:"crashed,omitempty"`
}

// BadRun records a run that failed or crashed. The placement stores it, so that the rules' decisions do not depend on
// the history in Runs.
type BadRun struct {
	model.Process
	// At is when the rules learned of the run's end.
	At      time.Time `json:"at"`
	Version string    `json:"version,omitempty"`
	Token   uint64    `json:"token,omitempty"`
	// StartedAt is when the worker's process started. It is set only if Version is "".
	StartedAt time.Time `json:"started_at,omitzero"`
	// Failed is true if the handler failed, and false if the worker crashed.
	Failed bool `json:"failed,omitempty"`
	// Preparing is true if the handler failed while it was only preloading the subscription. Such a failure does not
	// count towards a streak.
	Preparing bool `json:"preparing,omitempty"`
	// Lasted is how long the subscription ran after its start.
	Lasted time.Duration `json:"lasted_ns,omitempty"`
	// Suspects is how many of the crashed worker's subscriptions are suspected of causing the crash. It is 0 if this
	// subscription is not a suspect.
	Suspects int `json:"accused,omitempty"`
	// HeldBefore is the most subscriptions that a worker ran before the group's series of crashes began, or 0.
	HeldBefore int `json:"held_before,omitempty"`
}

// MaxBadRuns limits the bad runs that a placement keeps. A longer streak keeps its first run and its newest ones.
const MaxBadRuns = 16

// StreakRuns returns the failed or crashed runs since the subscription was last healthy, the newest last.
func (h *History) StreakRuns() []BadRun { return h.BadRuns[len(h.BadRuns)-h.Streak:] }

// LastOfStreak returns the newest failed or crashed run, or nil if the subscription has been healthy since.
func (h *History) LastOfStreak() *BadRun {
	if h.Streak == 0 {
		return nil
	}
	return &h.BadRuns[len(h.BadRuns)-1]
}

// Failing reports whether the subscription's streak has two or more bad runs. A failing subscription counts as not
// served until its run makes progress.
func (h *History) Failing() bool { return h.Streak >= 2 }

// Crashes counts the crashes in the streak.
func (h *History) Crashes() (n int) {
	for _, run := range h.StreakRuns() {
		if !run.Failed {
			n++
		}
	}
	return n
}

// Add records a run that has just failed or crashed. A failure during preloading does not extend the streak, because
// the old owner keeps serving.
func (h *History) Add(bad BadRun) {
	h.BadRuns = append(slices.Clone(h.BadRuns), bad)
	switch {
	case h.Streak >= MaxBadRuns:
		h.BadRuns = slices.Delete(h.BadRuns, 1, 2)
	case len(h.BadRuns) > MaxBadRuns:
		h.BadRuns = h.BadRuns[1:]
	}
	if !bad.Preparing {
		h.Streak = min(h.Streak+1, len(h.BadRuns))
	}
}

// WithdrawCrash removes the crash at index i of BadRuns, after its process has turned out to be only unreachable. It
// reports whether that has ended a quarantine.
func (h *History) WithdrawCrash(i int) (restEnded bool) {
	crashedAt := h.BadRuns[i].At
	if i >= len(h.BadRuns)-h.Streak {
		h.Streak--
	}
	h.keepVersionFailures(func(at time.Time) bool { return !at.Equal(crashedAt) })
	h.BadRuns = slices.Concat(h.BadRuns[:i], h.BadRuns[i+1:])
	if !h.Resting {
		return false
	}
	h.RestCount--
	h.Resting = false
	return true
}

// Expire drops the bad runs that are older than LoopWindow, unless there is a streak. It returns when the next one
// expires, or zero.
func (h *History) Expire(now time.Time) (next time.Time) {
	if h.Streak > 0 {
		return next
	}
	h.Exempt = false
	for ; len(h.BadRuns) > 0; h.BadRuns = h.BadRuns[1:] {
		if at := h.BadRuns[0].At.Add(LoopWindow); now.Before(at) {
			return at
		}
	}
	h.BadRuns = nil
	h.ReportedAt = time.Time{}
	return next
}

// ResetBackoff resets the retry delay and the quarantine time to their initial values, and clears the newest error.
func (h *History) ResetBackoff() {
	h.RestCount = 0
	h.Failures = 0
	h.RetryingSince = time.Time{}
	h.FailedOn = ""
	h.Failure = ""
}

// Reset forgets all bad runs.
func (h *History) Reset() {
	h.ResetBackoff()
	h.BadRuns = nil
	h.Streak = 0
	h.VersionFailures = nil
}
