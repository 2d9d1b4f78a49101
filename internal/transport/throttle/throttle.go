// Package throttle repeats a request that a busy server has refused without executing it. Such a server is not down.
package throttle

import (
	"cmp"
	"context"
	"time"
)

const (
	// usualPause applies if the server names none.
	usualPause = 50 * time.Millisecond
	// defaultTimeout applies to a request without a deadline.
	defaultTimeout = 10 * time.Second
	// minTries shortens the server's pause. Kubernetes asks for a second or more, and a lease would end meanwhile.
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

// Call is Repeat for a server that refuses with an error. It returns the last result.
func Call(ctx context.Context, isRefusal func(error) bool, call func() error) (err error) {
	Repeat(ctx, func() (bool, time.Duration) {
		err = call()
		return err != nil && isRefusal(err), 0
	})
	return err
}
