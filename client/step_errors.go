package client

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	// retriesInPlace is how many errors in a row a step may have before its run fails.
	retriesInPlace = 2
	// longestRetryWait applies while the service does not answer.
	longestRetryWait = 30 * time.Second
)

// noteErrors sets the count of errors in a row. It needs the lock.
func (l *stepLoop) noteErrors(count int64) {
	c := l.checkpoint
	if count == c.errors {
		return
	}
	c.errors = count
	c.hasErred = true
	c.sequence++
	l.hurryCheckpoint(c)
}

// afterError returns when to try a failed step again, or false if its run ends. Only the service can start another run,
// so a run fails only once the service has confirmed the count.
func (l *stepLoop) afterError(ctx context.Context, failure error) (due time.Time, retries bool) {
	if l.w == nil || isClosed(l.asked) {
		return due, false
	}
	var count int64
	l.locked(func() {
		count = l.checkpoint.errors + 1
		l.noteErrors(count)
	})
	wait := min(time.Second<<min(count-1, 5), longestRetryWait)
	wait -= rand.N(wait / 4) //nolint:gosec // no secret
	due = time.Now().Add(wait)
	if count > retriesInPlace && l.isConfirmedBy(ctx, due) {
		return due, false
	}
	l.w.opts.Logger.Warn("step failed; retrying", "subscription", l.Subscription, "errors", count, "error", failure)
	return due, true
}

// isConfirmedBy waits for the service's answer to the newest save, until a deadline or a stop.
func (l *stepLoop) isConfirmedBy(ctx context.Context, deadline time.Time) bool {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for {
		var c checkpoint
		l.locked(func() { c = *l.checkpoint })
		if !c.unsettled() {
			return true
		}
		select {
		case <-c.answered:
		case <-l.asked:
			return false
		case <-ctx.Done():
			return false
		}
	}
}
