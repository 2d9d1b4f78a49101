package webhook

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A waiting message about an alarm is compared with the last one that was delivered.
//
//	the alarm                                  the message
//	-----------------------------------------  ------------------------------------------------
//	has begun, or has ended                    is news, and goes before all others
//	has at least doubled, and is no crash loop is sent at once
//	has grown, and the group has gone down     is sent at once
//	has another count, or a new part           waits for updateAfter, or for the group's silence
//	is as it was, or has ended before a word   is dropped

// updateAfter is the delay before a message about a changed alarm, so that an outage can spread or heal first.
const updateAfter = time.Minute

// sameIncident is the time after a first page in which further failures count as the same outage. Workers that die
// together time out one by one.
const sameIncidentWindow = 30 * time.Second

// afterRestore lets the workers report before a message describes their group. A restore forgets them.
const restoreGrace = 15 * time.Second

// alarmState is what a message about an alarm would say now.
type alarmState struct {
	*notify.Alarm

	group  string
	health health.Group
	// trouble is zero if the alarm has ended.
	problem health.Problem
	// delivery is the waiting message.
	delivery *state.Delivery
	// told is the count in the last message about this alarm, or 0. The next two fields are also those of that message.
	lastSentCount int
	wasDegraded   bool
	firstSentAt   time.Time
	// view is the state that the message describes, and toldThrough the ledger entry of the last message, or 0.
	view          *state.State
	lastSentEntry uint64
	// mayHaveArrived is true if an attempt of the waiting message may have arrived without an answer.
	mayHaveArrived bool
	// escalated is true while PagerDuty's second alert is open. mayHaveEscalated is true if that alert may be open
	// without a record, as after a failover during the call that opened it.
	escalated, mayHaveEscalated bool
	now                         time.Time
}

func alarmStateOf(v *state.State, d *state.Delivery, alarmKey state.AlarmKey, now time.Time) *alarmState {
	a := &alarmState{Alarm: notify.AlarmOf(alarmKey.Alarm), group: alarmKey.Group, delivery: d, view: v, now: now}
	a.health = health.OfGroup(v, now, alarmKey.Group)
	a.problem = health.OfAlarm(v, now, a.Alarm, alarmKey.Group)
	cutOff := d.CreatedAt.Before(v.Terms.BeganAt())
	a.mayHaveArrived = cutOff || slices.ContainsFunc(d.Attempts, func(x state.Attempt) bool { return x.TimedOut })
	last := v.Deliveries.MessageAbout(d.WebhookID, alarmKey, state.DeliveryDelivered)
	a.escalated = d.Escalated || last != nil && last.Escalated
	a.mayHaveEscalated = last == nil && d.EventType == a.Ended || last != nil && last.Degraded && cutOff
	// The end of an earlier alarm may not have been sent.
	if last != nil && a.problem.Since.Before(last.FinishedAt) {
		a.lastSentCount = last.Told
		a.lastSentEntry = last.ToldThrough
		a.firstSentAt = last.FirstToldAt
		a.wasDegraded = last.Degraded
	}
	return a
}

func (a *alarmState) isUpdate() bool { return a != nil && a.problem.Count > 0 && a.lastSentCount > 0 }

// news returns a few of the subscriptions or workers that have joined the alarm since the last message. It is empty for
// a first message.
func (a *alarmState) newNames() []string {
	if !a.isUpdate() || a.lastSentEntry == 0 {
		return nil
	}
	return a.RaisedAfter(a.view, a.group, a.lastSentEntry, namesInMessage+1)
}

// hasGrown reports whether the alarm has a new failure, even one that has only replaced a repaired one.
func (a *alarmState) hasGrown() bool {
	return a.problem.Count > a.lastSentCount || len(a.newNames()) > 0
}

// key returns an alarm's deduplication key, which is the same from its first message to its last.
func (a *alarmState) key(w *state.Webhook) string {
	return fmt.Sprintf("coordsvc/%s/%s/%x", w.ID, a.Raised, sha256.Sum256([]byte(a.group)))
}

func (a *alarmState) isDown() bool { return a.problem.Count > 0 && a.health.Level == health.Down }

func (a *alarmState) hasGoneDown() bool {
	return a.wasDegraded && a.isDown() && a.problem.Count > a.lastSentCount
}

func (a *alarmState) hasComeUp() bool { return a.escalated && !a.isDown() }

func (a *alarmState) needsSecondIncident() bool {
	return a.escalated && a.isDown() || a.hasGoneDown() && a.now.Sub(a.firstSentAt) >= sameIncidentWindow
}

// resolvesSecondIncident reports whether the message must resolve PagerDuty's second alert. It is also true if that
// alert only may be open, because this doubt is forgotten once the message is sent.
func (a *alarmState) resolvesSecondIncident() bool {
	return (a.escalated || a.mayHaveEscalated) && !a.needsSecondIncident()
}

// fillIn records what a message has said, for the comparison with the next one.
func (a *alarmState) recordSent(r *notify.AttemptResult, w *state.Webhook) {
	r.Told = a.problem.Count
	r.ToldThrough = a.view.Number
	r.FirstToldAt = a.firstSentAt
	if a.lastSentCount == 0 {
		r.FirstToldAt = a.now.UTC()
	}
	// If the rest of the group has only just stopped, its alarm is still to come.
	r.Degraded = r.Told > 0 && (a.health.Level == health.Degraded || a.wasDegraded && !a.hasGoneDown())
	r.Escalated = w.Format == state.FormatPagerDuty && a.needsSecondIncident()
}

// notBefore returns when the waiting message may be sent, whatever its schedule.
func (a *alarmState) notBefore(v *state.State) (due time.Time) {
	if v.Terms.FollowsRestore() {
		due = v.Terms.BeganAt().Add(restoreGrace)
	}
	if d := a.delivery; (d.Reminder || d.CatchesUp) && v.Silences.Len() > 0 {
		e, _ := notify.EventOf(d) // compose reports an error
		due = model.Later(due, notify.SilencedUntil(v, &e))
	}
	if !a.isUpdate() {
		return due
	}
	if (a.problem.Count < 2*a.lastSentCount || a.problem.NoticedSlowly) && !a.hasGoneDown() && !a.hasComeUp() {
		due = model.Later(due, a.delivery.CreatedAt.Add(updateAfter))
	}
	return model.Later(due, notify.SilencedUntil(v, &model.Event{Data: model.EventData{Group: a.group}}))
}

// isNeedless reports whether a message would tell its readers nothing, or something that they have not asked for.
func (a *alarmState) isRedundant(w *state.Webhook) bool {
	d := a.delivery
	open := a.problem.Count
	switch {
	case w.Format == state.FormatPagerDuty: // a trigger would reopen an alert that a person has resolved
		return open > 0 && !a.hasGrown() && !d.Manual && !a.resolvesSecondIncident()
	case open > 0:
		isSame := open == a.lastSentCount && !a.hasGrown()
		return isSame && !d.Manual && (!d.Reminder || w.RemindEvery == 0) || !notify.Subscribes(w, a.Raised)
	}
	mayKnow := a.lastSentCount > 0 || d.EventType == a.Raised && a.mayHaveArrived || d.Reminder ||
		!notify.Subscribes(w, a.Raised)
	return !mayKnow || !notify.Subscribes(w, a.Ended)
}

// notBefore returns when a message about an alarm may be sent, or zero for any other delivery.
func (c *scheduler) notBefore(d *state.Delivery) time.Time {
	if d.AlarmKey.IsZero() {
		return time.Time{}
	}
	return alarmStateOf(c.v, d, d.AlarmKey, c.now).notBefore(c.v)
}

// nextMessage returns the next message about an alarm that is due, or nil.
func (c *scheduler) nextMessage() (next *sendStep) {
	if c.w.Format == "" {
		return nil
	}
	waiting := slices.Collect(c.v.Deliveries.WithAlarmKey(c.w.ID))
	for place := range c.v.Unsent.WithAlarmKey(c.w.ID) {
		waiting = append(waiting, notify.FirstDelivery(c.v, c.w.ID, place))
	}
	slices.SortStableFunc(waiting, func(a, b *state.Delivery) int { return a.NextAttemptAt.Compare(b.NextAttemptAt) })
	for _, d := range waiting {
		if c.waitFor(d.NextAttemptAt) {
			continue
		}
		switch a := alarmStateOf(c.v, d, d.AlarmKey, c.now); {
		case c.waitFor(a.notBefore(c.v)):
		case !a.isUpdate():
			return &sendStep{Delivery: d}
		case next == nil:
			next = &sendStep{Delivery: d}
		}
	}
	return next
}
