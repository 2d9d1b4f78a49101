package client

import (
	"math/rand/v2"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// stepRecord has the schedule and the results of one subscription's steps under one grant. It is sent together with the
// checkpoint.
type stepRecord struct {
	// inherited is true if the grant came with a record from an earlier owner. begun is true once a step handler uses
	// this record.
	inherited, begun bool
	every, timeout   time.Duration
	// due is when the next step runs. It advances only after a success, or with Share.NextIn. place is the next due
	// time according to the period alone.
	due, place time.Time
	// errors counts the failed steps in a row, also of earlier owners.
	succeeded, failed, errors int64
	succeededAt, errorAt      time.Time
	took                      time.Duration
	lastError                 string
	// An operator's request for an extra step is open while extraAsked is above extraDone. wake then ends the wait for
	// the due time.
	extraAsked, extraDone int64
	wake                  chan struct{}
	// stopBy is when a stop will cancel the running step. After that, cutBy names the setting that imposed the limit.
	stopBy time.Time
	cutBy  string
}

func inheritStep(granted *rest.GrantedStep) stepRecord {
	r := stepRecord{wake: make(chan struct{}, 1), inherited: granted != nil}
	if granted == nil {
		return r
	}
	r.every = seconds(granted.EverySeconds)
	r.errors = granted.Errors
	if granted.DueInSeconds != nil {
		r.due = time.Now().Add(seconds(*granted.DueInSeconds))
	}
	return r
}

func (r *stepRecord) askForExtra(number *int64) {
	if number != nil && *number > r.extraAsked {
		r.extraAsked = *number
		trySignal(r.wake)
	}
}

// continueSchedule continues the schedule of earlier owners. It leaves due zero if a periodic step has never run.
func (r *stepRecord) continueSchedule(o StepOptions, steppedAt time.Time) {
	known := r.inherited || r.begun
	samePeriod := (r.every - o.Every).Abs() < time.Millisecond
	switch {
	case known && (samePeriod || r.due.IsZero()):
	case o.Every <= 0 || steppedAt.IsZero():
		r.due = time.Time{}
	default:
		r.due = steppedAt.Add(o.Every)
	}
	r.begun = true
	r.every = max(o.Every, 0)
	r.timeout = o.Timeout
	r.stopBy = time.Time{}
	if r.extraAsked > r.extraDone {
		trySignal(r.wake)
	}
}

// advanceSchedule advances the schedule to the period boundary that is nearest to one period after a step's start, and
// returns that time.
func (r *stepRecord) advanceSchedule(began time.Time) time.Time {
	if r.every == 0 {
		return time.Time{}
	}
	if !began.Before(r.place) {
		r.place = r.place.Add(began.Sub(r.place).Round(r.every) + r.every)
	}
	return r.place
}

func (r *stepRecord) report() *rest.StepReport {
	m := &rest.StepReport{
		EverySeconds: nilIfZero(r.every.Seconds()), TimeoutSeconds: nilIfZero(r.timeout.Seconds()),
		DueInSeconds: secondsUntil(r.due), Errors: nilIfZero(r.errors), ExtraStep: nilIfZero(r.extraDone),
		StopInSeconds: secondsUntil(r.stopBy), CutBy: nilIfZero(r.cutBy),
	}
	if r.succeeded > 0 {
		m.Succeeded = new(r.succeeded)
		m.SuccessAgeSeconds = new(time.Since(r.succeededAt).Seconds())
		m.DurationSeconds = new(r.took.Seconds())
	}
	if r.failed > 0 {
		m.Failed = new(r.failed)
		m.Error = new(r.lastError)
		m.ErrorAgeSeconds = new(time.Since(r.errorAt).Seconds())
	}
	return m
}

func secondsUntil(t time.Time) *float64 {
	if t.IsZero() {
		return nil
	}
	return new(time.Until(t).Seconds())
}

// A worker runs up to firstsAtOnce first steps immediately, and then one more in each firstsEvery. The others are
// spread over their period.
const (
	firstsAtOnce = 10
	firstsEvery  = time.Minute
)

// firstStepLimiter lets a few new subscriptions run their first step immediately, but spreads thousands of them over
// time.
type firstStepLimiter struct{ spentUntil time.Time }

// delay returns how long a subscription's first step must wait. If its checkpoint was replaced, it waits no longer than
// its old schedule would have.
func (f *firstStepLimiter) delay(every time.Duration, steppedAt time.Time) time.Duration {
	if !steppedAt.IsZero() {
		every = max(time.Until(steppedAt.Add(every)), 1)
	}
	spent := max(time.Until(f.spentUntil), 0) + firstsEvery
	if spent > firstsAtOnce*firstsEvery {
		return rand.N(every) //nolint:gosec // no secret
	}
	f.spentUntil = time.Now().Add(spent)
	return 0
}
