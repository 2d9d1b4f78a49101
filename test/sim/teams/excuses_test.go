package teams

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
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
			result: "Lost work counts as a scale-down while other work runs, or with `min_workers: 0`.",
			remedy: "Set `min_workers`, or declare the work.",
			hides: func(d *day, o *outage) bool {
				switch {
				case d.DismissAfter == 0 || d.Declared || o.ofStaff || o.freezes || len(o.left) == 0:
					return false
				case o.ofGroup: // the crash of the last processes raises an alarm even then
					return d.ScalesToZero && o.repeats == 0 && (!o.ofProcesses || !allCrashed(o.left))
				}
				return o.to.Sub(o.from) > d.DismissAfter
			},
		},
		{
			when:   "Subscriptions go away on purpose, as in a scale-down.",
			result: "They raise an alarm.",
			remedy: "Don't declare them, and set [`dismiss_after`](../watch.md#set-up-your-group).",
			pages: func(d *day, e *episode) bool {
				vanish := d.Naming == namesOfPods || e.action.emptiesGroup || e.action.shrinks && d.Naming != oneQueue
				return vanish && d.DismissAfter != d.AlertAfter ||
					e.action.emptiesGroup && (d.Declared || !d.ScalesToZero)
			},
		},
		{
			when:   "Workers send no `version` label, `incarnation`, or final notification.",
			result: "A crash loop may go unnoticed, and a deploy or an intended exit may raise an alarm.",
			remedy: "Send all three.",
			hides: func(d *day, o *outage) bool {
				return o.repeats > 0 && !o.freezes && (!d.NewIDs && !d.Incarnation || o.besideOthers && !d.Version)
			},
			pages: func(d *day, e *episode) bool {
				mistakesSuccessor := !d.NewIDs && !d.Incarnation && (d.Announces || d.Finishes)
				seemsOverdue := d.Announces && d.DrainTimeout == 0 && !d.Finishes && d.Timeout >= d.AlertAfter
				crashMatters := e.action.emptiesGroup || d.followsCrash(e)
				seemsCrashed := crashMatters && slices.ContainsFunc(d.workersIn(e.period),
					func(w *worker) bool { return e.contains(w.alive.to) && !w.noticeArrived })
				return mistakesSuccessor || seemsOverdue || seemsCrashed
			},
		},
		{
			when: "All workers keep freezing at the same time.",
			result: "That looks like [outages of the proxy](../details/proxies.md#when-all-workers-fall-silent), so " +
				"the stops don't add up to an alarm.",
			remedy: "Spread the workers over several machines.",
			hides:  func(d *day, o *outage) bool { return o.isSilence && o.ofGroup && d.Size >= sharedBy },
		},
		{
			when:   "coordsvc or your chat is unavailable, or coordsvc is out of memory.",
			result: "A brief outage, or a new worker, may go unnoticed.",
			remedy: "[Watch coordsvc itself](#watch-coordsvc-itself).",
			hides: func(d *day, o *outage) bool {
				refusesWorkers := func(e episode) bool { return e.surrounding.name == fullMemory }
				return o.whileUnwell && (o.to.Before(o.due.Add(d.whileUnwell()+monitorGrace)) ||
					o.besideOthers && slices.ContainsFunc(d.disturbancesOf(o), refusesWorkers))
			},
		},
		{
			when:   "Old and new workers report the same subscription during a rollout.",
			result: "They raise the alarm `subscription.conflict`.",
			remedy: "Stop the old worker first.",
			pages: func(d *day, e *episode) bool {
				return e.action.overlaps && d.NewIDs && d.Naming == fixedNames && !d.Shared
			},
		},
	}
}

// followsCrash reports whether one more crash would add up with those of an earlier episode.
func (d *day) followsCrash(e *episode) bool {
	return slices.ContainsFunc(d.episodes, func(earlier episode) bool {
		crashedThen := func(w *worker) bool { return w.crashed && earlier.contains(w.alive.to) }
		return earlier.from.Before(e.from) && e.from.Sub(earlier.to) < model.FlappingWindow &&
			slices.ContainsFunc(d.workers, crashedThen)
	})
}

// allCrashed is also true for workers that have stopped in order, but without a word.
func allCrashed(workers []*worker) bool {
	return !slices.ContainsFunc(workers, func(w *worker) bool {
		return !w.crashed && (w.Announces || w.Finishes || w.isReplacement) || !w.worksFrom.Before(w.workedUntil)
	})
}

// excuseOutage reports a complaint about an outage, unless it is "" or has an excuse.
func (d *day) excuseOutage(o *outage, complaint string) {
	d.excuse(complaint, func(x excuse) bool { return x.hides != nil && x.hides(d, o) })
}

// excuseEpisode does the same for a clean episode.
func (d *day) excuseEpisode(e *episode, complaint string) {
	d.excuse(complaint, func(x excuse) bool { return x.pages != nil && x.pages(d, e) })
}

func (d *day) excuse(complaint string, applies func(excuse) bool) {
	if complaint == "" {
		return
	}
	if i := slices.IndexFunc(excuses(), applies); i >= 0 {
		d.census.count(excuses()[i].when)
		fmt.Fprintf(&d.log, "EXCUSED %s\n", complaint)
	} else {
		d.t.Error(complaint)
	}
}

const outagesDue, cleanEpisodes = "outages were due", "episodes were clean"

// census counts, over all seeds, what was checked, and how often each excuse was needed.
type census struct {
	mu     sync.Mutex
	needed map[string]int
}

func (c *census) count(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.needed[what]++
}

func (c *census) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%d %s, and %d %s. These excuses were needed:\n",
		c.needed[outagesDue], outagesDue, c.needed[cleanEpisodes], cleanEpisodes)
	for _, x := range excuses() {
		fmt.Fprintf(&text, "%6d  %s\n", c.needed[x.when], x.when)
	}
	excused, unknowns := 0, []string{whileAway, inADrain, frozenOrCutOff, unseenRestart}
	for _, unknown := range unknowns {
		excused += c.needed[unknown]
	}
	fmt.Fprintf(&text, "%d %s. %.1f%% were off and excused, because coordsvc cannot know:\n",
		c.needed[figuresChecked], figuresChecked, 100*float64(excused)/float64(max(c.needed[figuresChecked], 1)))
	for _, unknown := range unknowns {
		fmt.Fprintf(&text, "%6d  %s\n", c.needed[unknown], unknown)
	}
	return text.String()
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
