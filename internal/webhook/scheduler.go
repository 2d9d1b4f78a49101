package webhook

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// attemptReason is why a delivery is sent now.
type attemptReason int

const (
	scheduled attemptReason = iota
	// extra is an attempt ahead of the retry schedule, because the endpoint works again.
	extra
	// probe is an attempt ahead of the retry schedule, to find out whether a failing endpoint has recovered.
	probe
)

const (
	// extraEvery is the minimum time between two extra attempts of one delivery.
	extraEvery = time.Minute
	// overtakeAfter is how long a receiver must keep rejecting an event before a later one about the same
	// subscription or alarm may pass it.
	overtakeAfter = 20 * time.Second
	// maxPassed limits how many running or blocked deliveries the scheduler skips while it looks for the next one.
	maxPassed = 4 * MaxConcurrency
	// rejectionFreshFor is how long a rejection counts as evidence of the receiver's current behaviour.
	rejectionFreshFor = 2 * time.Second
)

// sendStep is the sender's next step for a webhook: to attempt a delivery, or to postpone it.
type sendStep struct {
	*state.Delivery

	reason attemptReason
	// holdUntil is set if the delivery is not sent now, but must wait for an earlier one.
	holdUntil time.Time
	// overtaken has the IDs of the earlier deliveries that this one overtakes.
	overtaken []string
	// othersWorked is true if the same URL has accepted another event since this one's last attempt.
	othersWorked bool
}

// scheduler chooses a webhook's next step at one point in time.
type scheduler struct {
	*endpointState

	v   *state.State
	w   *state.Webhook
	now time.Time
	// pausedUntil is when the endpoint may be called again.
	pausedUntil time.Time
	// probes is true if a failing endpoint is probed, which is done only with the default retry schedule.
	probes bool
	// wait is how long the sender may sleep if there is nothing to do now.
	wait time.Duration
	// skipped counts, for each order key, the deliveries that wait for a running attempt.
	skipped map[string]int
}

// next returns the next step that is due, or nil. Deliveries that an operator has requested come first, then alarms,
// then crashes, and then the oldest.
func (c *scheduler) next() *sendStep {
	for d := range c.v.Deliveries.ManualRetries(c.w.ID) {
		if !c.w.Enabled && !d.Test {
			continue
		}
		if t := c.onRequest(d); t != nil {
			return t
		}
	}
	if !c.w.Enabled || c.waitFor(c.pausedUntil) {
		return nil
	}
	c.listMissed()
	for _, find := range []func() *sendStep{
		c.nextMessage,
		func() *sendStep { return c.nextOf(c.v.Unsent.OfRank(c.w.ID, state.RankAlarm), state.RankAlarm) },
		func() *sendStep { return c.nextMissed(missedOpen) },
		func() *sendStep { return c.nextOf(c.v.Unsent.OfRank(c.w.ID, state.RankCrash), state.RankCrash) },
		func() *sendStep { return c.nextMissed(missedUrgent) },
		func() *sendStep { return c.nextMissed(missedOther) },
		func() *sendStep {
			return c.nextOf(c.v.Unsent.ForWebhook(c.w.ID), state.RankOrdinary, state.RankRoutine)
		},
		func() *sendStep { return c.nextMissed(missedRejected) },
		c.nextProbe,
	} {
		if t := find(); t != nil {
			return t
		}
	}
	return nil
}

// onRequest returns the step for a delivery that an operator has requested, or nil. The earlier events about the same
// matter are tried first, ahead of their schedule. If one of them fails, the delivery waits for it as any other does.
func (c *scheduler) onRequest(requested *state.Delivery) *sendStep {
	d := requested
	for earlier, _ := notify.Predecessors(c.v, d); len(earlier) > 0; earlier, _ = notify.Predecessors(c.v, d) {
		d = earlier[0]
	}
	switch {
	case c.busy[d.ID] || c.isBeingOvertaken(d):
		return nil
	case d.Manual || !d.NextAttemptAt.After(c.now):
		return &sendStep{Delivery: d}
	case d.LastAttempt().At.Before(requested.NextAttemptAt):
		return &sendStep{Delivery: d, reason: probe}
	}
	return &sendStep{Delivery: requested, holdUntil: d.NextAttemptAt}
}

// waitFor reports whether at is in the future. If so, it makes the sender wake up at that time.
func (c *scheduler) waitFor(at time.Time) (mustWait bool) {
	c.wakeAt(at)
	return at.After(c.now)
}

// wakeAt makes the sender look for work again at the given time, unless that has passed.
func (c *scheduler) wakeAt(at time.Time) {
	if at.After(c.now) {
		c.wait = min(c.wait, at.Sub(c.now))
	}
}

// nextOf returns the step that has been due longest, among the given unsent events and the retries of the given ranks.
// It skips messages about alarms, which nextMessage handles.
func (c *scheduler) nextOf(unsent iter.Seq[string], ranks ...state.Rank) (next *sendStep) {
	var due time.Time
	passed := 0
	offer := func(d *state.Delivery) bool {
		t := c.inOrder(d, scheduled)
		if t != nil && (next == nil || !d.NextAttemptAt.After(due)) {
			next = t
			due = d.NextAttemptAt
		}
		if t == nil {
			passed++
		}
		return t != nil || passed%maxPassed == 0
	}
	for eventKey := range unsent {
		isMessage := c.w.Format != "" && !c.v.Unsent.AlarmKeyOf(eventKey).IsZero()
		if !isMessage && offer(notify.FirstDelivery(c.v, c.w.ID, eventKey)) {
			break
		}
	}
	for _, rank := range ranks {
		for d := range c.v.Deliveries.OfRank(c.w.ID, rank) {
			if d.AlarmKey.IsZero() && (c.waitFor(d.NextAttemptAt) || offer(d)) {
				break
			}
		}
	}
	return next
}

// inOrder returns the step for d, or for an earlier delivery that must arrive first. It returns nil while one of them
// is being sent.
func (c *scheduler) inOrder(d *state.Delivery, why attemptReason) *sendStep {
	const maxSkipped = 8 // so that a long queue about one orphan costs little
	if c.busy[d.ID] || c.isBeingOvertaken(d) || c.skipped[d.OrderKey] >= maxSkipped {
		return nil
	}
	earlier, complete := notify.Predecessors(c.v, d)
	first := c.blockingDelivery(d, earlier, complete)
	if first == nil {
		t := &sendStep{Delivery: d, reason: why}
		for _, one := range earlier {
			t.overtaken = append(t.overtaken, one.ID)
		}
		return t
	}
	var t *sendStep
	switch again := c.retryBlockerAt(first); {
	case c.busy[first.ID]:
	case !first.NextAttemptAt.After(c.now):
		t = c.inOrder(first, scheduled)
	case !c.waitFor(again):
		t = c.inOrder(first, extra)
	case why == scheduled:
		return &sendStep{Delivery: d, holdUntil: again}
	default:
		return nil
	}
	if t == nil && d.Rank < state.RankOrdinary {
		t = c.firstUnblocked(earlier)
	}
	if t == nil && (c.busy[first.ID] || c.skipped[first.OrderKey] > 0) {
		if c.skipped == nil {
			c.skipped = map[string]int{}
		}
		c.skipped[d.OrderKey]++
	}
	return t
}

// firstUnblocked returns the step for the first of some deliveries that is due and waits for no other, or nil. With it,
// the deliveries for which an urgent one waits are sent side by side.
func (c *scheduler) firstUnblocked(deliveries []*state.Delivery) *sendStep {
	for _, d := range deliveries {
		if c.busy[d.ID] || c.isBeingOvertaken(d) || d.NextAttemptAt.After(c.now) {
			continue
		}
		if earlier, _ := notify.Predecessors(c.v, d); len(earlier) == 0 {
			return &sendStep{Delivery: d}
		}
	}
	return nil
}

// isBeingOvertaken reports whether a later delivery is under way, after which this one must not arrive.
func (c *scheduler) isBeingOvertaken(d *state.Delivery) bool {
	for _, ids := range c.overtaking {
		if slices.Contains(ids, d.ID) {
			return true
		}
	}
	return false
}

// retryBlockerAt returns when to retry a delivery for which a later one is waiting.
func (c *scheduler) retryBlockerAt(d *state.Delivery) time.Time {
	switch {
	case c.hasMissed(d):
		return model.Earlier(d.NextAttemptAt, c.extraAllowedAt(d))
	case isRejected(c.w, d): // retry to learn whether the receiver still rejects it
		return model.Earlier(d.NextAttemptAt, model.Later(c.extraAllowedAt(d), d.RejectedSince.Add(overtakeAfter)))
	}
	return d.NextAttemptAt
}

func (c *scheduler) extraAllowedAt(d *state.Delivery) time.Time {
	if d.URLNumber != c.w.URLNumber {
		return time.Time{} // a new URL gets what was missed at once
	}
	return model.Later(d.ExtraAt.Add(extraEvery), c.retryAfterOf(d))
}

// retryAfterOf returns the time before which the receiver's Retry-After forbids another attempt of d. Changing the
// webhook's URL lifts that.
func (c *scheduler) retryAfterOf(d *state.Delivery) time.Time {
	last := d.LastAttempt()
	return model.Earlier(last.At.Add(last.RetryAfter), model.Later(last.At, c.w.PausedUntil))
}

// isRejected reports whether the webhook's current URL has rejected the last attempt of d.
func isRejected(w *state.Webhook, d *state.Delivery) bool {
	return d.URLNumber == w.URLNumber && d.LastAttempt().Rejected
}

// blockingDelivery returns the earlier delivery for which d must wait, or nil. d may overtake deliveries that the
// receiver keeps rejecting, but only if the last of them was rejected just now, because an outage can look the same and
// may have ended. That attempt was subject to the same rule, so the whole chain is covered.
func (c *scheduler) blockingDelivery(d *state.Delivery, earlier []*state.Delivery, complete bool) *state.Delivery {
	if len(earlier) == 0 {
		return nil
	}
	for _, one := range earlier {
		last := one.LastAttempt()
		if !complete || c.busy[one.ID] || !isRejected(c.w, one) || last.At.Sub(one.RejectedSince) < overtakeAfter {
			return one
		}
	}
	previous := earlier[len(earlier)-1]
	last := previous.LastAttempt()
	endedAt := model.Later(last.At.Add(last.Duration), c.pausedUntil)
	if last.At.After(d.LastAttempt().At) && c.now.Sub(endedAt) < rejectionFreshFor {
		return nil
	}
	return previous
}
