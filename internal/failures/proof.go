package failures

import (
	"slices"
	"time"
)

const (
	// MinProof is the shortest time for which a run must last to end a streak.
	MinHealthyRun = 10 * time.Second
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
func (h *History) TimeToProveHealthy() time.Duration {
	last := &h.BadRuns[len(h.BadRuns)-1]
	first := slices.IndexFunc(h.BadRuns, func(run BadRun) bool { return last.At.Sub(run.At) < LoopWindow })
	proof := MinHealthyRun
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
type Status struct {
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
func (s Status) FailedAttempts() []BadRun {
	first := len(s.BadRuns) - s.Streak
	for s.Streak == 0 && first > 0 && s.BadRuns[first-1].Preparing && s.BadRuns[first-1].Token >= s.Token {
		first--
	}
	return s.BadRuns[first:]
}

// Unproved reports whether the subscription is serving, but its run has yet to prove healthy. That applies during a
// streak, and while it has marks on the owner's version.
func (s Status) Unproved() bool {
	return s.Serving && s.Streak > 0 || s.RetriesNewVersion()
}

// ProofDue returns when a serving run will have lasted for its Proof, or for MinProof before a second try.
func (s Status) HealthyAt() time.Time {
	// Return to the new version soon, because the rollout goes on replacing workers meanwhile.
	if s.NeedsSecondTry() {
		return s.Since.Add(MinHealthyRun)
	}
	return s.Since.Add(s.TimeToProveHealthy())
}

// ProvedBy reports whether a heartbeat that lists the subscription ends its streak.
func (s Status) ProvedHealthyBy(arrived time.Time) bool {
	return s.Serving && s.Streak > 0 && !arrived.Before(s.HealthyAt())
}

// TriesAgain reports whether the subscription is serving on the version on which it has marks.
func (s Status) RetriesNewVersion() bool {
	return s.VersionFailures != nil && s.Serving && s.VersionFailures.Includes(s.Version, s.StartedAt)
}

// BackOnOld reports whether the subscription has marks, and is serving on an old version.
func (s Status) BackOnOldVersion() bool {
	return s.VersionFailures != nil && s.Serving && !s.RetriesNewVersion()
}

// NeedsSecondTry reports whether the subscription is back on an old version after the run that gave its first mark.
// Until it has a second one, the rollout goes on replacing old workers. So only later tries wait for a full contrast.
func (s Status) NeedsSecondTry() bool {
	last := s.LastOfStreak()
	return last != nil && s.BackOnOldVersion() && last.At.Equal(s.VersionFailures.At[0])
}

// ClearedBy reports whether a heartbeat that lists the subscription clears its marks.
func (s Status) NewVersionClearedBy(arrived time.Time) bool {
	// A repaired version clears its marks by lasting.
	return s.RetriesNewVersion() && arrived.Sub(s.Since) >= s.VersionFailures.Proof
}

// Recovery is the verdict on a streak that has ended.
type Recovery struct {
	// Onset is when the streak began. Others from about that time probably had the same cause.
	Onset time.Time
	// EndsTrial is true for a lone suspect. Its crash had another cause, which has ended.
	EndsTrial bool
}

// Prove applies a heartbeat that lists the subscription. succeeded is true if a step of this run has succeeded.
func (s Status) ApplyHeartbeat(arrived time.Time, succeeded bool) (_ Recovery, ended bool) {
	if s.NewVersionClearedBy(arrived) || succeeded && s.VersionFailures != nil && s.VersionFailures.Reshaped {
		s.VersionFailures = nil
	}
	// One success does not show that an old version does better than the one with the marks.
	byStep := succeeded && s.Streak > 0 && s.LastOfStreak().Failed && !s.BackOnOldVersion()
	if !byStep && !s.ProvedHealthyBy(arrived) {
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
