package failures

import (
	"slices"
	"time"
)

const (
	// MinHealthyRun is the shortest time for which a run must last to count as healthy, which ends a failure streak.
	MinHealthyRun = 10 * time.Second
	// A run that lasted longer than longRun was no part of a crash loop.
	longRun = 5 * time.Minute
	// LoopWindow is how long a failed or crashed run remains relevant. Older ones no longer lengthen the time that a
	// run needs to prove healthy.
	LoopWindow = 10 * time.Minute
	// longestTrial decides which subscriptions are tested in isolation after a crash: only those whose
	// TimeToProveHealthy is at most this long. Half of the suspects may be stopped while the other half is tested, so a
	// longer test would cost more downtime than the crashes do.
	longestTrial = time.Minute
)

// TimeToProveHealthy returns how long a run must last to count as healthy: twice as long as the longest recent bad run,
// and at least MinHealthyRun. It ignores runs longer than longRun, and crashes that another subscription caused. If
// there are several recent bad runs, it also ignores the first, which was healthy until the fault began. BadRuns must
// not be empty.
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

// Status combines a subscription's failure history with its current run.
type Status struct {
	*History

	Subscription string
	Token        uint64
	// Since is when the run began to serve, if it is Serving.
	Serving bool
	Since   time.Time
	// Version and StartedAt identify the version of the current owner, as in BadRun.
	Version   string
	StartedAt time.Time
}

// FailedAttempts returns the bad runs whose workers the next placement should avoid: those of the streak, or else the
// failed preloads since the newest grant.
func (s Status) FailedAttempts() []BadRun {
	first := len(s.BadRuns) - s.Streak
	for s.Streak == 0 && first > 0 && s.BadRuns[first-1].Preparing && s.BadRuns[first-1].Token >= s.Token {
		first--
	}
	return s.BadRuns[first:]
}

// Unproved reports whether the subscription is serving, but has not yet run long enough to count as healthy. That
// applies during a streak, and while it retries a version on which it has failed.
func (s Status) Unproved() bool {
	return s.Serving && s.Streak > 0 || s.RetriesNewVersion()
}

// HealthyAt returns when the current run will have lasted long enough to count as healthy. If a second try of the new
// version is pending, that takes only MinHealthyRun.
func (s Status) HealthyAt() time.Time {
	// Return to the new version soon, because the rollout goes on replacing workers meanwhile.
	if s.NeedsSecondTry() {
		return s.Since.Add(MinHealthyRun)
	}
	return s.Since.Add(s.TimeToProveHealthy())
}

// ProvedHealthyBy reports whether a heartbeat that arrived at the given time, and lists the subscription, ends its
// failure streak.
func (s Status) ProvedHealthyBy(arrived time.Time) bool {
	return s.Serving && s.Streak > 0 && !arrived.Before(s.HealthyAt())
}

// RetriesNewVersion reports whether the subscription is serving on the new version, on which it has failed before.
func (s Status) RetriesNewVersion() bool {
	return s.VersionFailures != nil && s.Serving && s.VersionFailures.Includes(s.Version, s.StartedAt)
}

// BackOnOldVersion reports whether the subscription has failed on the new version, and is now serving on an old one.
func (s Status) BackOnOldVersion() bool {
	return s.VersionFailures != nil && s.Serving && !s.RetriesNewVersion()
}

// NeedsSecondTry reports whether the subscription is back on an old version after its first failure on the new one. The
// rollout keeps replacing old workers until a second failure, so the second try must come quickly.
func (s Status) NeedsSecondTry() bool {
	last := s.LastOfStreak()
	return last != nil && s.BackOnOldVersion() && last.At.Equal(s.VersionFailures.At[0])
}

// NewVersionClearedBy reports whether a heartbeat that arrived at the given time shows that the subscription now works
// on the new version.
func (s Status) NewVersionClearedBy(arrived time.Time) bool {
	// A run that lasts long enough shows that the version was repaired.
	return s.RetriesNewVersion() && arrived.Sub(s.Since) >= s.VersionFailures.Proof
}

// Recovery describes a failure streak that has just ended.
type Recovery struct {
	// Onset is when the streak began. Other streaks that began at about that time probably had the same cause.
	Onset time.Time
	// EndsTrial is true if the subscription was the only suspect of a crash. Since it works now, the crash had another
	// cause.
	EndsTrial bool
}

// ApplyHeartbeat updates the history for a heartbeat that lists the subscription, and reports whether the failure
// streak has ended. succeeded is true if a step of this run has succeeded.
func (s Status) ApplyHeartbeat(arrived time.Time, succeeded bool) (_ Recovery, ended bool) {
	if s.NewVersionClearedBy(arrived) || succeeded && s.VersionFailures != nil && s.VersionFailures.Reshaped {
		s.VersionFailures = nil
	}
	// One successful step is not enough to show that the old version works better than the new one.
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
