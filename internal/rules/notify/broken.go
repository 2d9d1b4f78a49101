package notify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A team's webhook is broken while its address is refused, or while it is disabled for lack of a team's admin.
//
// A webhook for people is also broken while the service has disabled it, or once its AlarmWaitsSince is two
// minutes old.
//
//	AlarmWaitsSince is  when
//	------------------  --------------------------------------------------------------------------------
//	set                 a message about an alarm fails, or must wait for the receiver's Retry-After
//	cleared             a delivery succeeds or is no longer needed, and no failed message is left waiting
//	cleared             a test succeeds, or a person enables the webhook
//
// A message that is given up does not clear it, because nobody has been told. A broken webhook needs every message
// until it has accepted one, so only an accepted call ends its alarm.

// AnnounceBrokenWebhooks raises and ends the alarm webhook.broken.
func AnnounceBrokenWebhooks(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Webhooks.AlarmChanges(d.Now)) {
		w := *old
		data := model.EventData{Group: w.Owner(), WebhookID: w.ID, Incident: w.Incident}
		event := model.EventWebhookBrokenEnded
		w.BrokenSince, w.InIncident = time.Time{}, state.InIncident{}
		if !old.Broken() {
			event = model.EventWebhookBroken
			w.BrokenSince = d.Now.UTC()
			w.InIncident = incidents.Join(d, &w)
			data.Reason, data.Incident = WhyBroken(&w), w.Incident
		}
		d.PutWebhook(&w)
		d.Emit(event, data)
	}
}

// WhyBroken explains a webhook's alarm, or returns "" if it has none. It includes neither the URL nor an error text,
// which may contain the URL.
func WhyBroken(w *state.Webhook) string {
	subject := fmt.Sprintf("The %s webhook %s", cmp.Or(w.Format, "JSON"), cmp.Or(w.Name, w.ID))
	if w.OfTeam {
		subject += " of the team of " + w.Owner()
	}
	switch {
	case !w.Broken():
		return ""
	case w.DisabledBy == state.DisabledAsUnmanaged:
		return fmt.Sprintf("%s was disabled, because %s. Remove it, or enable it if you trust its receiver.",
			subject, w.DisabledReason)
	case !w.RefusedSince.IsZero():
		return subject + " points at an address that teams may not call. Change its URL, or " +
			"let the service's admin add the receiver's network to --webhook-allow-networks."
	case !w.Enabled:
		return fmt.Sprintf("%s was disabled, because %s. Repair and enable it, or remove it.", subject, w.DisabledReason)
	}
	return fmt.Sprintf("%s has not accepted an alarm since %s. `coordsvc webhook test %s` shows why.",
		subject, w.AlarmWaitsSince.Format(time.RFC3339), w.ID)
}

// alarmWaitsSince returns the new value of Webhook.AlarmWaitsSince after a delivery attempt.
func alarmWaitsSince(d *state.Draft, w *state.Webhook, one *state.Delivery, s *AttemptResult) time.Time {
	switch {
	case !s.Success && !one.AlarmKey.IsZero():
		return cmp.Or(w.AlarmWaitsSince, d.Now.UTC())
	case !s.Success || w.AlarmWaitsSince.IsZero():
		return w.AlarmWaitsSince
	case one.Test:
		return time.Time{}
	}
	for message := range d.Deliveries.AboutAlarms(w.ID) {
		if message.AttemptCount > 0 {
			return w.AlarmWaitsSince
		}
	}
	return time.Time{}
}

// trackAlarmDuringPause starts the time until a webhook counts as broken, if a new alarm message cannot be sent because
// the receiver has asked for a pause.
func trackAlarmDuringPause(d *state.Draft, old *state.Webhook) {
	if old.PausedUntil.After(d.Now) && old.AlarmWaitsSince.IsZero() {
		w := *old
		w.AlarmWaitsSince = d.Now.UTC()
		d.PutWebhook(&w)
	}
}

// receivesBrokenEvent reports whether a webhook gets an event about a broken webhook. It is told of its own repair only
// if it knew of the alarm, or if other webhooks are still broken.
func receivesBrokenEvent(s *state.State, w *state.Webhook, e *model.Event) bool {
	return w.ID != e.Data.WebhookID ||
		!w.Broken() && (wasToldOpen(s, w.ID, AlarmKeyOf(w, e)) || s.Webhooks.BrokenOf(e.Data.Group).Len > 0)
}

func isAboutBroken(t model.EventType) bool {
	return t == model.EventWebhookBroken || t == model.EventWebhookBrokenEnded
}

// AlarmsReachNobody reports whether some kind of alarm goes only to broken ones among the chats and pagers for all
// groups.
func AlarmsReachNobody(s *state.State) bool {
	if s.Webhooks.BrokenOf("").Len == 0 {
		return false
	}
	return slices.ContainsFunc(alarms, func(a Alarm) (lost bool) {
		for _, w := range s.Webhooks.All() {
			if !w.NotifiesPeople() || !w.InUse() || len(w.Groups) > 0 || !Subscribes(w, a.Raised) {
				continue
			}
			if !w.Broken() {
				return false
			}
			lost = true
		}
		return lost
	})
}
