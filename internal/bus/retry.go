package bus

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// SleepWithJitter waits for a random time between d/2 and d, so that replicas do not retry together. It returns false
// if ctx has ended.
func SleepWithJitter(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d/2 + rand.N(d/2+1)) //nolint:gosec // a pause, no secret
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// newBackOff returns a backoff that doubles from RetryMin to RetryMax.
func (c *Core) newBackOff() *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{
		InitialInterval: c.options.RetryMin, MaxInterval: c.options.RetryMax, Multiplier: 2,
	}
}

// Reconnect calls connect repeatedly until ctx ends. Each call blocks as long as its connection lasts, and its error is
// passed to ended. The delay between calls grows, and is reset after a connection that lasted.
func (c *Core) Reconnect(
	ctx context.Context, connect func(context.Context) (worked bool, err error), ended func(error),
) {
	retry := c.newBackOff()
	for ctx.Err() == nil {
		began := time.Now()
		worked, err := connect(ctx)
		if ctx.Err() != nil {
			break
		}
		if worked {
			c.Counts.ConnectionsLost.Add(1)
		}
		if worked && time.Since(began) > c.options.RetryMax {
			retry.Reset()
		}
		ended(err)
		SleepWithJitter(ctx, retry.NextBackOff())
	}
	ended(ErrStopped)
}

// Await runs call, and returns its result or ctx's error, whichever comes first. Broker clients do not always respect
// their context, so the call may continue until its connection is closed.
func Await(ctx context.Context, call func() error) error {
	response := make(chan error, 1)
	go func() { response <- call() }()
	select {
	case err := <-response:
		if err == nil || ctx.Err() == nil {
			return err
		}
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}
