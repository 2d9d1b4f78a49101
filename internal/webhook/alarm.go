package webhook

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Whether a queued message is sent depends on how the webhook's share of the incident has changed since the last one.
//
//	the share                                   the message
//	------------------------------------------  ------------------------------------------------
//	has begun, or has ended                     is news, and goes before all others
//	has been acknowledged                       is sent at once
//	has at least doubled, and is no crash loop  is sent at once
//	has a more urgent kind of alarm             is sent at once
//	has grown, and the group has gone down      is sent at once
//	has another count, or a new part            waits for updateAfter, or for the group's silence
//	is as it was, or ended before any message   is dropped

// updateAfter is the delay before a message about a changed incident, so that an outage can spread or heal first.
const updateAfter = time.Minute

// restoreGrace is how long messages wait after a restore, so that the workers can report again before a message
// describes their group.
const restoreGrace = 15 * time.Second

// alarmState is an incident's current state, together with what the webhook was last told about it. Messages are
// composed from it.
type alarmState struct {
	// Alarm is the most urgent kind in the share, or else in the incident.
	*notify.Alarm

	webhook  *state.Webhook
	incident *state.Incident
	share    notify.Share
	group    string
	health   health.Group
	// problem describes the alarms of the most urgent kind. It is zero if the share has ended.
	problem       health.Problem
	otherProblems []health.Problem
	// delivery is the queued message.
	delivery *state.Delivery
	// lastSentCount is the share's total in the last message, or 0. wasDown is true if a message has said that the
	// group is down.
	lastSentCount int
	wasDown       bool
	// lastSentRank is the Rank of the most urgent kind in the last message.
	lastSentRank int
	// view is the state that the message describes, and lastSentEntry the ledger entry that the last message described,
	// or 0.
	view          *state.State
	lastSentEntry uint64
	// mayHaveArrived is true if an earlier attempt got no response, so that the receiver may already have the message.
	mayHaveArrived bool
	now            time.Time
}

func alarmStateOf(v *state.State, w *state.Webhook, d *state.Delivery, now time.Time) *alarmState {
	key := d.AlarmKey
	a := &alarmState{
		Alarm: notify.AlarmOf(d.EventType), webhook: w, incident: v.Incidents.Get(key.Incident),
		share: notify.ShareOf(v, w, key), group: key.Group, health: health.OfGroup(v, now, key.Group),
		delivery: d, view: v, now: now,
	}
	if a.incident == nil { // it has ended before an upgrade, or has been deleted
		a.incident = &state.Incident{
			ID: key.Incident, Group: key.Group, Kinds: []model.EventType{a.Raised},
			StoppedAt: d.EventTimestamp, EndedAt: d.EventTimestamp,
		}
	}
	switch leading := notify.AlarmOf(a.incident.LeadingKind()); {
	case !a.hasEnded():
		a.Alarm = a.share.Kinds[0]
		problems := health.OfIncident(v, now, a.share.Kinds, key)
		a.problem, a.otherProblems = problems[0], problems[1:]
	case leading != nil && notify.Subscribes(w, leading.Raised) && notify.Subscribes(w, leading.Ended):
		a.Alarm = leading
	}
	cutOff := d.CreatedAt.Before(v.Terms.BeganAt())
	a.mayHaveArrived = cutOff || slices.ContainsFunc(d.Attempts, func(x state.Attempt) bool { return x.TimedOut })
	if last := v.Deliveries.MessageAbout(d.WebhookID, key, state.DeliveryDelivered); last != nil {
		a.lastSentCount, a.lastSentEntry, a.wasDown = last.Told, last.ToldThrough, last.ToldDown
		a.lastSentRank = last.ToldRank
	}
	return a
}

func (a *alarmState) hasEnded() bool { return a.share.Total == 0 }

func (a *alarmState) isUpdate() bool { return a != nil && !a.hasEnded() && a.lastSentCount > 0 }

// newNames returns a few of the subscriptions or workers that have joined the incident since the last message. It is
// empty for a first message.
func (a *alarmState) newNames() []string {
	if !a.isUpdate() || a.lastSentEntry == 0 {
		return nil
	}
	return a.share.RaisedAfter(a.lastSentEntry, namesInMessage+1)
}

// hasGrown reports whether the share has a new failure, even one that has only replaced a repaired one.
func (a *alarmState) hasGrown() bool { return a.share.Total > a.lastSentCount || len(a.newNames()) > 0 }

func (a *alarmState) hasChanged() bool { return a.share.Total != a.lastSentCount || a.hasGrown() }

// acknowledges reports whether the receiver has yet to learn that somebody is working on the incident.
func (a *alarmState) acknowledges() bool {
	ack := a.incident.Acknowledgement
	return !a.hasEnded() && ack != nil && (ack.Entry > a.lastSentEntry || a.lastSentCount == 0 || a.mustRepeat())
}

func (a *alarmState) isDown() bool {
	return !a.hasEnded() && !a.IsAboutService() && a.health.Level == health.Down
}

func (a *alarmState) hasGoneDown() bool {
	return !a.wasDown && a.isDown() && a.share.Total > a.lastSentCount
}

// isMoreUrgent reports whether the share has gained a more urgent kind of alarm. Outages and missing workers are
// equally urgent, because they mostly count the same failure.
func (a *alarmState) isMoreUrgent() bool {
	return max(a.Rank, model.EventSubscriptionUnderstaffed.Alarm().Rank) < a.lastSentRank
}

// recordSent records in r what the message has said, so that the next one can be compared with it.
func (a *alarmState) recordSent(r *notify.AttemptResult) {
	r.Told, r.ToldRank = a.share.Total, a.Rank
	r.ToldThrough = a.view.Number
	// A group is down before its alarms say so, and those must still get their own message.
	r.ToldDown = a.isDown() && (a.wasDown || a.hasGoneDown())
	switch {
	case a.hasEnded():
		r.Kind = state.MessageEnd
	case !a.isUpdate() || a.delivery.ToNewReceiver:
		r.Kind = state.MessageAlarm
	case a.acknowledges():
		r.Kind = state.MessageAcknowledgement
	case a.delivery.Reminder:
		r.Kind = state.MessageReminder
	default:
		r.Kind = state.MessageUpdate
	}
}

// notBefore returns the earliest time at which the queued message may be sent, regardless of its retry schedule.
func (a *alarmState) notBefore() (due time.Time) {
	v, d := a.view, a.delivery
	if v.Terms.FollowsRestore() {
		due = v.Terms.BeganAt().Add(restoreGrace)
	}
	switch {
	case a.isUpdate() && a.acknowledges(), a.ending() == dropped:
		return due
	case a.hasEnded() && a.lastSentCount > 0 && a.incident.IsOpen() && !a.incident.CalmSince.IsZero():
		return model.Later(due, a.now.Add(time.Second)) // the incident waits for other work
	case a.hasEnded() && a.webhook.Format == state.FormatPagerDuty:
		return due
	case (d.Reminder || d.CatchesUp) && v.Silences.Len() > 0:
		e, _ := notify.EventOf(d) // compose reports an error
		due = model.Later(due, notify.SilencedUntil(v, &e))
	}
	if !a.isUpdate() {
		return due
	}
	hasDoubled := a.problem.Count >= 2*a.lastSentCount && !a.problem.NoticedSlowly
	if !hasDoubled && !a.hasGoneDown() && !a.isMoreUrgent() {
		due = model.Later(due, d.CreatedAt.Add(updateAfter))
	}
	return model.Later(due, notify.SilencedUntil(v, &model.Event{Data: model.EventData{Group: a.group}}))
}

// mustRepeat reports whether the message is sent even if it says the same as the last one.
func (a *alarmState) mustRepeat() bool { return a.delivery.Manual || a.delivery.ToNewReceiver }

// isRedundant reports whether a message would contain nothing new, or only something that the webhook has not
// subscribed to.
func (a *alarmState) isRedundant() bool {
	d, w := a.delivery, a.webhook
	switch {
	case a.hasEnded() && notify.HasTwin(a.view, w, d.AlarmKey):
		return true
	case w.Broken() && !w.FailingSince.IsZero(): // only an accepted call shows that it works again
		return false
	case w.Format == state.FormatPagerDuty: // a trigger would reopen an alert that a person has resolved
		return !a.hasEnded() && !a.hasGrown() && !a.mustRepeat() && !a.acknowledges()
	case !a.hasEnded():
		reminds := d.Reminder && w.RemindEvery > 0 && a.incident.Acknowledgement == nil
		return !a.hasChanged() && !a.mustRepeat() && !a.acknowledges() && !reminds || !notify.Subscribes(w, a.Raised)
	case a.ending() == dropped:
		return a.lastSentCount == 0 && w.Farewell == nil
	}
	mayKnow := a.lastSentCount > 0 || notify.RaisesAlarm(d.EventType) && a.mayHaveArrived || d.Reminder ||
		!notify.Subscribes(w, a.Raised)
	return !mayKnow || !notify.Subscribes(w, a.Ended)
}

// notBefore returns when a message about an incident may be sent, or zero for any other delivery.
func (c *scheduler) notBefore(d *state.Delivery) time.Time {
	if d.AlarmKey.IsZero() {
		return time.Time{}
	}
	return alarmStateOf(c.v, c.w, d, c.now).notBefore()
}

// nextMessage returns the next message about an incident that is due, or nil. A new incident goes before an end, and
// an end before an update. Among the new ones, that of a group that is down goes first.
func (c *scheduler) nextMessage() *sendStep {
	if c.w.Format == "" {
		return nil
	}
	var news, end, update *sendStep
	for _, d := range waitingMessages(c.v, c.w) {
		if c.waitFor(d.NextAttemptAt) {
			continue
		}
		switch a := alarmStateOf(c.v, c.w, d, c.now); {
		case c.waitFor(a.notBefore()):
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
