package failures

import (
	"hash/fnv"
	"strconv"
	"time"
)

const (
	// The wait after a failure doubles from firstWait up to usualWait. After a long time of failing, its limit is that
	// time divided by longFailure, up to longestWait.
	firstWait   = time.Second
	usualWait   = 30 * time.Second
	longFailure = 20
	longestWait = 5 * time.Minute
	// steadyAfter is how long a run must last so that its failure has the first wait again.
	steadyAfter = time.Minute
	// SameCause is how close together streaks begin if they probably have one cause.
	SameCauseWindow = 30 * time.Second
	// wakeWithin is how soon a subscription retries after another one with the same cause has recovered.
	wakeWithin = 2 * time.Second
	// SignAfter is the shortest run that suggests the end of an outage.
	RecoverySignAfter = time.Second
)

// Fail notes a handler's error, and returns the wait before the next try. The caller then adds the run.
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

// Wake returns the wait of a subscription whose cause has probably ended. Its doubling starts anew.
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

// Doubled doubles a wait so many times, up to a limit.
func Backoff(first time.Duration, times int, limit time.Duration) time.Duration {
	return min(first<<min(times, 10), limit)
}

// jitter returns a time below most that depends only on the subscription's name and token.
func (s Status) jitter(limit time.Duration) time.Duration {
	const steps = 1009 // a prime, so that every bit of the hash counts
	h := fnv.New32a()
	_, _ = h.Write(strconv.AppendUint([]byte(s.Subscription), s.Token, 10)) // a hash never fails
	return limit / steps * time.Duration(h.Sum32()%steps)
}
