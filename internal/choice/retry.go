package choice

import (
	"hash/fnv"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// The wait after a failure doubles from firstWait up to usualWait. After a long time of failing, its limit is that
	// time divided by longFailure, up to longestWait.
	firstWait   = time.Second
	usualWait   = 30 * time.Second
	longFailure = 20
	longestWait = 5 * time.Minute
	// SteadyAfter is how long a run must last so that its failure has the first wait again.
	SteadyAfter = time.Minute
	// SameCause is how close together streaks begin if they probably have one cause.
	SameCause = 30 * time.Second
	// wakeWithin is how soon a subscription retries after another one with the same cause has recovered.
	wakeWithin = 2 * time.Second
	// SignAfter is the shortest run that suggests the end of an outage.
	SignAfter = time.Second
)

// RetryWait returns the wait after a failure. It is shortened by up to a half, so that subscriptions that fail together
// do not retry together.
func RetryWait(x *state.Placement, earlierFailures int, failingFor time.Duration) time.Duration {
	limit := min(max(usualWait, failingFor/longFailure), longestWait)
	wait := doubled(firstWait, earlierFailures, limit)
	return wait - jitter(x, wait/2)
}

// WakeWait returns the wait of a subscription whose cause has probably ended.
func WakeWait(x *state.Placement) time.Duration { return jitter(x, wakeWithin) }

func doubled(first time.Duration, times int, limit time.Duration) time.Duration {
	return min(first<<min(times, 10), limit)
}

// jitter returns a time below most that depends only on the subscription's name and token.
func jitter(x *state.Placement, most time.Duration) time.Duration {
	const steps = 1009 // a prime, so that every bit of the hash counts
	h := fnv.New32a()
	_, _ = h.Write(strconv.AppendUint([]byte(x.Subscription), x.Token, 10)) // a hash never fails
	return most / steps * time.Duration(h.Sum32()%steps)
}
