package teams

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// excuse is something that coordsvc cannot know from what a team sends. It is either an outage that raises no alarm, or
// a clean episode that does.
type excuse struct {
	// when, result and remedy are a row of the manual's table.
	when, result, remedy string

	hides func(*day, *outage) bool
	pages func(*day, *episode) bool
}

func excuses() []excuse {
	return []excuse{
		{
			when:   "A worker keeps listing a subscription that it no longer works on.",
			result: "The work may count as running.",
			remedy: "List only what is running.",
			hides: func(d *day, o *outage) bool {
				return d.Drain == sendsFullList && slices.ContainsFunc(o.left, func(w *worker) bool {
					return w.alive.to.After(w.workedUntil.Add(onTime))
				})
			},
		},
		{
			when:   "The workload has `dismiss_after`.",
			result: "Undeclared work raises a lasting alarm only if the group's last workers crash.",
			remedy: "Declare the subscriptions that must always run.",
			hides: func(d *day, o *outage) bool {
				return d.DismissAfter > 0 && !d.Declared && (!o.ofGroup || !allCrashed(o.left))
			},
		},
		{
			when:   "Subscriptions go away on purpose, as in a scale-down, or if their names contain the pod's name.",
			result: "They raise an alarm.",
			remedy: "Don't declare them, and give `dismiss_after` the value of `alert_after`.",
			pages: func(d *day, e *episode) bool {
				vanish := d.Naming == namesOfPods || e.action.emptiesGroup || e.action.shrinks && d.Naming != oneQueue
				return vanish && d.DismissAfter != d.AlertAfter || e.action.emptiesGroup && d.Declared
			},
		},
		{
			when: "A worker stops, and no shutdown notification arrives.",
			result: "It counts as a crash, which raises an alarm in a crash loop, " +
				"or if it was the group's last worker.",
			remedy: "Send the notification, and retry it.",
			pages: func(d *day, e *episode) bool {
				return e.action.shrinks && slices.ContainsFunc(d.workersIn(e.period), func(w *worker) bool {
					return e.contains(w.alive.to) && !w.noticeArrived &&
						(e.action.emptiesGroup || d.Naming == fixedNames)
				})
			},
		},
		{
			when:   "A worker reports work after its drain's deadline, and then exits without `finished`.",
			result: "It is `overdue` until its heartbeats time out, which raises an alarm if that takes `alert_after`.",
			remedy: "Send `drain_timeout_seconds`, and `finished` at the end.",
			pages: func(d *day, _ *episode) bool {
				return d.Announces && d.DrainTimeout == 0 && !d.Finishes && d.Timeout >= d.AlertAfter
			},
		},
		{
			when:   "A worker announces its shutdown, and restarts under the same id without an `incarnation`.",
			result: "The new process may count as the old one, and be `overdue`.",
			remedy: "Send an `incarnation`.",
			pages:  func(d *day, _ *episode) bool { return !d.NewIDs && !d.Incarnation && (d.Announces || d.Finishes) },
		},
		{
			when:   "Old and new workers report the same subscription during a rollout.",
			result: "They raise the alarm `subscription.conflict`.",
			remedy: "Stop the old worker first, or set `shared_subscriptions`.",
			pages: func(d *day, e *episode) bool {
				return e.action.overlaps && d.NewIDs && d.Naming == fixedNames && !d.Shared
			},
		},
	}
}

// allCrashed is also true for workers that have stopped in order, but without a word.
func allCrashed(workers []*worker) bool {
	return !slices.ContainsFunc(workers, func(w *worker) bool {
		return !w.crashed && (w.Announces || w.Finishes || w.isReplacement) || !w.worksFrom.Before(w.workedUntil)
	})
}

func (d *day) cannotKnow(o *outage) bool {
	return slices.ContainsFunc(excuses(), func(x excuse) bool { return x.hides != nil && x.hides(d, o) })
}

func (d *day) mustPage(e *episode) bool {
	return slices.ContainsFunc(excuses(), func(x excuse) bool { return x.pages != nil && x.pages(d, e) })
}

func TestTheManualListsTheSameExcuses(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/run/alarms.md")
	require.NoError(t, err)
	rows := []string{"| --- | --- | --- |"}
	for _, x := range excuses() {
		rows = append(rows, "| "+strings.Join([]string{x.when, x.result, x.remedy}, " | ")+" |")
	}
	assert.Contains(t, string(page), strings.Join(rows, "\n")+"\n\n")
}
