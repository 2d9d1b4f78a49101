package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

// DefaultStepGrace is how long a planned stop waits for a running step, unless Options.Grace is set.
const DefaultStepGrace = 10 * time.Second

// StepOptions say when the steps of a subscription run.
type StepOptions struct {
	// Every is the time from the start of one step to the start of the next, also across owners. First steps are spread
	// over it, and missed ones are not made up. With 0, the next step follows at once.
	Every time.Duration
	// AtOnce is the most steps of this handler that run at a time. With 0, Options.AtOnce applies.
	AtOnce int
}

// Step returns a handler that calls step again and again. It gets the last checkpoint, or T's zero value, and returns
// the next. A planned stop waits for the running step, so only a crash repeats one. After an error, the run has failed,
// and the service starts it again from the last checkpoint.
func Step[T any](o StepOptions, step func(ctx context.Context, share *Share, last T) (next T, err error)) Handler {
	slots := newSlots(o.AtOnce)
	once := func(ctx context.Context, share *Share) error {
		var last T
		if _, err := share.Checkpoint(&last); err != nil {
			return err
		}
		before, _ := encodeCheckpoint(last) // if that fails, the result is saved in any case
		var stored string
		share.locked(func() { stored = share.checkpoint.value })
		next, err := step(ctx, share, last)
		if err != nil {
			return err
		}
		after, err := encodeCheckpoint(next)
		if err != nil {
			return err
		}
		return share.withCheckpoint(func(c *checkpoint) {
			if after != before || c.value != stored { // the step may have called Save
				c.save(after)
			}
		})
	}
	return func(ctx context.Context, share *Share) error {
		loop := stepLoop{Share: share, every: o.Every, slots: slots, once: once}
		if slots == nil && share.w != nil {
			loop.slots = share.w.shares.slots
		}
		return loop.run(ctx)
	}
}

// newSlots returns nil for no limit.
func newSlots(n int) chan struct{} {
	if n <= 0 {
		return nil
	}
	return make(chan struct{}, n)
}

// stepLoop runs the steps of one share.
type stepLoop struct {
	*Share

	every time.Duration
	slots chan struct{}
	once  Handler
}

func (l *stepLoop) run(ctx context.Context) error {
	if _, err := l.Own(ctx); err != nil {
		return err
	}
	if !l.awaitCheckpoints(ctx) {
		return nil
	}
	due := l.firstDue()
	l.locked(func() {
		l.grace = orElse(l.grace, DefaultStepGrace)
		l.unproved = !due.After(time.Now())
	})
	l.Ready()
	for l.awaitTurn(ctx, due) {
		began := time.Now()
		if err := l.inSlot(ctx); err != nil {
			return err
		}
		l.locked(func() {
			l.unproved = false
			l.countReport()
			if l.every > 0 && ctx.Err() == nil { // a step that was cut short has not used up its period
				l.noteStep(began)
			}
		})
		due = began.Add(l.every)
	}
	return nil
}

// awaitCheckpoints keeps a step from starting from nothing on an older service. Meanwhile it does not count as served.
func (l *stepLoop) awaitCheckpoints(ctx context.Context) (goesOn bool) {
	missing := func() bool { return errors.Is(l.withCheckpoint(func(*checkpoint) {}), ErrNoCheckpoints) }
	if missing() {
		l.w.opts.Logger.Warn("this version of coordsvc keeps no checkpoints; upgrade the service, and the step starts",
			"subscription", l.Subscription)
		l.locked(func() {
			l.starting = true
			l.w.followOne(l.Subscription)
		})
	}
	for missing() {
		if !l.Sleep(ctx, time.Second) {
			return false
		}
	}
	return true
}

// firstDue gives a subscription without a schedule a random one. That is stored, so that restarts cannot put it off.
func (l *stepLoop) firstDue() (due time.Time) {
	l.locked(func() {
		if l.every <= 0 {
			return
		}
		if l.checkpoint.steppedAt.IsZero() {
			l.noteStep(time.Now().Add(-rand.N(l.every))) //nolint:gosec // no secret
		}
		due = l.checkpoint.steppedAt.Add(l.every)
	})
	return due
}

// noteStep needs the lock.
func (l *stepLoop) noteStep(began time.Time) {
	c := l.checkpoint
	c.steppedAt = began
	c.hasStepped = true
	c.sequence++
	l.hurryCheckpoint(c)
}

// awaitTurn waits until a step is due, and takes a slot for it.
func (l *stepLoop) awaitTurn(ctx context.Context, due time.Time) (goesOn bool) {
	l.locked(func() { l.idle = true })
	defer l.locked(func() { l.idle = false })
	goesOn = l.Sleep(ctx, time.Until(due))
	if !goesOn || l.slots == nil {
		return goesOn
	}
	select {
	case l.slots <- struct{}{}:
		return true
	case <-l.asked:
	case <-ctx.Done():
	}
	return false
}

func (l *stepLoop) inSlot(ctx context.Context) error {
	if l.slots != nil {
		defer func() { <-l.slots }()
	}
	return l.once(ctx, l.Share)
}
