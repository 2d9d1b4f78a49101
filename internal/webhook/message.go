package webhook

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// message is a human-readable notification, before it is encoded for a chat or paging service.
type message struct {
	lines []string
	link  string
	event *model.Event
	// alarm is the incident that the message is about, or nil.
	alarm *alarmState
	// The remaining fields fill a template's placeholders. status is "firing" or "resolved" for an alarm, and otherwise
	// "info".
	kind                                      model.EventType
	group, subscriptions, worker, status, key string
}

const statusFiring, statusResolved = "firing", "resolved"

func newMessage(e *model.Event, a *alarmState, dashboard string) *message {
	m := &message{link: linkTo(dashboard, e.Data.Group), event: e, alarm: a, group: e.Data.Group}
	switch {
	case a == nil:
		names := e.Data.SubscriptionNames()
		m.lines, m.key = eventLines(e), "coordsvc/"+e.ID
		m.kind, m.status = e.Type, "info"
		m.subscriptions, m.worker = joinSomeNames(names, len(names)), e.Data.InstanceID
	case a.hasEnded():
		m.kind, m.status = a.Ended, statusResolved
	case a.IsAboutWorkers():
		m.kind, m.status, m.worker = a.Raised, statusFiring, a.names()
	default:
		m.kind, m.status, m.subscriptions = a.Raised, statusFiring, a.names()
	}
	if a != nil {
		m.lines, m.key = a.lines(), a.key()
		if a.view.Incidents.Get(a.incident.ID) != nil {
			m.link = linkTo(dashboard, "") + "incidents/" + a.incident.ID
		}
	}
	m.lines = slices.DeleteFunc(m.lines, func(line string) bool { return line == "" })
	return m
}

// These limits, in bytes, keep a message within the limits of every format, even after escaping.
const (
	maxMessageName   = 80
	maxMessageDetail = 300
	namesInMessage   = 3
)

// linkTo returns the URL of a group's page, or of the dashboard's root for "".
func linkTo(dashboard, group string) string {
	base, _, _ := strings.Cut(dashboard, "?") // a URL copied from a browser may have a query
	link := strings.TrimSuffix(base, "/") + "/"
	if group == "" {
		return link
	}
	return link + "groups?group=" + url.QueryEscape(group)
}

// eventLines returns the text for an event that neither raises nor ends an alarm. The second line may be empty.
func eventLines(e *model.Event) []string {
	sentence, cause := describeEvent(e)
	return []string{sentence, cause}
}

func describeEvent(e *model.Event) (sentence, cause string) {
	d := &e.Data
	peer := clipName(d.InstanceID)
	switch e.Type { //nolint:exhaustive // the others are named by their type
	case model.EventSubscriptionPaused:
		return subject(d, "is paused.", "are paused."), clip(d.Reason, maxMessageDetail)
	case model.EventSubscriptionResumed:
		return subject(d, "is resumed.", "are resumed."), ""
	case model.EventRunFailed:
		return describeBadRuns(d), clip(d.Detail, maxMessageDetail)
	case model.EventOrphanDetected, model.EventOrphanEscalated:
		cause = peer + " " + describeCause(d) + "."
		if d.Repeat > 0 {
			cause += " This is a repeat, because nobody has taken the work."
		}
		return describeOrphans(d), cause
	case model.EventRolloutJudged:
		version := clipName(cmp.Or(d.Version, "the new workers"))
		return fmt.Sprintf("The rollout of %s %s is %s.", version, inGroup(d), d.Verdict),
			clip(d.Detail, maxMessageDetail)
	case model.EventWebhookTest:
		return "This is a test from coordsvc.", ""
	}
	names := d.SubscriptionNames()
	about := strings.Join(
		strings.Fields(strings.Join([]string{peer, joinSomeNames(names, len(names)), inGroup(d)}, " ")),
		" ",
	)
	return strings.TrimSuffix(string(e.Type)+": "+about, ": ") + ".", clip(d.Reason, maxMessageDetail)
}

func describeBadRuns(d *model.EventData) string {
	worker := clipName(d.InstanceID)
	if d.End != model.RunCrashed {
		return subject(d, "failed on "+worker+".", "")
	}
	return subject(d, "ran on "+worker+", which "+cmp.Or(d.WorkerEnd, model.Crashed).Verb()+".", "")
}

// describeCause says what a worker has done to orphan its work.
func describeCause(d *model.EventData) string {
	switch d.Cause { //nolint:exhaustive // a healthy worker has no orphans
	case model.StatusDraining:
		return "is draining"
	case model.CauseDropped:
		return "dropped that work"
	}
	return model.Ending(d.Cause.Word(d.Intent)).Verb()
}

// describeOrphans names the state of the subscriptions that a worker has left, or is leaving.
func describeOrphans(d *model.EventData) string {
	if len(d.Uncovered) == 0 {
		return subject(d, "has other workers.", "have other workers.")
	}
	word := model.WordWithoutWorker
	if d.Cause == model.StatusDraining {
		word = model.WordHandingOver
	}
	return subject(&model.EventData{Group: d.Group, Subscriptions: d.Uncovered}, "is "+word+".", "are "+word+".")
}

// subject builds a sentence about an event's subscriptions and their group. It ends with one or many, depending on
// their number.
func subject(d *model.EventData, one, many string) string {
	names := d.SubscriptionNames()
	if len(names) > 1 {
		one = cmp.Or(many, one)
	}
	return joinSomeNames(names, len(names)) + " " + inGroup(d) + " " + one
}

func inGroup(d *model.EventData) string {
	if d.Group == "" {
		return ""
	}
	return "in " + clipName(d.Group)
}

func joinSomeNames(names []string, total int) string {
	var shown []string
	for _, name := range names[:min(len(names), namesInMessage)] {
		shown = append(shown, clipName(name))
	}
	if more := total - len(shown); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), more)
	}
	return strings.Join(shown, ", ")
}

// clip reduces a user's text to one line of at most limit bytes.
func clip(text string, limit int) string {
	text = escape(text, len(text)+1)
	if len(text) <= limit {
		return text
	}
	return cutText(text, limit-len("…")) + "…"
}

// clipName shortens a name for a message. It keeps the name's end, which usually tells two names apart.
func clipName(name string) string { return spelling.Shorten(escape(name, len(name)+1), maxMessageName) }
