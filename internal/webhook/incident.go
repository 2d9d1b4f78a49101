package webhook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file has the words of the messages about an incident.

// ending says why a webhook gets its last message about an incident.
type ending int

const (
	notEnded ending = iota
	// resolved means that the work runs again. ended is for any other outcome, such as a pause.
	resolved
	ended
	// dropped means that the incident no longer passes the webhook's filters, or that the webhook is removed.
	dropped
)

func (a *alarmState) ending() ending {
	switch r := a.incident; {
	case !a.hasEnded():
		return notEnded
	case a.webhook.Deleted || !notify.Covers(a.webhook, r):
		return dropped
	case r.IsResolved():
		return resolved
	}
	return ended
}

// key returns an incident's deduplication key, which is the same from its first message to its last.
func (a *alarmState) key() string {
	kind := state.InheritedKind(a.incident.ID)
	if kind == "" {
		return "coordsvc/" + a.incident.ID
	}
	id := a.webhook.ID // the release that has opened this alert had a key for each webhook
	if a.webhook.Farewell != nil {
		id = a.webhook.Farewell.Of
	}
	return fmt.Sprintf("coordsvc/%s/%s/%x", id, kind, sha256.Sum256([]byte(a.group)))
}

// subject names what an incident is about, as in "Resolved in shop".
func (a *alarmState) subject() string {
	switch {
	case a.group == "":
		return ""
	case a.IsAboutService():
		return " for the team of " + clipName(a.group)
	}
	return " in " + clipName(a.group)
}

func (a *alarmState) lasted() string { return spelling.Age(a.incident.Duration(a.now)) }

func (a *alarmState) endLines() []string {
	r := a.incident
	var headline string
	switch {
	case a.ending() == dropped: // the receiver may have no right to hear of the group any more
		return []string{"This webhook no longer reports the incident" + a.subject() + ", which may still be open."}
	case r.IsOpen():
		headline = fmt.Sprintf("Ended%s after %s for this webhook, but the incident has other alarms.",
			a.subject(), a.lasted())
	case r.IsResolved():
		headline = fmt.Sprintf("Resolved%s: %s, after %s.", a.subject(), a.Resolved, a.lasted())
	default:
		headline = fmt.Sprintf("Ended%s after %s: %s.", a.subject(), a.lasted(), health.DescribeOutcome(r))
	}
	if a.IsAboutService() {
		return []string{headline}
	}
	return []string{
		headline, fmt.Sprintf("The group is %s: %s.", a.health.Level, clip(a.health.Reason, maxMessageDetail)),
	}
}

// acknowledgementLine says who is working on the incident, or returns "".
func (a *alarmState) acknowledgementLine() string {
	ack := a.incident.Acknowledgement
	if ack == nil {
		return ""
	}
	line := clipName(cmp.Or(ack.By, "Someone")) + " is on the incident" + a.subject()
	if ack.Note == "" {
		return line + "."
	}
	return line + ": " + clip(ack.Note, maxMessageDetail)
}

// names returns the newest subscriptions or workers of the most urgent alarm as a phrase, or "".
func (a *alarmState) names() string {
	names := state.Without(a.share.RaisedAfter(0, namesInMessage), []string{""})
	if len(names) == 0 {
		return ""
	}
	return joinSomeNames(names, max(a.problem.Count, len(names)))
}

// firingLines returns the lines of a message about an open incident: the group's health, the counts, the commonest
// cause and a few names.
func (a *alarmState) firingLines() []string {
	t := &a.problem
	var reminder string
	if a.delivery.Reminder {
		lasted := strings.TrimSuffix(a.incident.Duration(a.now).Round(time.Minute).String(), "0s")
		reminder = "Reminder after " + lasted + ": "
	}
	if a.IsAboutService() {
		return []string{reminder + t.What, clip(t.Cause, 2*maxMessageDetail), t.Advice}
	}
	names := a.names()
	switch {
	case names == "":
	case a.IsAboutWorkers():
		names = "Workers: " + names + "."
	default:
		names = "Subscriptions: " + names + "."
	}
	return slices.Concat([]string{
		fmt.Sprintf("%s%s is %s: %s.", reminder, clipName(a.group), a.health.Level, clip(t.What, 2*maxMessageName)),
		a.newsLine(),
		"Cause: " + clip(t.Cause, 2*maxMessageDetail) + ".",
		names,
	}, a.otherKindLines(), []string{a.workingLine(), clip(t.Advice, 2*maxMessageDetail)})
}

// otherKindLines describes the next few kinds of the incident's alarms.
func (a *alarmState) otherKindLines() (lines []string) {
	const most = 2
	for _, t := range a.otherProblems[:min(len(a.otherProblems), most)] {
		lines = append(lines, "Also, "+clip(t.String(), maxMessageDetail)+".")
	}
	return lines
}

// workingLine counts what still works. The alarms of one outage are raised one by one, so the first message may count
// only a few of them.
func (a *alarmState) workingLine() (line string) {
	if a.health.Total > 0 {
		line = fmt.Sprintf("Running: %s of %s.",
			spelling.WithCommas(a.health.Running()), spelling.WithCommas(a.health.Total))
	}
	if n := a.health.Tally[state.RowHandingOver]; n > 0 {
		line += " Handing over: " + spelling.WithCommas(n) + "."
	}
	if n := a.health.Tally[state.RowIdle]; n > 0 {
		line += " Idle: " + spelling.WithCommas(n) + "."
	}
	return line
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

// lines returns the whole text of the message.
func (a *alarmState) lines() []string {
	switch {
	case a.hasEnded():
		return append(a.endLines(), a.missedLine())
	case a.acknowledges() && a.isUpdate() && !a.hasChanged() && !a.mustRepeat():
		return []string{a.acknowledgementLine(), a.firingLines()[0]}
	}
	return append(a.firingLines(), a.acknowledgementLine())
}

// wasMissed reports whether a broken webhook has not been told that an incident began.
func (a *alarmState) wasMissed() bool {
	return a.webhook.Broken() && a.lastSentCount == 0 && notify.RaisesAlarm(a.delivery.EventType)
}

// missedLine says that a broken webhook has missed the beginning of an incident that has ended, or returns "".
func (a *alarmState) missedLine() string {
	if !a.wasMissed() {
		return ""
	}
	return fmt.Sprintf("This webhook was failing, so it missed the alarm %s that began at %s.", a.delivery.EventType,
		a.delivery.EventTimestamp.Format(time.RFC3339))
}
