package client

import (
	"math/rand/v2"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// firstRetry is the first wait after a failure; the next ones double.
const firstRetry = 200 * time.Millisecond

// newBackoff returns the waits after consecutive failures of a request. They double until they reach longest.
func newBackoff(longest time.Duration) *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{
		InitialInterval: firstRetry, RandomizationFactor: 0.5, Multiplier: 2, MaxInterval: longest,
	}
}

// beforeDeadline shortens a wait to at most a third of the time until a deadline, unless that has passed. So an outage
// that ends shortly before the deadline is still followed by an attempt.
func beforeDeadline(wait time.Duration, deadline time.Time) time.Duration {
	left := time.Until(deadline)
	if left <= 0 {
		return wait
	}
	share := left/4 + rand.N(left/12+1) //nolint:gosec // jitter
	return min(wait, max(share, minHeartbeatGap))
}

const (
	// briefOutage is how long a stopping worker keeps retrying during an outage. It is below the 10 s after which
	// `docker stop` kills the process.
	briefOutage = 8 * time.Second
	// briefRetry is the longest wait between retries early in an outage, because other workers may be waiting for this
	// one's work.
	briefRetry = 600 * time.Millisecond
)

// duringBriefOutage shortens a wait to about briefRetry, if the outage has lasted less than briefOutage.
func duringBriefOutage(wait time.Duration, began time.Time) time.Duration {
	if time.Since(began) >= briefOutage {
		return wait
	}
	return min(wait, briefRetry+rand.N(briefRetry/2)) //nolint:gosec // jitter
}
