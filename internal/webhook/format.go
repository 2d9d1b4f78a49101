package webhook

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

type object = map[string]any

const linkLabel = "Open the dashboard"

// bodies returns what one attempt sends, in order. It is the event itself, unless the webhook has a format.
func bodies(
	v *state.State, w *state.Webhook, d *state.Delivery, dashboard string, now time.Time,
) (all [][]byte, _ error) {
	if w.Format == "" {
		return [][]byte{d.Event}, nil
	}
	var e model.Event
	if err := json.Unmarshal(d.Event, &e); err != nil {
		return nil, fmt.Errorf("read the event: %w", err)
	}
	// A retry can follow a later message. In a channel, the last message must be true.
	if w.Format != state.FormatPagerDuty && d.AttemptCount > 0 && notify.IsOutdated(v, &e, now) {
		return nil, nil
	}
	var payloads []object
	switch m := messageOf(v, &e, dashboard); w.Format {
	case state.FormatSlack:
		payloads = []object{slack(m)}
	case state.FormatTeams:
		payloads = []object{teams(m)}
	case state.FormatPagerDuty:
		payloads = pagerDuty(v, w, &e, m)
	default:
		return nil, fmt.Errorf("this version cannot send the format %q", w.Format)
	}
	for _, payload := range payloads {
		body, err := json.Marshal(payload)
		if err != nil {
			return nil, fmt.Errorf("encode the message: %w", err)
		}
		all = append(all, body)
	}
	return all, nil
}

// pauseAfter returns how long a webhook waits after an answer, so that it keeps to its service's rate limit.
func pauseAfter(format state.Format, status int) time.Duration {
	switch {
	case format == "":
		return 0
	case status == http.StatusTooManyRequests: // PagerDuty sends no Retry-After
		return 30 * time.Second
	case format == state.FormatTeams: // a workflow accepts more, but posts only 25 messages in five minutes
		return 12 * time.Second
	case format == state.FormatSlack:
		return time.Second
	}
	return time.Second / 2
}

// slack returns a message for an incoming webhook. Users' text is only in fields that Slack does not format. With <
// escaped, it cannot hold a mention or a disguised link.
func slack(m message) object {
	escaped := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	var blocks []object
	for _, text := range m.lines() {
		blocks = append(blocks, object{
			"type": "section", "text": object{"type": "plain_text", "text": escaped(text), "emoji": false},
		})
	}
	link := object{"type": "mrkdwn", "text": "<" + escaped(m.link) + "|" + linkLabel + ">", "verbatim": true}
	return object{
		"text": escaped(m.sentence), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
		"blocks": append(blocks, object{"type": "section", "text": link}),
	}
}

func (m message) lines() []string {
	return slices.DeleteFunc([]string{m.sentence, m.cause}, func(line string) bool { return line == "" })
}

// teams returns an Adaptive Card for a workflow's webhook. A TextRun has no Markdown, unlike a TextBlock.
func teams(m message) object {
	var body []object
	for i, text := range m.lines() {
		run := object{"type": "TextRun", "text": strings.ReplaceAll(text, "{", "{\u200b")} // {{DATE()}} is a function
		if i == 0 {
			run["weight"] = "bolder"
		}
		body = append(body, object{"type": "RichTextBlock", "inlines": []object{run}})
	}
	return object{"type": "message", "attachments": []object{{
		"contentUrl":  nil, // a workflow's trigger requires it
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content": object{
			"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2",
			"body": body, "actions": []object{{"type": "Action.OpenUrl", "title": linkLabel, "url": m.link}},
		},
	}}}
}

// pagerDuty returns events for the Events API v2. A group has one alert for each kind of alarm, so that an outage pages
// once. The present state decides what is sent. So a late retry neither reopens an alert nor resolves a later one.
func pagerDuty(v *state.State, w *state.Webhook, e *model.Event, m message) []object {
	alarm := notify.AlarmOf(e.Type)
	if alarm == nil { // a test
		key := "coordsvc/" + e.ID
		return []object{trigger(w, key, e, m, "info"), resolve(w, key)}
	}
	key := fmt.Sprintf("coordsvc/%s/%s/%x", w.ID, alarm.Raised, sha256.Sum256([]byte(e.Data.Group)))
	switch {
	case len(notify.StillAlarmed(v, e)) > 0:
		return []object{trigger(w, key, e, m, "critical")}
	case alarm.Open(v, e.Data.Group) == 0:
		return []object{resolve(w, key)}
	}
	return nil
}

func trigger(w *state.Webhook, key string, e *model.Event, m message, severity string) object {
	payload := object{
		"summary": strings.Join(m.lines(), " "), "source": "coordsvc", "severity": severity, "class": e.Type,
		"timestamp": e.Timestamp.UTC().Format(time.RFC3339), "custom_details": e.Data,
	}
	if e.Data.Group != "" {
		payload["group"] = e.Data.Group
	}
	return object{
		"routing_key": w.RoutingKey, "event_action": "trigger", "dedup_key": key, "payload": payload,
		"client": "coordsvc", "client_url": m.link, "links": []object{{"href": m.link, "text": linkLabel}},
	}
}

func resolve(w *state.Webhook, key string) object {
	return object{"routing_key": w.RoutingKey, "event_action": "resolve", "dedup_key": key}
}

// routingKeyLength is that of PagerDuty's integration keys.
const routingKeyLength = 32

// checkFormat checks the fields that depend on a webhook's format.
func checkFormat(w *state.Webhook, f *fields) {
	pages := w.Format == state.FormatPagerDuty
	raisesAlarm := func(pattern string) bool {
		return slices.ContainsFunc(notify.Alarms(), func(a notify.Alarm) bool {
			return model.MatchEventType(pattern, a.Raised)
		})
	}
	switch {
	case !slices.Contains([]state.Format{"", state.FormatSlack, state.FormatTeams, state.FormatPagerDuty}, w.Format):
		f.add("/format", "%+.64q is none of slack, teams and pagerduty; leave it out to get the events", w.Format)
	case !pages && w.RoutingKey != "":
		f.add("/routing_key", `needs "format": "pagerduty"`)
	case pages && len(w.RoutingKey) != routingKeyLength:
		f.add("/routing_key", "must be the %d characters of an integration key for the Events API v2", routingKeyLength)
	case pages && !slices.ContainsFunc(w.EventTypes, raisesAlarm):
		f.add("/event_types", "has no alarm; PagerDuty gets only subscription.unserved, .stalled and .conflict")
	}
}
