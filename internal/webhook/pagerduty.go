package webhook

import (
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// pagerDuty encodes a message as events for PagerDuty's Events API v2. An incident has one alert, so that it pages
// once. The events reflect the current state, so a late retry does not reopen the alert.
func pagerDuty(w *state.Webhook, m *message) (events []any) {
	e := m.event
	alarm := m.alarm
	if alarm == nil { // a test message
		key := "coordsvc/" + e.ID
		payload := object{"severity": "info", "class": e.Type, "custom_details": e.Data}
		return []any{trigger(w, key, m, payload), setState(w, key, "resolve")}
	}
	if alarm.hasEnded() {
		if state.InheritedKind(alarm.incident.ID) != "" { // its release opened a second alert when the group went down
			events = append(events, setState(w, m.key+"/down", "resolve"))
		}
		return append(events, setState(w, m.key, "resolve"))
	}
	triggers := alarm.hasGrown() || alarm.mustRepeat() || !alarm.acknowledges()
	if triggers {
		events = append(events, trigger(w, m.key, m, alertOf(m)))
	}
	if alarm.acknowledges() {
		events = append(events, setState(w, m.key, "acknowledge"))
	}
	return events
}

func alertOf(m *message) object {
	alarm := m.alarm
	details := struct {
		model.EventData

		Count  int    `json:"count"`
		Advice string `json:"advice,omitempty"`
	}{m.event.Data, alarm.problem.Count, alarm.problem.Advice}
	if m.event.Type != alarm.Raised {
		details.EventData = model.EventData{Group: alarm.group, Incident: alarm.incident.ID, Epoch: m.event.Data.Epoch}
	}
	return object{"severity": "critical", "class": alarm.Raised, "group": alarm.group, "custom_details": details}
}

func trigger(w *state.Webhook, key string, m *message, payload object) object {
	const summaryBytes = 1024
	payload["summary"] = clip(strings.Join(m.lines, " "), summaryBytes)
	payload["source"] = "coordsvc"
	payload["timestamp"] = m.event.Timestamp.UTC().Format(time.RFC3339)
	return object{
		"routing_key": w.RoutingKey, "event_action": "trigger", "dedup_key": key, "payload": payload,
		"client": "coordsvc", "client_url": m.link, "links": []object{{"href": m.link, "text": linkLabel}},
	}
}

func setState(w *state.Webhook, key, action string) object {
	return object{"routing_key": w.RoutingKey, "event_action": action, "dedup_key": key}
}

// routingKeyLength is the length of a PagerDuty integration key.
const routingKeyLength = 32

func checkPagerDuty(w *state.Webhook, f *fieldErrors) {
	raisesAlarm := func(pattern string) bool {
		return slices.ContainsFunc(notify.Alarms(), func(a notify.Alarm) bool {
			return model.MatchEventType(pattern, a.Raised)
		})
	}
	switch {
	case len(w.RoutingKey) != routingKeyLength:
		f.add("/routing_key", "must be the %d characters of an integration key for the Events API v2", routingKeyLength)
	case !slices.ContainsFunc(w.EventTypes, raisesAlarm):
		f.add("/event_types", "has no alarm; PagerDuty gets only those of subscription.*, such as subscription.unserved")
	}
}
