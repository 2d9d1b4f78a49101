package failures

import (
	"slices"
	"time"
)

const (
	// MinProof is the shortest time for which a run must last to end a streak.
	MinProof = 10 * time.Second
	// A run that lasted longer than longRun was no part of a crash loop.
	longRun = 5 * time.Minute
	// LoopWindow limits the bad runs that Proof considers to those that ended within this time of the newest one.
	LoopWindow = 10 * time.Minute
	// If a suspect's Proof exceeds longestTrial, it gets no trial. In a trial, half of the suspects may wait while the
	// other half run for that long. A longer wait would cost more downtime than the crashes do.
	longestTrial = time.Minute
)

// Proof returns how long a run must last to prove healthy. That is twice as long as the longest recent bad run, and at
// least MinProof. It ignores runs longer than longRun, and those as a bystander. If there are several recent bad
// runs, it also ignores the first, which was healthy until the fault began. BadRuns must not be empty.
func (h *History) Proof() time.Duration {
	last := &h.BadRuns[len(h.BadRuns)-1]
	first := slices.IndexFunc(h.BadRuns, func(run BadRun) bool { return last.At.Sub(run.At) < LoopWindow })
	proof := MinProof
	// The streak's first run is left out, because it may have worked for long before the trouble began.
	for _, run := range h.BadRuns[min(first+1, len(h.BadRuns)-1):] {
		// A bystander's run was ended by another subscription, so its length says nothing.
		if run.Lasted <= longRun && run.Suspects != Bystander {
			// A run must clearly outlast the earlier failures, which may each take a while.
			proof = max(proof, 2*run.Lasted)
		}
	}
	return proof
}

// Standing is a History beside its subscription's present run.
type Standing struct {
	*History

	Subscription string
	Token        uint64
	// Since is when the run began to serve, if it is Serving.
	Serving bool
	Since   time.Time
	// Version and StartedAt are as in BadRun.
	Version   string
	StartedAt time.Time
}

// Attempts returns the bad runs that the next choice must avoid: those of the streak, or else the preparations that
// have failed since the newest grant.
func (s Standing) Attempts() []BadRun {
	first := len(s.BadRuns) - s.Streak
	for s.Streak == 0 && first > 0 && s.BadRuns[first-1].Preparing && s.BadRuns[first-1].Token >= s.Token {
		first--
	}
	return s.BadRuns[first:]
}

// Unproved reports whether the subscription is serving, but its run has yet to prove healthy. That applies during a
// streak, and while it has marks on the owner's version.
func (s Standing) Unproved() bool {
	return s.Serving && s.Streak > 0 || s.TriesAgain()
}

// ProofDue returns when a serving run will have lasted for its Proof, or for MinProof before a second try.
func (s Standing) ProofDue() time.Time {
	// Return to the new version soon, because the rollout goes on replacing workers meanwhile.
	if s.NeedsSecondTry() {
		return s.Since.Add(MinProof)
	}
	return s.Since.Add(s.Proof())
}

// ProvedBy reports whether a heartbeat that lists the subscription ends its streak.
func (s Standing) ProvedBy(arrived time.Time) bool {
	return s.Serving && s.Streak > 0 && !arrived.Before(s.ProofDue())
}

// TriesAgain reports whether the subscription is serving on the version on which it has marks.
func (s Standing) TriesAgain() bool {
	return s.Marks != nil && s.Serving && s.Marks.Includes(s.Version, s.StartedAt)
}

// BackOnOld reports whether the subscription has marks, and is serving on an old version.
func (s Standing) BackOnOld() bool {
	return s.Marks != nil && s.Serving && !s.TriesAgain()
}

// NeedsSecondTry reports whether the subscription is back on an old version after the run that gave its first mark.
// Until it has a second one, the rollout goes on replacing old workers. So only later tries wait for a full contrast.
func (s Standing) NeedsSecondTry() bool {
	last := s.LastOfStreak()
	return last != nil && s.BackOnOld() && last.At.Equal(s.Marks.At[0])
}

// ClearedBy reports whether a heartbeat that lists the subscription clears its marks.
func (s Standing) ClearedBy(arrived time.Time) bool {
	// A repaired version clears its marks by lasting.
	return s.TriesAgain() && arrived.Sub(s.Since) >= s.Marks.Proof
}

// Recovery is the verdict on a streak that has ended.
type Recovery struct {
	// Onset is when the streak began. Others from about that time probably had the same cause.
	Onset time.Time
	// EndsTrial is true for a lone suspect. Its crash had another cause, which has ended.
	EndsTrial bool
}

// Prove applies a heartbeat that lists the subscription. succeeded is true if a step of this run has succeeded.
func (s Standing) Prove(arrived time.Time, succeeded bool) (_ Recovery, ended bool) {
	if s.ClearedBy(arrived) || succeeded && s.Marks != nil && s.Marks.Reshaped {
		s.Marks = nil
	}
	// One success does not show that an old version does better than the one with the marks.
	byStep := succeeded && s.Streak > 0 && s.LastOfStreak().Failed && !s.BackOnOld()
	if !byStep && !s.ProvedBy(arrived) {
		return Recovery{}, false
	}
	r := Recovery{Onset: s.StreakRuns()[0].At, EndsTrial: s.Blame() == WholeBlame}
	s.Streak = 0
	s.SignAt = time.Time{}
	s.Failures = 0
	s.RetryingSince = time.Time{}
	s.RestCount = 0
	return r, true
}
