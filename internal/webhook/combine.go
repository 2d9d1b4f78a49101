package webhook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A chat takes as little as one message in 12 seconds, and one lost node can raise an alarm in dozens of groups. So the
// messages that wait together go as one, which names each group. Each keeps its own delivery, which records the call.
// A message that waits for its retry goes along too, or a chat that is back would get what it has missed one by one.

const (
	// detailedAlarms is how many alarms of a combined message get a line of their own.
	detailedAlarms = 5
	// namesInLine limits a line of names in bytes, because Slack limits each block.
	namesInLine = 900
)

// roomForGroups returns how many bytes of group names one message of a webhook may have, or 0 if its receiver needs a
// message for each group.
func roomForGroups(w *state.Webhook) int {
	switch w.Format { //nolint:exhaustive // a pager has an alert for each group
	case state.FormatSlack, state.FormatTeams:
		return 12 << 10 // Teams takes 28 KB
	case state.FormatTemplate:
		uses := func(name string) bool { return usesPlaceholder(w.Template, name) }
		// Only the text can name several groups, and the others are empty in a combined message.
		if uses("text") && !slices.ContainsFunc([]string{"key", "group", "subscriptions", "worker"}, uses) {
			return 600 // with the other lines, that fits Discord's 2,000 characters
		}
	}
	return 0
}

// waitingMessages returns a webhook's queued messages about alarms, the one that has been due longest first.
func waitingMessages(v *state.State, w *state.Webhook) []*state.Delivery {
	waiting := slices.Collect(v.Deliveries.AboutAlarms(w.ID))
	for place := range v.Unsent.AboutAlarms(w.ID) {
		waiting = append(waiting, notify.FirstDelivery(v, w.ID, place))
	}
	slices.SortStableFunc(waiting, func(a, b *state.Delivery) int { return a.NextAttemptAt.Compare(b.NextAttemptAt) })
	return waiting
}

// mayCombine reports whether a message may share its call. A rejected message goes alone, because the receiver may
// object to its text, or to the length of the whole. It gets one more chance to share a call when the receiver works
// again, because an outage can look like a rejection. So does the end of an alarm in a group that is still down,
// because a headline such as "Resolved in 3 groups" would hide that.
func (a *alarmState) mayCombine() bool {
	d, w := a.delivery, a.webhook
	hasSecondChance := w.FailingSince.IsZero() && d.ExtraAt.IsZero()
	isStillDown := a.hasEnded() && a.ending() != dropped && a.health.Level == health.Down
	return !a.IsAboutService() && !d.Manual && !isStillDown && !a.acknowledges() &&
		(!isRejected(w, d) || hasSecondChance)
}

// companions returns the other waiting messages that go with this one. They all begin or go on, all remind, or all
// end in the same way.
func (a *alarmState) companions() (others []*alarmState) {
	w := a.webhook
	room := roomForGroups(w)
	if room == 0 || !a.mayCombine() {
		return nil
	}
	for _, d := range waitingMessages(a.view, w) {
		isEarly := d.NextAttemptAt.After(a.now) && d.AttemptCount == 0
		if d.ID == a.delivery.ID || isEarly || d.Reminder != a.delivery.Reminder {
			continue
		}
		b := alarmStateOf(a.view, w, d, a.now)
		if b.ending() != a.ending() || b.notBefore().After(a.now) || !b.mayCombine() || b.isRedundant() {
			continue
		}
		room -= len(clipName(b.group)) + len(", ")
		if room < 0 {
			break
		}
		others = append(others, b)
	}
	if !slices.ContainsFunc(others, func(b *alarmState) bool { return b.group != a.group }) {
		return nil
	}
	return others
}

// resultOfSharedCall returns the record of a call in which a message was a companion.
func (a *alarmState) resultOfSharedCall(call notify.AttemptResult) *notify.AttemptResult {
	d := a.delivery
	call.ID = d.ID
	call.EventKey = d.At
	call.Due = d.NextAttemptAt
	call.Attempt.Early = d.NextAttemptAt.After(a.now)
	call.Extra = d.AttemptCount > 0 && a.webhook.FailingSince.IsZero()
	call.Overtaken = nil
	a.recordSent(&call)
	return &call
}

// combine turns a message about one alarm into one about several.
func (m *message) combine(all []*alarmState, dashboard string) {
	slices.SortStableFunc(all, func(a, b *alarmState) int {
		return cmp.Or(cmp.Compare(b.health.Level, a.health.Level), cmp.Compare(a.group, b.group))
	})
	groups := make([]string, len(all))
	for i, a := range all {
		groups[i] = a.group
	}
	groups = slices.Compact(groups)
	count := spelling.WithCommas(len(groups))
	m.link = linkTo(dashboard, "") + "alarms"
	m.group, m.subscriptions, m.worker = "", "", ""
	switch first := all[0]; {
	case first.ending() == dropped:
		slices.Sort(groups)
		m.lines = []string{
			"This webhook no longer reports the incidents in " + count + " groups, which may still be open.",
			"Groups: " + joinSomeNames(groups, len(groups)) + ".",
		}
		return
	case first.ending() == resolved:
		m.lines = []string{"Resolved in " + count + " groups.", describeMissed(all)}
	case first.hasEnded():
		m.lines = []string{"Ended in " + count + " groups, but not all of their work runs.", describeMissed(all)}
	case first.delivery.Reminder:
		m.lines = []string{"Reminder: " + count + " groups still need attention."}
	default:
		m.lines = []string{count + " groups need attention.", describeSharedLabels(first.view, groups)}
	}
	detailed := min(len(all), detailedAlarms)
	for _, a := range all[:detailed] {
		m.lines = append(m.lines, a.shortLine())
	}
	m.lines = append(m.lines, nameByHealth(all[detailed:])...)
	m.lines = slices.DeleteFunc(m.lines, func(line string) bool { return line == "" })
}

// describeMissed says how many of the ended alarms a broken webhook was never told about, or returns "".
func describeMissed(all []*alarmState) string {
	missed := 0
	for _, a := range all {
		if a.wasMissed() {
			missed++
		}
	}
	if missed == 0 {
		return ""
	}
	return fmt.Sprintf("This webhook was failing, so it missed %s of these alarms.", spelling.WithCommas(missed))
}

func (a *alarmState) shortLine() string {
	const longest = 2 * maxMessageName
	name, level := clipName(a.group), a.health.Level
	if a.hasEnded() {
		return fmt.Sprintf("%s is %s: %s. The incident lasted %s.",
			name, level, clip(a.health.Reason, longest), a.lasted())
	}
	return fmt.Sprintf("%s is %s: %s.", name, level, clip(a.problem.String(), longest))
}

// nameByHealth returns lines such as "Also down: a, b." for alarms that are sorted by health and group.
func nameByHealth(sorted []*alarmState) (lines []string) {
	for i, a := range sorted {
		switch last := len(lines) - 1; {
		case i > 0 && a.group == sorted[i-1].group:
		case i > 0 && a.health.Level == sorted[i-1].health.Level && len(lines[last]) < namesInLine:
			lines[last] = strings.TrimSuffix(lines[last], ".") + ", " + clipName(a.group) + "."
		default:
			lines = append(lines, fmt.Sprintf("Also %s: %s.", a.health.Level, clipName(a.group)))
		}
	}
	return lines
}
