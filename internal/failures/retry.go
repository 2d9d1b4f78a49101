package failures

import (
	"hash/fnv"
	"strconv"
	"time"
)

const (
	// The retry delay doubles from firstWait up to usualWait. During a long outage, the limit grows to the outage's
	// length divided by longFailure, up to longestWait.
	firstWait   = time.Second
	usualWait   = 30 * time.Second
	longFailure = 20
	longestWait = 5 * time.Minute
	// steadyAfter is how long a run must last for the retry delay to be reset.
	steadyAfter = time.Minute
	// SameCauseWindow is the time within which two failure streaks must begin to be attributed to the same cause.
	SameCauseWindow = 30 * time.Second
	// wakeWithin is how soon a subscription retries after another one with the same cause has recovered.
	wakeWithin = 2 * time.Second
	// RecoverySignAfter is how long a retry must run to suggest that an outage is over.
	RecoverySignAfter = time.Second
)

// RecordFailure records a handler's error, and returns the delay before the next attempt. The caller must then call
// Add.
func (s Status) RecordFailure(now time.Time, worker, reason string) (wait time.Duration) {
	// A run that has worked for a while starts the backoff anew.
	steady := s.Serving && now.Sub(s.Since) >= steadyAfter
	if steady {
		s.Failures = 0
	}
	if steady || s.RetryingSince.IsZero() {
		s.RetryingSince = now.UTC()
	}
	wait = s.RetryWait(s.Failures, now.Sub(s.RetryingSince))
	s.Failures++
	s.FailedOn = worker
	s.Failure = reason
	return wait
}

// RetrySoon resets the backoff of a subscription whose outage has probably ended, and returns a short random delay.
func (s Status) RetrySoon() (wait time.Duration) {
	s.Failures = 0
	return s.jitter(wakeWithin)
}

// RetryWait returns the wait after a failure. It is shortened by up to a half, so that subscriptions that fail together
// do not retry together.
func (s Status) RetryWait(earlierFailures int, failingFor time.Duration) time.Duration {
	// Retry often at first, and less often in a long outage.
	limit := min(max(usualWait, failingFor/longFailure), longestWait)
	wait := Backoff(firstWait, earlierFailures, limit)
	// Jitter keeps the retries of many subscriptions from hitting a recovering dependency together.
	return wait - s.jitter(wait/2)
}

// Backoff returns first, doubled the given number of times, but at most limit.
func Backoff(first time.Duration, times int, limit time.Duration) time.Duration {
	return min(first<<min(times, 10), limit)
}

// jitter returns a pseudo-random duration below limit. It depends only on the subscription's name and token, so the
// rules stay deterministic.
func (s Status) jitter(limit time.Duration) time.Duration {
	const steps = 1009 // a prime, so that every bit of the hash counts
	h := fnv.New32a()
	_, _ = h.Write(strconv.AppendUint([]byte(s.Subscription), s.Token, 10)) // a hash never fails
	return limit / steps * time.Duration(h.Sum32()%steps)
}
