package webhook

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// message is plain text for people.
type message struct {
	lines []string
	link  string
}

// These limits, in bytes, keep a message within the limits of every format, even after escaping.
const (
	maxMessageName   = 80
	maxMessageDetail = 300
	namesInMessage   = 3
)

func linkTo(dashboard, group string) string {
	base, _, _ := strings.Cut(dashboard, "?") // people copy the URL from a browser
	link := strings.TrimSuffix(base, "/") + "/"
	if group == "" {
		return link
	}
	return link + "groups?group=" + url.QueryEscape(group)
}

// lines says how the group is, with the count, the commonest cause and a few names.
func (a *alarmState) lines(v *state.State) []string {
	group := clip(a.group, maxMessageName)
	t := &a.trouble
	switch ofStore := a.Raised == model.EventStoreFilling; {
	case ofStore && t.Count == 0:
		return []string{"Resolved: " + a.Resolved + "."}
	case ofStore:
		return []string{"The store of coordsvc is filling up. When it is full, no work moves.", t.Cause}
	case t.Count == 0:
		return []string{
			fmt.Sprintf("Resolved in %s: %s.", group, a.Resolved),
			fmt.Sprintf("The group is %s: %s.", a.health.Level, clip(a.health.Reason, maxMessageDetail)),
		}
	}
	label := "Subscriptions: "
	if a.Raised == model.EventSubscriptionStuck || a.Raised == model.EventSubscriptionOverdue {
		label = "Workers: "
	}
	names, total := a.names(v)
	return []string{
		fmt.Sprintf("%s is %s: %s.", group, a.health.Level, clip(t.What, 2*maxMessageName)),
		"Cause: " + clip(t.Cause, maxMessageDetail) + ".",
		label + some(names, total) + ".",
		// The alarms of one outage are raised one by one, so the first message may count only a few.
		fmt.Sprintf("Working: %s of %s.", spelling.Grouped(a.health.Working), spelling.Grouped(a.health.Total)),
	}
}

// names returns the first of the subscriptions or workers that have the alarm, and their number.
func (a *alarmState) names(v *state.State) (names []string, total int) {
	const read = 100
	switch a.Raised { //nolint:exhaustive // the others are no alarms
	case model.EventSubscriptionUnserved:
		for _, x := range v.Placements.Select(a.group, state.Unserved).First(read) {
			names = append(names, x.Subscription)
		}
	case model.EventSubscriptionStalled:
		for _, s := range v.Stalls.All(a.group) {
			names = append(names, s.Subscription)
			if len(names) == read {
				break
			}
		}
	case model.EventSubscriptionConflict:
		for _, c := range v.Conflicts.Announced(a.group).First(read) {
			names = append(names, c.Subscription)
		}
	case model.EventSubscriptionOrphaned:
		for _, of := range v.PeerAlarms.RaisedIn(a.group, a.Raised).First(namesInMessage) {
			names = append(names, of.Subscriptions...)
		}
	case model.EventSubscriptionStuck, model.EventSubscriptionOverdue:
		for _, of := range v.PeerAlarms.RaisedIn(a.group, a.Raised).First(namesInMessage) {
			names = append(names, of.InstanceID)
		}
	case model.EventSubscriptionRewound, model.EventSubscriptionUnsaved:
		for _, of := range v.CheckpointAlarms.RaisedIn(a.group, a.Raised).First(read) {
			names = append(names, of.Subscription)
		}
	default:
		names = v.Placements.FailingIn(v.Rollouts.Failing(a.group))
	}
	return ranges.First(names, namesInMessage), max(a.trouble.Count, len(names))
}

// eventLines words an event that neither raises nor ends an alarm. The second line may be empty.
func eventLines(e *model.Event) []string {
	sentence, cause := words(e)
	return []string{sentence, cause}
}

func words(e *model.Event) (sentence, cause string) {
	d := &e.Data
	peer := clip(d.InstanceID, maxMessageName)
	switch e.Type { //nolint:exhaustive // the others are named by their type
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
	names := d.About()
	about := strings.Join(strings.Fields(strings.Join([]string{peer, some(names, len(names)), inGroup(d)}, " ")), " ")
	return strings.TrimSuffix(string(e.Type)+": "+about, ": ") + ".", clip(d.Reason, maxMessageDetail)
}

// subject names an event's subscriptions and their group, and goes on with one of two endings.
func subject(d *model.EventData, one, many string) string {
	names := d.About()
	if len(names) > 1 {
		one = cmp.Or(many, one)
	}
	return some(names, len(names)) + " " + inGroup(d) + " " + one
}

func inGroup(d *model.EventData) string {
	if d.Group == "" {
		return ""
	}
	return "in " + clip(d.Group, maxMessageName)
}

func some(names []string, total int) string {
	var shown []string
	for _, name := range names[:min(len(names), namesInMessage)] {
		shown = append(shown, clip(name, maxMessageName))
	}
	if more := total - len(shown); more > 0 {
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
