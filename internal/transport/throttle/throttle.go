// Package throttle repeats a request that a busy server has refused without executing it. Such a server is not down.
package throttle

import (
	"cmp"
	"context"
	"time"
)

const (
	// usualPause is the first delay before a retry if the server does not ask for one.
	usualPause = 50 * time.Millisecond
	// defaultTimeout applies to a request without a deadline.
	defaultTimeout = 10 * time.Second
	// minTries is how many attempts must fit before the deadline, even if the server asks for longer pauses. Kubernetes
	// asks for a second or more, and a lease could expire meanwhile.
	minTries = 20
)

// Repeat calls try until it is not refused, or until the deadline of ctx leaves no time for another call. try returns
// the pause that the server has asked for, or 0.
func Repeat(ctx context.Context, try func() (refused bool, asked time.Duration)) {
	deadline, has := ctx.Deadline()
	if !has {
		deadline = time.Now().Add(defaultTimeout)
	}
	longest := time.Until(deadline) / minTries
	for unasked := usualPause; ; unasked = min(2*unasked, longest) {
		refused, asked := try()
		pause := min(cmp.Or(asked, unasked), longest)
		// Stop early, so that the caller gets the server's error instead of a timeout.
		if !refused || time.Until(deadline) < 2*pause {
			return
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// Call is like Repeat, for a server that signals with an error that it is busy. It returns the last error.
func Call(ctx context.Context, isRefusal func(error) bool, call func() error) (err error) {
	Repeat(ctx, func() (bool, time.Duration) {
		err = call()
		return err != nil && isRefusal(err), 0
	})
	return err
}
