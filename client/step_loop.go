package client

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// stepSemaphore limits the steps that run at a time.
type stepSemaphore struct {
	taken chan struct{}
	// moves counts the signs of progress of the running steps, which tell a waiting step that the queue is moving.
	moves atomic.Int64
}

// newStepSemaphore returns a semaphore for n steps, or nil if n sets no limit.
func newStepSemaphore(n int) *stepSemaphore {
	if n <= 0 {
		return nil
	}
	return &stepSemaphore{taken: make(chan struct{}, n)}
}

// stepLoop runs the steps of one subscription. Its mutable fields are guarded by the worker's mutex.
type stepLoop struct {
	*Share

	opts   StepOptions
	slots  *stepSemaphore
	once   Handler
	record *stepRecord

	// A step waits until wakeAt, is then queued for a free slot, and is stepping while it runs.
	wakeAt           time.Time
	queued, stepping bool
	seenMoves        int64
	// toldAt is when a success was last queued to be reported.
	toldAt      time.Time
	spins       int
	spinWarning *sync.Once
}

// attempt is the state at the start of one step.
type attempt struct {
	began time.Time
	// extra is the number of the operator's request for an extra step that this step fulfils.
	extra    int64
	value    string
	position int64
}

func (l *stepLoop) run(ctx context.Context) error {
	if _, err := l.Own(ctx); err != nil {
		return err
	}
	if err := l.withCheckpoint(l.initSchedule); err != nil {
		return err
	}
	l.Ready()
	for l.awaitTime(ctx) && l.awaitSlot(ctx) {
		a, err := l.runStep(ctx)
		switch {
		case a == nil:
		case ctx.Err() != nil: // a cancelled step is not a success, and has not used up its period
			l.locked(func() { l.recordCancelled(a, err) })
			return err
		case err == nil:
			l.locked(func() { l.recordSuccess(a) })
		case !l.shouldRetry(ctx, err):
			return err
		}
	}
	return nil
}

func (l *stepLoop) logger() *slog.Logger {
	if l.w == nil {
		return slog.New(slog.DiscardHandler)
	}
	return l.w.opts.Logger.With("subscription", l.Subscription)
}

// initSchedule continues the schedule of earlier owners. It reports the due time at once, so that restarts
// cannot keep postponing a first step. The caller must hold the worker's mutex.
func (l *stepLoop) initSchedule(c *checkpoint) {
	r := &c.step
	l.loop = l
	l.record = r
	r.continueSchedule(l.opts, c.steppedAt)
	if isFirst := r.every > 0 && r.due.IsZero(); isFirst {
		r.due = time.Now()
		if l.w != nil {
			r.due = r.due.Add(l.w.shares.firsts.delay(r.every, c.steppedAt))
		}
		c.beginPeriod(r.due.Add(-r.every))
	}
	r.place = r.due
	l.wakeAt = r.due
	l.countReport()
	l.unproved = r.errors > 0 || !r.due.After(time.Now())
	l.queueReport(gathered)
}

// queueReport schedules the step's record to be sent. The caller must hold the worker's mutex.
func (l *stepLoop) queueReport(pace time.Duration) {
	l.checkpoint.markChanged()
	l.sendCheckpointSoon(l.checkpoint, pace)
}

// alignedWait returns the time until a step is due. A long wait is rounded up to a tenth of a second, so that many
// steps wake together, because waking the process costs more than most steps.
func alignedWait(until time.Time) time.Duration {
	const long, grid = 5 * time.Second, time.Second / 10
	wait := time.Until(until)
	if wait < long {
		return wait
	}
	return wait + (grid-time.Duration(until.Nanosecond())%grid)%grid
}

// awaitTime waits until a step is due, or an operator asks for one.
func (l *stepLoop) awaitTime(ctx context.Context) (goesOn bool) {
	timer := time.NewTimer(alignedWait(l.wakeAt))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.record.wake:
		l.locked(func() { l.wakeAt = time.Now() })
	case <-l.asked:
	case <-ctx.Done():
	}
	return ctx.Err() == nil && !isClosed(l.asked)
}

func (l *stepLoop) awaitSlot(ctx context.Context) (taken bool) {
	if l.slots == nil {
		return true
	}
	l.locked(func() { l.queued = true })
	defer l.locked(func() { l.queued = false })
	select {
	case l.slots.taken <- struct{}{}:
		return true
	case <-l.asked:
	case <-ctx.Done():
	}
	return false
}

// isWaitingNormally reports whether the step has a good reason not to be running: it is not due yet, or it waits for
// one of the Options.AtOnce slots while other steps keep getting theirs. Waiting for a slot for longer than one period
// is not normal. The caller must hold the worker's mutex.
func (l *stepLoop) isWaitingNormally() bool {
	if !l.queued {
		return time.Now().Before(l.wakeAt)
	}
	before := l.seenMoves
	l.seenMoves = l.slots.moves.Load()
	return l.seenMoves != before && (l.record.every == 0 || time.Since(l.wakeAt) < l.record.every)
}

// runStep runs one step, and frees its slot. The attempt is nil if the handler was asked to stop first.
func (l *stepLoop) runStep(ctx context.Context) (a *attempt, err error) {
	if l.slots != nil {
		defer func() { <-l.slots.taken }()
	}
	l.locked(func() { a = l.beginAttempt() })
	if a == nil {
		return nil, nil
	}
	defer l.locked(func() { l.stepping = false })
	limited := ctx
	if l.opts.Timeout > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, l.opts.Timeout)
		defer cancel()
	}
	if l.w == nil {
		err = l.once(limited, l.Share)
	} else {
		err = l.w.callWithRecover(l.Subscription, func() error { return l.once(limited, l.Share) })
	}
	if limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("the step has timed out after %s", l.opts.Timeout)
	}
	return a, err
}

// beginAttempt marks the start of a step, or returns nil if the handler was asked to stop. The caller must hold the
// worker's mutex.
func (l *stepLoop) beginAttempt() *attempt {
	if isClosed(l.asked) {
		return nil
	}
	select {
	case <-l.record.wake: // this step fulfils the request for an extra step
	default:
	}
	l.stepping = true
	l.nextIn = nil
	l.countReport()
	return &attempt{began: time.Now(), extra: l.record.extraAsked, value: l.checkpoint.value, position: l.position()}
}

func (l *stepLoop) position() int64 { return *cmp.Or(l.work.Position, new(int64)) }
