package webhook

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxSleep limits the sender's sleep, so that it notices a jump of the wall clock.
const maxSleep, minSleep = time.Minute, 100 * time.Microsecond

// Attempts are rate-limited, so that one event for a hundred webhooks leaves CPU time for the workers' requests.
const attemptsPerSecond, attemptsAtOnce = 1000, 4

// maxAboveDefaultConcurrency limits the attempts that all webhooks together run beyond their default concurrency.
const maxAboveDefaultConcurrency = 4 * MaxConcurrency

// sender schedules and starts delivery attempts. All its state belongs to one goroutine.
type sender struct {
	e         *Webhooks
	done      chan attemptResult
	endpoints map[string]*endpointState
	// These count the running attempts: each webhook's first, its others up to the default concurrency, and those
	// beyond that.
	first, shared, wider int
	pace                 *rate.Limiter
}

// endpointState is the sender's in-memory state for one webhook.
type endpointState struct {
	recoveryState

	// busy has the ids of the deliveries that are being sent.
	busy map[string]bool
	// overtaking maps each running delivery to the IDs of the earlier deliveries that it overtakes.
	overtaking map[string][]string
	// pacedUntil is when its format's rate limit allows the next call. A Retry-After is in the webhook's record.
	pacedUntil time.Time
}

// attemptResult reports a finished and recorded attempt to the sender.
type attemptResult struct {
	webhook, id string
	pacedUntil  time.Time
	// calledAt is zero if no call was made.
	calledAt time.Time
	success  bool
	// status is that of the response, or zero.
	status int
}

// Run delivers events while this replica is the leader, until ctx ends. Running attempts then get a grace period, and
// the next leader repeats those that are cut off.
func (e *Webhooks) Run(ctx context.Context) error {
	defer e.client.close()
	attempts, cut := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cut(errInterrupted)
	s := &sender{e: e, done: make(chan attemptResult), endpoints: map[string]*endpointState{}}
	s.pace = rate.NewLimiter(rate.Limit(cmp.Or(e.opts.AttemptsPerSecond, attemptsPerSecond)), attemptsAtOnce)
	review := &reviewer{e: e}
	defer review.wait()
	for ctx.Err() == nil {
		v, newer := e.ledger.Watch()
		review.startIfDue(ctx)
		timer := time.NewTimer(s.start(attempts, v))
		e.lookUpPending("")
		select {
		case <-newer:
		case end := <-s.done:
			s.end(end)
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
	}
	grace := time.AfterFunc(e.opts.StopGrace, func() { cut(errInterrupted) })
	defer grace.Stop()
	for s.first > 0 {
		s.end(<-s.done)
	}
	return ctx.Err()
}

// start starts the attempts that are due and within the limits. It returns how long the sender may sleep.
func (s *sender) start(ctx context.Context, v *state.State) time.Duration {
	wait := maxSleep
	maps.DeleteFunc(s.endpoints, func(id string, e *endpointState) bool {
		return v.Webhooks.Get(id) == nil && len(e.busy) == 0
	})
	if _, leads := s.e.opts.Elector.Fence(); !leads {
		return wait
	}
	for _, w := range v.Webhooks.All() {
		if !w.Sends() || w.Format != state.FormatPing && notify.CountPending(v, w.ID) == 0 {
			continue
		}
		for s.hasRoom(w) {
			c := s.newScheduler(v, w)
			if next := c.next(); next != nil {
				s.attempt(ctx, v, w, next)
			} else if c.isPingDue() {
				s.begin(w.ID, pingID)
				go func() { s.done <- s.e.ping(ctx, w.ID) }()
			} else {
				wait = min(wait, c.wait)
				break
			}
		}
	}
	return max(wait, minSleep)
}

func (s *sender) newScheduler(v *state.State, w *state.Webhook) *scheduler {
	now := s.e.opts.Now()
	e := s.endpoints[w.ID]
	if e == nil {
		e = &endpointState{busy: map[string]bool{}, overtaking: map[string][]string{}}
		if w.FailingSince.IsZero() { // the previous leader may have left missed deliveries unsent
			e.workedAt = now
		}
		s.endpoints[w.ID] = e
	}
	return &scheduler{
		endpointState: e, v: v, w: w, now: now, probes: s.e.probes, wait: maxSleep,
		pausedUntil: model.Later(e.pacedUntil, w.PausedUntil),
	}
}

// hasRoom reports whether a webhook may start another attempt. Its first is always allowed, so that no webhook can
// block another. Messages for people go one at a time, so that they arrive in order.
func (s *sender) hasRoom(w *state.Webhook) bool {
	e := s.endpoints[w.ID]
	switch usual := s.e.opts.AttemptsPerEndpoint; {
	case e == nil || len(e.busy) == 0:
		return true
	case w.Format != "" || len(e.busy) >= cmp.Or(w.Concurrency, usual):
		return false
	case len(e.busy) < usual:
		return s.shared < s.e.opts.SharedAttempts
	}
	return s.wider < maxAboveDefaultConcurrency
}

// counterFor returns the concurrency counter for a new attempt, given how many others its webhook is running.
func (s *sender) counterFor(others int) *int {
	switch {
	case others == 0:
		return &s.first
	case others < s.e.opts.AttemptsPerEndpoint:
		return &s.shared
	}
	return &s.wider
}

func (s *sender) begin(webhook, id string) {
	e := s.endpoints[webhook]
	*s.counterFor(len(e.busy))++
	e.busy[id] = true
}

func (s *sender) attempt(ctx context.Context, chosenIn *state.State, w *state.Webhook, t *sendStep) {
	s.begin(w.ID, t.ID)
	if len(t.overtaken) > 0 {
		s.endpoints[w.ID].overtaking[t.ID] = t.overtaken
	}
	t.othersWorked = t.AttemptCount > 0 && t.URLNumber == w.URLNumber &&
		s.endpoints[w.ID].workedAt.After(t.LastAttempt().At)
	stored := chosenIn.Deliveries.Get(t.ID)
	time.AfterFunc(s.pace.Reserve().Delay(), func() {
		// Check again after the wait: the term may have ended, or the delivery or its webhook may have changed.
		v := s.e.ledger.View()
		current := v.Webhooks.Get(w.ID)
		_, leads := s.e.opts.Elector.Fence()
		if !leads || v.Deliveries.Get(t.ID) != stored ||
			!current.Sends() || current.Enabled != w.Enabled || current.URLNumber != w.URLNumber {
			s.done <- attemptResult{webhook: w.ID, id: t.ID}
			return
		}
		s.done <- s.e.attempt(ctx, current, t)
	})
}

func (s *sender) end(over attemptResult) {
	e := s.endpoints[over.webhook]
	delete(e.busy, over.id)
	delete(e.overtaking, over.id)
	*s.counterFor(len(e.busy))--
	e.pacedUntil = model.Later(e.pacedUntil, over.pacedUntil)
	if !over.calledAt.IsZero() {
		e.recordResult(over)
	}
}

// attempt sends one delivery, and records the result.
func (e *Webhooks) attempt(ctx context.Context, w *state.Webhook, t *sendStep) attemptResult {
	d := t.Delivery
	end := attemptResult{webhook: w.ID, id: d.ID}
	result := &notify.AttemptResult{
		Webhook: w.ID, URLNumber: w.URLNumber, ID: d.ID, EventKey: d.At, Due: d.NextAttemptAt,
		Extra: t.reason == extra, HoldUntil: t.holdUntil, Overtaken: t.overtaken,
	}
	if !t.holdUntil.IsZero() {
		e.record(ctx, result)
		return end
	}
	c := compose(e.ledger.View(), w, d, e.opts.DashboardURL, e.opts.Now())
	if d.AttemptCount == 0 && !d.Test && !c.alarm.isUpdate() { // an update of an alarm is delayed on purpose
		e.opts.Metrics.FirstAttempt(e.opts.Now().Sub(d.CreatedAt))
	}
	a, v, err := e.send(ctx, w, d, &c)
	e.opts.Metrics.Attempt(v.outcome, a.Duration)
	if err != nil {
		return end // the attempt was interrupted, and does not count
	}
	if len(c.bodies) > 0 {
		a.To = notify.PublicURL(w)
		a.URLNumber = w.URLNumber
	}
	a.Early = t.reason != scheduled
	a.Rejected = !v.success && isRejection(&a, t.othersWorked)
	a.TimedOut = v.outcome == OutcomeTimeout
	result.Attempt = a
	result.Sent = sentText(w, c.bodies)
	result.Success = v.success
	result.Gone = v.gone
	result.Throttled = a.Status == http.StatusTooManyRequests
	result.Skipped = v.success && len(c.bodies) == 0
	result.Jitter = e.opts.Random()
	if c.alarm != nil {
		c.alarm.recordSent(result)
	}
	var recorded sync.WaitGroup // side by side, so that they share a ledger entry
	for _, other := range c.companions {
		own := other.resultOfSharedCall(*result)
		recorded.Go(func() { e.record(ctx, own) })
	}
	e.record(ctx, result)
	recorded.Wait()
	if !result.Skipped {
		end.calledAt = a.At
		end.success = v.success
		end.status = a.Status
	}
	if pause := pauseAfter(w.Format, a.Status); pause > 0 && len(c.bodies) > 0 && a.RetryAfter == 0 {
		end.pacedUntil = e.opts.Now().Add(pause)
	}
	return end
}

// isRejection reports whether a failed attempt shows that the receiver refuses this one event. A 5xx does so only if
// the receiver has accepted another event since the previous attempt, because an outage looks the same.
func isRejection(a *state.Attempt, othersWorked bool) bool {
	if a.Status == 0 || isBusy(a.Status) || a.RetryAfter > 0 {
		return false
	}
	return a.Status < http.StatusInternalServerError || othersWorked
}

// send posts the bodies of one attempt until one fails, and returns the last response.
func (e *Webhooks) send(
	ctx context.Context, w *state.Webhook, d *state.Delivery, c *composedMessage,
) (a state.Attempt, v attemptOutcome, err error) {
	if c.err != nil {
		a = state.Attempt{At: e.opts.Now(), Error: c.err.Error()}
		return a, attemptOutcome{outcome: OutcomeError}, nil //nolint:nilerr // the attempt has it
	}
	a = state.Attempt{At: e.opts.Now(), Response: "nothing was sent: it is outdated, or the last message still holds"}
	v = attemptOutcome{outcome: OutcomeSuccess, success: true}
	for _, body := range c.bodies {
		a, v, err = e.client.send(ctx, w, d, body)
		if !v.success {
			break
		}
	}
	return a, v, err
}

// record stores the result of an attempt. It retries until that works or another replica leads, because a lost record
// would make the receiver get a duplicate.
func (e *Webhooks) record(ctx context.Context, s *notify.AttemptResult) {
	retry := backoff.ExponentialBackOff{InitialInterval: 10 * time.Millisecond, MaxInterval: time.Second, Multiplier: 2}
	for {
		d, err := e.ledger.RecordAttempt(context.WithoutCancel(ctx), s)
		if err == nil {
			e.report(ctx, d, s)
			return
		}
		if _, leads := e.opts.Elector.Fence(); !leads || errors.Is(context.Cause(ctx), errInterrupted) {
			return
		}
		e.log.WarnContext(ctx, "attempt not recorded yet", "delivery_id", s.ID, "error", err)
		select { // wait, because a busy ledger fails at once
		case <-ctx.Done():
		case <-time.After(retry.NextBackOff()):
		}
	}
}

// report logs and counts the result of an attempt. d is nil if the webhook no longer exists.
func (e *Webhooks) report(ctx context.Context, d *state.Delivery, s *notify.AttemptResult) {
	if d == nil || !s.HoldUntil.IsZero() {
		return
	}
	if s.Success && len(s.Overtaken) > 0 {
		e.opts.Metrics.Dropped("webhook_"+notify.DeadExhausted, len(s.Overtaken))
		e.log.WarnContext(ctx, "rejected webhook deliveries given up, because a later event has arrived",
			"webhook_id", d.WebhookID, "delivery_ids", s.Overtaken)
	}
	last := d.LastAttempt()
	switch log := e.log.With("webhook_id", d.WebhookID, "delivery_id", d.ID, "attempts", d.AttemptCount); {
	case d.Dead == notify.DeadQueueFull: // it was dropped from the queue while the attempt was running
	case d.Dead != "":
		e.opts.Metrics.Dropped("webhook_"+d.Dead, 1)
		log.WarnContext(ctx, "webhook delivery given up", "cause", d.Dead, "error", last.Error)
	case d.Pending():
		log.DebugContext(ctx, "webhook attempt failed", "error", last.Error, "next_attempt_at", d.NextAttemptAt)
	default:
		log.DebugContext(ctx, "webhook delivered")
	}
}

// Pending is the number of deliveries that are due or waiting, of all endpoints.
func (e *Webhooks) Pending() int { return notify.CountPending(e.ledger.View(), "") }
