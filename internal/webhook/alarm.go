package webhook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Whether a queued message about an alarm is sent depends on how the alarm has changed since the last message.
//
//	the alarm                                  the message
//	-----------------------------------------  ------------------------------------------------
//	has begun, or has ended                    is news, and goes before all others
//	has at least doubled, and is no crash loop is sent at once
//	has grown, and the group has gone down     is sent at once
//	has another count, or a new part           waits for updateAfter, or for the group's silence
//	is as it was, or ended before any message   is dropped

// updateAfter is the delay before a message about a changed alarm, so that an outage can spread or heal first.
const updateAfter = time.Minute

// sameIncidentWindow is the time after a first page in which further failures count as the same outage. Workers that
// die together time out one by one.
const sameIncidentWindow = 30 * time.Second

// restoreGrace is how long messages wait after a restore, so that the workers can report again before a message
// describes their group.
const restoreGrace = 15 * time.Second

// alarmState is an alarm's current state, together with what the webhook was last told about it. Messages are composed
// from it.
type alarmState struct {
	*notify.Alarm

	group  string
	health health.Group
	// problem is the alarm's current problem. It is zero if the alarm has ended.
	problem health.Problem
	// delivery is the queued message.
	delivery *state.Delivery
	// lastSentCount is the count in the last message about this alarm, or 0. The next two fields also describe earlier
	// messages.
	lastSentCount int
	wasDegraded   bool
	firstSentAt   time.Time
	// view is the state that the message describes, and lastSentEntry the ledger entry that the last message described,
	// or 0.
	view          *state.State
	lastSentEntry uint64
	// mayHaveArrived is true if an earlier attempt got no response, so that the receiver may already have the message.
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
	// Ignore the last message if it was about an earlier alarm whose end was never sent.
	if last != nil && a.problem.Since.Before(last.FinishedAt) {
		a.lastSentCount = last.Told
		a.lastSentEntry = last.ToldThrough
		a.firstSentAt = last.FirstToldAt
		a.wasDegraded = last.Degraded
	}
	return a
}

func (a *alarmState) isUpdate() bool { return a != nil && a.problem.Count > 0 && a.lastSentCount > 0 }

// newNames returns a few of the subscriptions or workers that have joined the alarm since the last message. It is empty
// for a first message.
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

// recordSent records in r what the message has said, so that the next one can be compared with it.
func (a *alarmState) recordSent(r *notify.AttemptResult, w *state.Webhook) {
	r.Told = a.problem.Count
	r.ToldThrough = a.view.Number
	r.FirstToldAt = a.firstSentAt
	if a.lastSentCount == 0 {
		r.FirstToldAt = a.now.UTC()
	}
	// Keep the group recorded as degraded until the alarm has grown too, so that going down gets its own message.
	r.Degraded = r.Told > 0 && (a.health.Level == health.Degraded || a.wasDegraded && !a.hasGoneDown())
	r.Escalated = w.Format == state.FormatPagerDuty && a.needsSecondIncident()
}

// notBefore returns the earliest time at which the queued message may be sent, regardless of its retry schedule.
func (a *alarmState) notBefore(v *state.State) (due time.Time) {
	if v.Terms.FollowsRestore() {
		due = v.Terms.BeganAt().Add(restoreGrace)
	}
	if d := a.delivery; (d.Reminder || d.CatchesUp) && v.Silences.Len() > 0 {
		e, _ := notify.EventOf(d) // compose reports an error
		due = model.Later(due, notify.SilencedUntil(v, &e))
	}
	if a.wouldEndTooEarly() {
		return model.Later(due, a.now.Add(time.Second))
	}
	if !a.isUpdate() {
		return due
	}
	if (a.problem.Count < 2*a.lastSentCount || a.problem.NoticedSlowly) && !a.hasGoneDown() && !a.hasComeUp() {
		due = model.Later(due, a.delivery.CreatedAt.Add(updateAfter))
	}
	return model.Later(due, notify.SilencedUntil(v, &model.Event{Data: model.EventData{Group: a.group}}))
}

// wouldEndTooEarly reports whether "Resolved" must wait for work that had stopped before it, and is still down. That
// work either returns, or continues the alarm.
func (a *alarmState) wouldEndTooEarly() bool {
	return a.lastSentCount > 0 && a.hasEnded() && a.Raised.IsOfOutage() &&
		outages.IsPending(a.view, a.group, a.delivery.CreatedAt)
}

// mustRepeat reports whether the message is sent even if it says the same as the last one.
func (a *alarmState) mustRepeat() bool { return a.delivery.Manual || a.delivery.ToNewReceiver }

// isRedundant reports whether a message would contain nothing new, or only something that the webhook has not
// subscribed to.
func (a *alarmState) isRedundant(w *state.Webhook) bool {
	d := a.delivery
	open := a.problem.Count
	switch {
	case w.Broken() && !w.FailingSince.IsZero(): // only an accepted call shows that it works again
		return false
	case w.Format == state.FormatPagerDuty: // a trigger would reopen an alert that a person has resolved
		return open > 0 && !a.hasGrown() && !a.mustRepeat() && !a.resolvesSecondIncident()
	case open > 0:
		isSame := open == a.lastSentCount && !a.hasGrown()
		return isSame && !a.mustRepeat() && (!d.Reminder || w.RemindEvery == 0) || !notify.Subscribes(w, a.Raised)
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

// nextMessage returns the next message about an alarm that is due, or nil. A new alarm goes before an end, and an end
// before an update. Among the new alarms, that of a group that is down goes first.
func (c *scheduler) nextMessage() *sendStep {
	if c.w.Format == "" {
		return nil
	}
	var news, end, update *sendStep
	for _, d := range waitingMessages(c.v, c.w) {
		if c.waitFor(d.NextAttemptAt) {
			continue
		}
		switch a := alarmStateOf(c.v, d, d.AlarmKey, c.now); {
		case c.waitFor(a.notBefore(c.v)):
		case a.isUpdate():
			update = cmp.Or(update, &sendStep{Delivery: d})
		case a.isDown(), a.IsAboutService():
			return &sendStep{Delivery: d}
		case a.hasEnded():
			end = cmp.Or(end, &sendStep{Delivery: d})
		default:
			news = cmp.Or(news, &sendStep{Delivery: d})
		}
	}
	return cmp.Or(news, end, update)
}
