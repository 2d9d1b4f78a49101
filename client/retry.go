package client

import (
	"math/rand/v2"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// firstRetry is the first wait after a failure; the next ones double.
const firstRetry = 200 * time.Millisecond

// retries returns the waits after consecutive failures of a request. They double until they reach longest.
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
	// briefOutage is an outage that an orderly stop outlasts. `docker stop` waits 10 s.
	briefOutage = 8 * time.Second
	// briefRetry is the longest wait during such an outage, because work may be waiting for this worker.
	briefRetry = 600 * time.Millisecond
)

// duringBriefOutage shortens a wait while an outage is still brief.
func duringBriefOutage(wait time.Duration, began time.Time) time.Duration {
	if time.Since(began) >= briefOutage {
		return wait
	}
	return min(wait, briefRetry+rand.N(briefRetry/2)) //nolint:gosec // jitter
}
