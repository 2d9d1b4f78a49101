package webhook

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// message is an event for people, as plain text. Cause may be empty.
type message struct{ sentence, cause, link string }

// These limits, in bytes, keep a message within the limits of every format, even after escaping.
const (
	maxMessageName   = 80
	maxMessageDetail = 300
	namesInMessage   = 3
)

// messageOf words an event. The state adds the newest failure, which the event does not have.
func messageOf(v *state.State, e *model.Event, dashboard string) message {
	base, _, _ := strings.Cut(dashboard, "?") // people copy the URL from a browser
	m := message{link: strings.TrimSuffix(base, "/") + "/"}
	if e.Data.Group != "" {
		m.link += "groups?group=" + url.QueryEscape(e.Data.Group)
	}
	m.sentence, m.cause = words(v, e)
	return m
}

func words(v *state.State, e *model.Event) (sentence, cause string) {
	d := &e.Data
	peer := clip(d.InstanceID, maxMessageName)
	switch e.Type { //nolint:exhaustive // the others are named by their type
	case model.EventSubscriptionUnserved:
		return subject(d, "is not served.", "are not served."), obstacle(v, d)
	case model.EventSubscriptionServed:
		if how := clip(d.Reason, maxMessageName); how != "served" {
			return subject(d, "is "+how+", so its alarm has ended.", "are "+how+", so their alarm has ended."), ""
		}
		return subject(d, "is served again.", "are served again."), ""
	case model.EventSubscriptionStalled:
		return subject(d, "is stalled on "+peer+".", ""), stallCause(d)
	case model.EventSubscriptionStallEnded:
		return subject(d, "is no longer stalled on "+peer+".", ""), ""
	case model.EventSubscriptionConflict:
		return subject(d, "runs on several workers.", ""), "It is reported by " + some(d.Peers) + "."
	case model.EventSubscriptionConflictResolved:
		return subject(d, "no longer runs on several workers.", ""), ""
	case model.EventSubscriptionPaused:
		return subject(d, "is paused.", "are paused."), clip(d.Reason, maxMessageDetail)
	case model.EventSubscriptionResumed:
		return subject(d, "is resumed.", "are resumed."), ""
	case model.EventRunFailed:
		return subject(d, string(d.End)+" on "+peer+".", ""), clip(d.Detail, maxMessageDetail)
	case model.EventOrphanDetected, model.EventOrphanEscalated:
		return subject(d, "needs a new owner.", "need a new owner."), fmt.Sprintf("%s is %s.", peer, d.Cause)
	case model.EventWebhookTest:
		return "This is a test from coordsvc.", ""
	}
	about := strings.Join(strings.Fields(strings.Join([]string{peer, some(d.About()), inGroup(d)}, " ")), " ")
	return strings.TrimSuffix(string(e.Type)+": "+about, ": ") + ".", clip(d.Reason, maxMessageDetail)
}

// subject names an event's subscriptions and their group, and goes on with one of two endings.
func subject(d *model.EventData, one, many string) string {
	names := d.About()
	if len(names) > 1 {
		one = cmp.Or(many, one)
	}
	return some(names) + " " + inGroup(d) + " " + one
}

func inGroup(d *model.EventData) string {
	if d.Group == "" {
		return ""
	}
	return "in " + clip(d.Group, maxMessageName)
}

func some(names []string) string {
	var shown []string
	for _, name := range names[:min(len(names), namesInMessage)] {
		shown = append(shown, clip(name, maxMessageName))
	}
	if more := len(names) - len(shown); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), more)
	}
	return strings.Join(shown, ", ")
}

// clip puts a user's text on one line of at most the given bytes.
func clip(text string, most int) string {
	text = escape(text, len(text)+1)
	if len(text) <= most {
		return text
	}
	return cutText(text, most-len("…")) + "…"
}

func obstacle(v *state.State, d *model.EventData) string {
	cause := cmp.Or(map[string]string{
		"no_worker": "No healthy worker serves or offers it.",
		"no_room": "Every worker that offers it is full, stuck or cordoned, or refuses it. " +
			"A worker is full at its capacity, or at the service's --max-subscriptions.",
		"gathering":       "Placement waits for more workers to join.",
		"starting":        "Its start has not finished.",
		"stopping":        "Its owner has not stopped it.",
		"failed":          "Its handler has failed.",
		"failing":         "It keeps failing, or its owners keep crashing.",
		"resting":         "Its owners crashed repeatedly, so it rests.",
		"awaiting_return": "It waits for its last owner to come back.",
		"claimed":         "A worker has claimed it, and has not started.",
	}[d.Reason], clip(d.Reason, maxMessageName))
	for _, name := range d.Subscriptions {
		if x := v.Placements.Get(state.Name(d.Group, name)); x != nil && x.Failure != "" {
			return fmt.Sprintf("%s %s last failed on %s: %s", cause, clip(name, maxMessageName),
				clip(x.FailedOn, maxMessageName), clip(x.Failure, maxMessageDetail))
		}
	}
	return cause
}

func stallCause(d *model.EventData) string {
	if d.Reason == "not_reporting" {
		return "Its handler has stopped reporting."
	}
	behind := time.Duration(min(d.BehindSeconds, 9e9) * float64(time.Second))
	return fmt.Sprintf("It is %s behind, and its position does not move.", behind.Round(time.Second))
}
