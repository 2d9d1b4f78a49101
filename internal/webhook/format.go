package webhook

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Format is a kind of receiver, such as a chat, that gets messages instead of the JSON events.
type Format struct {
	Name state.Format
	// Label is the display name.
	Label string
	// pause is the minimum time between two calls, which keeps the webhook within its service's rate limit.
	pause time.Duration
	// sendsReminders is false if the receiver has its own reminders, or gets no alarms.
	sendsReminders bool
	// encode returns the bodies of one message. A nil body is a GET.
	encode func(*state.Webhook, *message) []any
	// check validates the fields that the format needs. It may be nil.
	check func(*state.Webhook, *fieldErrors)
}

// Formats returns all formats.
func Formats() []Format {
	return []Format{
		{state.FormatSlack, "Slack", time.Second, true, slack, nil},
		// A Teams workflow accepts more calls, but posts only 25 messages in five minutes.
		{state.FormatTeams, "Teams", 12 * time.Second, true, teams, nil},
		{state.FormatPagerDuty, "PagerDuty", time.Second / 2, false, pagerDuty, checkPagerDuty},
		{state.FormatTemplate, "Another service, with a JSON template", time.Second, true, fillTemplate, checkTemplate},
		{state.FormatPing, "A dead man's switch", 0, false, plainGet, checkPing},
	}
}

// FormatNames returns the formats' names as a phrase, for help and error messages.
func FormatNames() string {
	var names []string
	for _, f := range Formats() {
		names = append(names, string(f.Name))
	}
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}

// formatOf looks up a format by name. It returns the zero value for an unknown one.
func formatOf(name state.Format) Format {
	all := Formats()
	if i := slices.IndexFunc(all, func(f Format) bool { return f.Name == name }); i >= 0 {
		return all[i]
	}
	return Format{}
}

// LabelOf returns what people call the receiver of a format.
func LabelOf(name state.Format) string {
	if name == state.FormatTemplate {
		return "Webhook"
	}
	return cmp.Or(formatOf(name).Label, string(name))
}

// composedMessage has the request bodies of one attempt, in order.
type composedMessage struct {
	bodies [][]byte
	// alarm is the alarm that the message is about, or nil.
	alarm *alarmState
	// companions are the other alarms that the message reports.
	companions []*alarmState
	err        error
}

// compose builds the request bodies for a delivery. For a webhook without a format, the body is the event's JSON.
func compose(v *state.State, w *state.Webhook, d *state.Delivery, dashboard string, now time.Time) (c composedMessage) {
	if w.Format == "" {
		return composedMessage{bodies: [][]byte{d.Event}}
	}
	e, err := notify.EventOf(d)
	if err != nil {
		return composedMessage{err: fmt.Errorf("read the event: %w", err)}
	}
	encode := formatOf(w.Format).encode
	if encode == nil {
		return composedMessage{err: fmt.Errorf("this version cannot send the format %q", w.Format)}
	}
	if !d.AlarmKey.IsZero() {
		c.alarm = alarmStateOf(v, w, d, now)
		if c.alarm.isRedundant() {
			return c
		}
	}
	m := newMessage(&e, c.alarm, dashboard)
	if c.alarm != nil {
		c.companions = c.alarm.companions()
	}
	if c.companions != nil {
		m.combine(append([]*alarmState{c.alarm}, c.companions...), dashboard)
	}
	for _, payload := range encode(w, m) {
		var body []byte
		if payload != nil {
			body, err = json.Marshal(payload)
		}
		if err != nil {
			c.err = fmt.Errorf("encode the message: %w", err)
		}
		c.bodies = append(c.bodies, body)
	}
	return c
}

// pauseAfter returns how long a webhook must wait after a response before its next call.
func pauseAfter(format state.Format, status int) time.Duration {
	if format != "" && status == http.StatusTooManyRequests { // PagerDuty sends no Retry-After
		return 30 * time.Second
	}
	return formatOf(format).pause
}

// MaxConcurrency is the most concurrent calls that a webhook can ask for.
const MaxConcurrency = 64

const minReminder, maxReminder = time.Minute, 7 * 24 * time.Hour

// checkFormat checks the fields that depend on a webhook's format.
func checkFormat(w *state.Webhook, f *fieldErrors) {
	format := formatOf(w.Format)
	switch {
	case format.Name != w.Format:
		f.add("/format", "%+.64q is not %s; leave it out to get the events", w.Format, FormatNames())
	case w.RoutingKey != "" && w.Format != state.FormatPagerDuty:
		f.add("/routing_key", `needs "format": "pagerduty"`)
	case w.Template != "" && w.Format != state.FormatTemplate:
		f.add("/template", `needs "format": "template"`)
	case w.RemindEvery != 0 && !format.sendsReminders:
		f.add("/remind_every_seconds", "is only for a chat or a template")
	case w.RemindEvery != 0 && (w.RemindEvery < minReminder || w.RemindEvery > maxReminder):
		f.add("/remind_every_seconds", "must be between a minute and a week, or 0 for no reminders")
	case w.Concurrency < 0 || w.Concurrency > MaxConcurrency:
		f.add("/concurrency", "must be 1 to %d, or 0 for the default", MaxConcurrency)
	case w.Concurrency > 1 && w.Format != "":
		f.add("/concurrency", "is only for a webhook without a format; messages go one at a time")
	case format.check != nil:
		format.check(w, f)
	}
}
