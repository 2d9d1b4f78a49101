package webhook

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// message is a human-readable notification, before it is encoded for a chat or paging service.
type message struct {
	lines []string
	link  string
	event *model.Event
	// alarm is the alarm that the message is about, or nil.
	alarm *alarmState
	// The remaining fields fill a template's placeholders. status is "firing" or "resolved" for an alarm, and otherwise
	// "info".
	kind                                      model.EventType
	group, subscriptions, worker, status, key string
}

const statusFiring, statusResolved = "firing", "resolved"

func newMessage(w *state.Webhook, e *model.Event, a *alarmState, dashboard string) *message {
	m := &message{link: linkTo(dashboard, e.Data.Group, a), event: e, alarm: a, group: e.Data.Group}
	m.key = "coordsvc/" + e.ID
	if a != nil {
		m.key = a.key(w)
	}
	switch {
	case a == nil:
		names := e.Data.SubscriptionNames()
		m.lines = eventLines(e)
		m.kind, m.status = e.Type, "info"
		m.subscriptions, m.worker = joinSomeNames(names, len(names)), e.Data.InstanceID
	case a.problem.Count == 0:
		m.lines = append(a.resolvedLines(), a.missedLine(w))
		m.kind, m.status = a.Ended, statusResolved
	default:
		names := a.NewestNames(a.view, a.group, namesInMessage)
		var named string
		if len(names) > 0 {
			named = joinSomeNames(names, max(a.problem.Count, len(names)))
		}
		m.lines = a.lines(named)
		m.kind, m.status = a.Raised, statusFiring
		if a.IsAboutWorkers() {
			m.worker = named
		} else {
			m.subscriptions = named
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

// linkTo returns the URL of the dashboard page that is most relevant to a message. a may be nil.
func linkTo(dashboard, group string, a *alarmState) string {
	base, _, _ := strings.Cut(dashboard, "?") // a URL copied from a browser may have a query
	link := strings.TrimSuffix(base, "/") + "/"
	switch {
	case group == "":
		return link
	case a != nil && a.problem.Rollout > 0:
		return fmt.Sprintf("%srollouts/%d?group=%s", link, a.problem.Rollout, url.QueryEscape(group))
	}
	return link + "groups?group=" + url.QueryEscape(group)
}

func (a *alarmState) resolvedLines() []string {
	switch {
	case a.IsAboutService() && a.group != "": // another team's webhook may still be broken
		return []string{fmt.Sprintf("Resolved for the team of %s: %s.", clipName(a.group), a.Resolved)}
	case a.IsAboutService():
		return []string{"Resolved: " + a.Resolved + "."}
	}
	return []string{
		fmt.Sprintf("Resolved in %s: %s.", clipName(a.group), a.Resolved),
		fmt.Sprintf("The group is %s: %s.", a.health.Level, clip(a.health.Reason, maxMessageDetail)),
	}
}

// wasMissedBy reports whether a broken webhook has not been told that an alarm began.
func (a *alarmState) wasMissedBy(w *state.Webhook) bool {
	return w.Broken() && a.lastSentCount == 0 && a.delivery.EventType == a.Raised
}

// missedLine says that a broken webhook has missed the beginning of an alarm that has ended, or returns "".
func (a *alarmState) missedLine(w *state.Webhook) string {
	if !a.wasMissedBy(w) {
		return ""
	}
	return fmt.Sprintf("This webhook was failing, so it missed the alarm %s that began at %s.", a.Raised,
		a.delivery.EventTimestamp.Format(time.RFC3339))
}

// lines returns the lines of a message about an alarm: the group's health, the count, the commonest cause and a few
// names.
func (a *alarmState) lines(names string) []string {
	t := &a.problem
	var reminder string
	if a.delivery.Reminder {
		lasted := strings.TrimSuffix(a.now.Sub(t.Since).Round(time.Minute).String(), "0s")
		reminder = "Reminder after " + lasted + ": "
	}
	if a.IsAboutService() {
		return []string{reminder + t.What, clip(t.Cause, 2*maxMessageDetail), t.Advice}
	}
	switch {
	case names == "":
	case a.IsAboutWorkers():
		names = "Workers: " + names + "."
	default:
		names = "Subscriptions: " + names + "."
	}
	// The alarms of one outage are raised one by one, so the first message may count only a few.
	var working string
	if a.health.Total > 0 {
		working = fmt.Sprintf("Running: %s of %s.",
			spelling.WithCommas(a.health.Running()), spelling.WithCommas(a.health.Total))
	}
	if n := a.health.Tally[state.RowHandingOver]; n > 0 {
		working += " Handing over: " + spelling.WithCommas(n) + "."
	}
	if n := a.health.Tally[state.RowIdle]; n > 0 {
		working += " Idle: " + spelling.WithCommas(n) + "."
	}
	return []string{
		fmt.Sprintf("%s%s is %s: %s.", reminder, clipName(a.group), a.health.Level,
			clip(t.What, 2*maxMessageName)),
		a.newsLine(),
		"Cause: " + clip(t.Cause, 2*maxMessageDetail) + ".",
		names,
		working,
		clip(t.Advice, 2*maxMessageDetail),
	}
}

// newsLine returns a line that names what has failed since the last message, or "".
func (a *alarmState) newsLine() string {
	news := state.Without(a.newNames(), []string{""})
	if len(news) == 0 {
		return ""
	}
	if len(news) > namesInMessage {
		return "New: " + joinSomeNames(news[:namesInMessage], namesInMessage) + " and more."
	}
	return "New: " + joinSomeNames(news, len(news)) + "."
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
