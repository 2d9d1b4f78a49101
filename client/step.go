package client

import (
	"cmp"
	"context"
	"reflect"
	"sync"
	"time"
)

// DefaultStepGrace is how long a planned stop waits for a running step, unless Options.Grace is set. Balancing waits
// longer, and so does a drain with a DrainTimeout above the default.
const DefaultStepGrace = 10 * time.Second

// StepOptions say when the steps of a subscription run.
type StepOptions struct {
	// Every is the time from the start of one step to the start of the next, also across owners. A first step runs at
	// once, but many are spread over one period. Missed ones are not made up. With 0, the next step follows at once.
	Every time.Duration
	// AtOnce is the most steps of this handler that run at a time. With 0, Options.AtOnce applies.
	AtOnce int
	// Timeout ends the context of a step, which then counts as failed. 0 is no limit.
	Timeout time.Duration
}

// Step returns a handler that calls step again and again. It gets the last checkpoint, or T's zero value, and returns
// the next. A planned stop waits for the running step, so only a crash repeats one. A step that fails is retried here
// twice. From the third error in a row on, the run fails, and the service starts it again from the last checkpoint.
func Step[T any](o StepOptions, step func(ctx context.Context, share *Share, last T) (next T, err error)) Handler {
	slots := newStepSemaphore(o.AtOnce)
	once := withResultSaved(step)
	warning := new(sync.Once)
	return func(ctx context.Context, share *Share) error {
		loop := stepLoop{Share: share, opts: o, slots: slots, once: once, spinWarning: warning}
		if slots == nil && share.w != nil {
			loop.slots = share.w.shares.slots
		}
		return loop.run(ctx)
	}
}

func withResultSaved[T any](step func(context.Context, *Share, T) (T, error)) Handler {
	return func(ctx context.Context, share *Share) error {
		var last T
		if _, err := share.Checkpoint(&last); err != nil {
			return err
		}
		before, _ := encodeCheckpoint(last) // if this fails, the result is saved in any case
		var stored string
		share.locked(func() { stored = share.checkpoint.value })
		next, err := step(ctx, share, last)
		if err != nil {
			return err
		}
		after, err := encodeCheckpoint(next)
		if err == nil {
			err = checkComesBack(reflect.ValueOf(&next).Elem(), "checkpoint", false)
		}
		if err != nil {
			return err
		}
		return share.withCheckpoint(func(c *checkpoint) {
			if after != before || c.value != stored { // the step may have called Save
				c.save(after)
			}
		})
	}
}

// NextIn lets the running step choose when the next one begins, counted from its own end. That holds also across
// owners, and if the step fails. Use 0 for a backlog.
func (s *Share) NextIn(d time.Duration) { s.locked(func() { s.nextIn = new(max(d, 0)) }) }

// StepResult is the result of TryStep: what one step passes on to the next.
type StepResult[T any] struct {
	Checkpoint T
	// NextIn is nil unless the step has called Share.NextIn.
	NextIn *time.Duration
}

// TryStep runs one step in a test, without a service. Pass a share such as &Share{Config: `{"url": "…"}`}. Both
// checkpoints pass through JSON, as they do between owners.
func TryStep[T any](
	ctx context.Context, share *Share, last T, step func(ctx context.Context, share *Share, last T) (next T, err error),
) (StepResult[T], error) {
	var result StepResult[T]
	if err := share.Save(last); err != nil {
		return result, err
	}
	share.nextIn = nil
	failure := withResultSaved(step)(ctx, share)
	result.NextIn = share.nextIn
	_, err := share.Checkpoint(&result.Checkpoint)
	return result, cmp.Or(failure, err)
}
