package client

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	// retriesInPlace is how many errors in a row are retried on this worker before the run fails.
	retriesInPlace = 2
	// longestRetryWait limits the delay between retries of a step while the service is unreachable.
	longestRetryWait = 30 * time.Second
	// quietSuccesses is how often a step without a period reports its successes if they change nothing.
	quietSuccesses = time.Minute
	// A warning is logged after spinsToWarn steps in a row that made no progress and took less than spinTime.
	spinsToWarn = 100
	spinTime    = 50 * time.Millisecond
)

// recordSuccess updates the schedule and the results after a successful step. The caller must hold the worker's mutex.
func (l *stepLoop) recordSuccess(a *attempt) {
	r := l.record
	awaited := r.succeeded == 0 || r.errors > 0 || a.extra > r.extraDone || l.nextIn != nil
	pace := routine
	if r.errors > 0 || a.extra > r.extraDone {
		pace = gathered
	}
	r.succeeded++
	r.succeededAt = time.Now()
	r.took = time.Since(a.began)
	r.errors = 0
	r.extraDone = a.extra
	if !a.began.Before(r.due) { // an operator's extra step does not change the schedule
		r.due = r.advanceSchedule(a.began)
		if r.every > 0 {
			l.checkpoint.beginPeriod(a.began)
		}
	}
	if l.nextIn != nil {
		l.applyNextIn()
	}
	l.wakeAt = r.due
	l.unproved = false
	if r.every > 0 || awaited || time.Since(l.toldAt) >= quietSuccesses {
		l.toldAt = time.Now()
		l.queueReport(pace)
	}
	l.warnOfSpinning(a)
}

// applyNextIn sets the due time that the step has chosen with Share.NextIn.
func (l *stepLoop) applyNextIn() {
	l.record.due = time.Now().Add(*l.nextIn)
	const year = 366 * 24 * time.Hour
	if *l.nextIn > year {
		l.logger().Warn("the next step is over a year away; give a delay, not a time", "due", l.record.due)
	}
}

func (l *stepLoop) warnOfSpinning(a *attempt) {
	l.spins++
	advanced := l.checkpoint.value != a.value || l.position() != a.position
	if advanced || !l.record.due.IsZero() || l.record.took >= spinTime {
		l.spins = 0
	}
	if l.spins == spinsToWarn {
		l.spinWarning.Do(func() {
			l.logger().Warn("step repeats without a pause or progress; set StepOptions.Every, or call Share.NextIn")
		})
	}
}

// recordCancelled logs and reports that a stop has cut a step, unless the step has still returned a new checkpoint. The
// caller must hold the worker's mutex.
func (l *stepLoop) recordCancelled(a *attempt, failure error) {
	if hasResult := failure == nil && l.checkpoint.value != a.value; hasResult || l.limitedBy == "" {
		return
	}
	l.logger().Warn("step was cut, and will be repeated", "by", l.limitedBy)
	l.record.cutBy = l.limitedBy
	l.queueReport(atOnce)
}

// shouldRetry records a step's error, and reports whether the step is retried on this worker. The run fails only once
// the service has confirmed the error count, because only the service can start another run.
func (l *stepLoop) shouldRetry(ctx context.Context, failure error) bool {
	l.locked(func() { l.recordError(failure) })
	if l.w == nil || isClosed(l.asked) {
		return false
	}
	if l.record.errors > retriesInPlace && l.awaitConfirmation(ctx, l.wakeAt) {
		return false
	}
	l.logger().Warn("step failed; retrying", "errors", l.record.errors, "error", failure)
	return true
}

func (l *stepLoop) recordError(failure error) {
	r := l.record
	r.failed++
	r.errors++
	r.lastError = clipReason(failure.Error())
	r.errorAt = time.Now()
	wait := min(time.Second<<min(r.errors-1, 5), longestRetryWait)
	wait -= rand.N(wait / 4) //nolint:gosec // no secret
	l.wakeAt = time.Now().Add(wait)
	if l.nextIn != nil && *l.nextIn > wait {
		l.applyNextIn()
		l.wakeAt = r.due
	}
	l.queueReport(gathered)
}

// awaitConfirmation waits for the service to confirm the newest save. It returns false if the deadline passes or the
// handler is asked to stop.
func (l *stepLoop) awaitConfirmation(ctx context.Context, deadline time.Time) bool {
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
