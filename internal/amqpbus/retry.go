package amqpbus

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// pause waits for d or the end of ctx.
func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// jittered is half to the whole of d, so that replicas do not all come at once.
func jittered(d time.Duration) time.Duration {
	return d/2 + time.Duration(rand.Int64N(int64(d/2)+1)) //nolint:gosec // a pause, no secret
}

// retries returns waits that double from RetryMin to RetryMax.
func (b *Bus) retries() *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{
		InitialInterval: b.options.RetryMin, MaxInterval: b.options.RetryMax, Multiplier: 2,
	}
}
