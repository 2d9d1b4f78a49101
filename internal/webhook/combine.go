package webhook

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A chat takes as little as one message in 12 seconds, and one lost node can raise an alarm in dozens of groups. So the
// messages that wait together go as one, which names each group. Each keeps its own delivery, which records the call.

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
		if !usesPlaceholder(w.Template, "key") && !usesPlaceholder(w.Template, "group") {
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

// mayCombine is false for a rejected message, which would otherwise take the others with it at each retry.
func (a *alarmState) mayCombine(w *state.Webhook) bool {
	d := a.delivery
	return !a.IsAboutService() && !d.Manual && !d.LastAttempt().Rejected && a.missedLine(w) == ""
}

// companions returns the other due messages that go with this one. They all begin or go on, all remind, or all end.
func (a *alarmState) companions(w *state.Webhook) (others []*alarmState) {
	room := roomForGroups(w)
	if room == 0 || !a.mayCombine(w) {
		return nil
	}
	for _, d := range waitingMessages(a.view, w) {
		if d.ID == a.delivery.ID || d.NextAttemptAt.After(a.now) || d.Reminder != a.delivery.Reminder {
			continue
		}
		b := alarmStateOf(a.view, d, d.AlarmKey, a.now)
		if b.hasEnded() != a.hasEnded() || b.notBefore(a.view).After(a.now) || !b.mayCombine(w) || b.isRedundant(w) {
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

func (a *alarmState) hasEnded() bool { return a.problem.Count == 0 }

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
	switch first := all[0]; {
	case first.hasEnded():
		m.lines = []string{"Resolved in " + count + " groups."}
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
	m.link = linkTo(dashboard, "", nil) + "alarms"
	m.group, m.subscriptions, m.worker = "", "", ""
}

func (a *alarmState) shortLine() string {
	const longest = 2 * maxMessageName
	text := a.problem.String()
	if a.hasEnded() {
		text = a.health.Reason
	}
	return fmt.Sprintf("%s is %s: %s.", clipName(a.group), a.health.Level, clip(text, longest))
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

// describeSharedLabels names the labels that most of the groups' lost workers have, such as their node, or returns "".
// It leaves out a label that a healthy worker has too, such as the environment.
func describeSharedLabels(v *state.State, groups []string) string {
	const sampled = 50
	counts, ofHealthy := map[string]int{}, map[string]bool{}
	lost := 0
	isOpen := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	isHealthy := func(p *state.Peer) bool { return p.Status == model.StatusHealthy }
	for _, group := range groups {
		seen := map[string]bool{}
		for _, o := range v.OldestOrphans(group, isOpen).First(sampled) {
			if p := v.Peers.LookUp(group, o.InstanceID); p != nil && p.Gone() && !seen[p.ID] {
				seen[p.ID] = true
				lost++
				for key, value := range p.Labels {
					counts[key+"="+value]++
				}
			}
		}
		for _, p := range v.Peers.Select(group, "", "", isHealthy).First(1) {
			for key, value := range p.Labels {
				ofHealthy[key+"="+value] = true
			}
		}
	}
	maps.DeleteFunc(counts, func(label string, n int) bool { return ofHealthy[label] || n < 2 || 2*n <= lost })
	if len(counts) == 0 {
		return ""
	}
	most := slices.Max(slices.Collect(maps.Values(counts)))
	maps.DeleteFunc(counts, func(_ string, n int) bool { return n < most })
	labels := slices.Sorted(maps.Keys(counts))
	who := "Their lost workers all"
	if most < lost {
		who = "Most of their lost workers"
	}
	return who + " have " + joinSomeNames(labels, len(labels)) + "."
}
