package webhook

import (
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// pagerDuty encodes a message as events for PagerDuty's Events API v2. A group has one alert for each kind of alarm, so
// that an outage pages once. The events reflect the current state, so a late retry neither reopens an alert nor
// resolves a later one.
//
// An acknowledged alert does not page again, so a group that goes from degraded to down gets a second alert.
func pagerDuty(w *state.Webhook, m *message) (events []any) {
	e := m.event
	alarm := m.alarm
	if alarm == nil { // a test message
		key := "coordsvc/" + e.ID
		payload := object{"severity": "info", "class": e.Type, "custom_details": e.Data}
		return []any{trigger(w, key, m, payload), resolve(w, key)}
	}
	key := alarm.key(w)
	second := key + "/down"
	switch {
	case alarm.problem.Count == 0:
		events = append(events, resolve(w, key))
	case alarm.needsSecondIncident():
		return []any{trigger(w, second, m, alertOf(m))}
	case alarm.hasGrown() || alarm.mustRepeat():
		events = append(events, trigger(w, key, m, alertOf(m)))
	}
	if alarm.resolvesSecondIncident() {
		events = append(events, resolve(w, second))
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
		details.EventData = model.EventData{Group: alarm.group, Epoch: m.event.Data.Epoch}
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

func resolve(w *state.Webhook, key string) object {
	return object{"routing_key": w.RoutingKey, "event_action": "resolve", "dedup_key": key}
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
