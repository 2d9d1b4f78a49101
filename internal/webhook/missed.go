package webhook

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// While an endpoint is down, it is probed to find out when it is back. Once it works again, or its settings are
// changed, the deliveries that it has missed are sent ahead of their retry schedule.

// The classes of missed deliveries, in the order in which they are sent.
const (
	missedOpen = iota
	missedUrgent
	missedOther
	// missedRejected is for deliveries that failed although the endpoint worked. They must not delay new events.
	missedRejected
	missedClasses
)

const (
	// probeEvery is the interval between probes. It is a little under a minute, so that a recovery is noticed within
	// one.
	probeEvery = 55 * time.Second
	// listEvery limits how often the list of missed deliveries is rebuilt.
	listEvery = time.Second
)

// recoveryState tracks an endpoint's health and its missed deliveries. It is kept only in memory, so a new leader
// rebuilds it.
type recoveryState struct {
	// triedAt is the start of the last attempt, and workedAt that of the last successful one.
	triedAt, workedAt time.Time
	// status is that of the last response. changedAt is the start of the last attempt that changed it to a rejection.
	status    int
	changedAt time.Time
	// failedSinceList is true if an attempt has failed since the lists in missed were built, so that they may be
	// incomplete.
	failedSinceList bool
	// missed has the ids of the deliveries that get an extra attempt, by class.
	missed [missedClasses][]string
	// listedAt is when the lists in missed were built, and listedFor is what goodAt returned then. listAgainAt, if set,
	// is when they should be rebuilt.
	listedAt, listedFor, listAgainAt time.Time
	// toProbe has the IDs of the deliveries that remain to be tried in this round of probes.
	toProbe []string
}

// recordResult updates a webhook's health from a finished call.
func (c *recoveryState) recordResult(call attemptResult) {
	c.triedAt = model.Later(c.triedAt, call.calledAt)
	if call.success {
		c.workedAt = model.Later(c.workedAt, call.calledAt)
		c.toProbe = nil
	} else {
		c.failedSinceList = true
	}
	if call.status != c.status && isClientError(call.status) {
		c.changedAt = model.Later(c.changedAt, call.calledAt)
	}
	c.status = call.status
}

func isClientError(status int) bool {
	return status >= http.StatusBadRequest && status < http.StatusInternalServerError && !isBusy(status)
}

// isBusy reports whether a 4xx status means that the receiver is overloaded, rather than that it rejects the event.
func isBusy(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests
}

// goodAt returns the last time at which the webhook seemed to work. A new kind of rejection counts too, because a
// receiver that is back may reject the very deliveries that probe it.
func (c *scheduler) goodAt() time.Time {
	at := model.Later(c.workedAt, c.w.UpdatedAt)
	if c.probes {
		return model.Later(at, c.changedAt)
	}
	return at
}

func triedAt(d *state.Delivery) time.Time { return model.Later(d.CreatedAt, d.LastAttempt().At) }

// waitsForRetry reports whether a delivery's next attempt is in the future. It is false for a reminder that has had no
// attempt yet.
func (c *scheduler) waitsForRetry(d *state.Delivery) bool {
	return d != nil && d.NextAttemptAt.After(c.now) && (!d.Reminder || d.AttemptCount > 0)
}

func (c *scheduler) hasMissed(d *state.Delivery) bool {
	return c.waitsForRetry(d) && triedAt(d).Before(c.goodAt())
}

func (c *scheduler) classOf(d *state.Delivery) int {
	switch {
	case !d.ExtraAt.IsZero() && d.ExtraAt.Equal(d.LastAttempt().At) && isRejected(c.w, d):
		return missedRejected
	case notify.IsStillRelevant(c.v, d):
		return missedOpen
	case d.Rank < state.RankOrdinary:
		return missedUrgent
	}
	return missedOther
}

// listMissed rebuilds the lists of missed deliveries if they are empty or incomplete, and the webhook has worked since
// they were built.
func (c *scheduler) listMissed() {
	usedUp := !slices.ContainsFunc(c.missed[:], func(ids []string) bool { return len(ids) > 0 })
	worked := c.goodAt().After(c.listedFor) && (usedUp || c.failedSinceList)
	waited := !c.listAgainAt.IsZero() && !c.waitFor(c.listAgainAt)
	if !worked && !waited || c.v.Deliveries.Count(c.w.ID, state.DeliveryPending) == 0 ||
		c.waitFor(c.listedAt.Add(listEvery)) {
		return
	}
	c.listedAt = c.now
	c.listedFor = c.goodAt()
	c.listAgainAt = time.Time{}
	c.failedSinceList = false
	var all []*state.Delivery
	for d := range c.v.Deliveries.Waiting(c.w.ID) {
		if !c.hasMissed(d) {
			continue
		}
		if allowed := model.Later(c.extraAllowedAt(d), c.notBefore(d)); !c.waitFor(allowed) {
			all = append(all, d)
		} else if c.listAgainAt.IsZero() || allowed.Before(c.listAgainAt) {
			c.listAgainAt = allowed
		}
	}
	slices.SortFunc(all, compareAge)
	c.missed = [missedClasses][]string{}
	for _, d := range all {
		class := c.classOf(d)
		c.missed[class] = append(c.missed[class], d.ID)
	}
}

func compareAge(a, b *state.Delivery) int {
	return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID))
}

// nextMissed returns the next missed delivery of a class, and drops those at the head of its list that need no extra
// attempt.
func (c *scheduler) nextMissed(class int) *sendStep {
	underWay := 0
	for ids := &c.missed[class]; underWay < min(len(*ids), maxPassed); {
		d := c.v.Deliveries.Get((*ids)[underWay])
		if c.hasMissed(d) && !c.extraAllowedAt(d).After(c.now) {
			skipped := c.skipped[d.OrderKey]
			if t := c.inOrder(d, extra); t != nil {
				return t
			}
			if c.busy[d.ID] || skipped > 0 || c.skipped[d.OrderKey] > 0 {
				underWay++
				continue
			}
		}
		copy((*ids)[1:], (*ids)[:underWay])
		*ids = (*ids)[1:]
	}
	return nil
}

// nextProbe returns the delivery with which to probe a failing endpoint: first the most urgent one, and then the one
// that has gone longest without an attempt, in case the first fails for a reason of its own.
func (c *scheduler) nextProbe() *sendStep {
	if !c.probes || len(c.busy) > 0 || c.v.Deliveries.Count(c.w.ID, state.DeliveryPending) == 0 {
		return nil
	}
	if len(c.toProbe) == 0 && !c.waitFor(c.triedAt.Add(probeEvery)) {
		c.triedAt = c.now
		c.toProbe = c.chooseProbes()
	}
	for len(c.toProbe) > 0 {
		d := c.v.Deliveries.Get(c.toProbe[0])
		c.toProbe = c.toProbe[1:]
		if c.waitsForRetry(d) {
			if t := c.inOrder(d, probe); t != nil {
				return t
			}
		}
	}
	c.wakeAt(c.triedAt.Add(probeEvery))
	return nil
}

func (c *scheduler) chooseProbes() []string {
	var failed []*state.Delivery
	for d := range c.v.Deliveries.Waiting(c.w.ID) {
		if d.AttemptCount > 0 && !c.retryAfterOf(d).After(c.now) && !c.notBefore(d).After(c.now) {
			failed = append(failed, d)
		}
	}
	slices.SortFunc(failed, compareAge)
	var urgent, longest *state.Delivery
	best := missedClasses
	for _, d := range failed {
		class := best
		if best > missedOpen {
			class = c.classOf(d)
		}
		longer := longest == nil || triedAt(d).Before(triedAt(longest))
		if class >= best && !longer {
			continue
		}
		if earlier, _ := notify.Predecessors(c.v, d); len(earlier) > 0 {
			continue
		}
		if longer {
			longest = d
		}
		if class < best {
			urgent = d
			best = class
		}
	}
	if urgent == nil {
		return nil
	}
	return slices.Compact([]string{urgent.ID, longest.ID})
}
