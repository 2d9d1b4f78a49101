package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const jobPeriod = 5 * time.Minute

func (l *timeline) beginsRun(id string) {
	l.starts(id, func(hb *model.Heartbeat) { hb.NextRunWithin = jobPeriod }, "s")
}

// runs lets a job run for ten seconds, and then waits for the rest of a minute.
func (l *timeline) runs(id string, intent model.Intent) {
	l.beginsRun(id)
	l.passes(10 * time.Second)
	l.exits(id, intent)
	l.passes(50 * time.Second)
}

// reportsRun sends only a run's last notification, always under the same id, and then waits for a minute.
func (l *timeline) reportsRun(intent model.Intent) {
	l.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "host", Intent: intent, Finished: true, HasDrainTimeout: true,
		Subscriptions: []string{"s"}, HasSubscriptions: true, NextRunWithin: jobPeriod,
	})
	l.passes(time.Minute)
}

func (l *timeline) retiresJob() {
	require.NoError(l.t, l.entry(func(d *state.Draft) error {
		edit := model.MemberEdit{Remove: []string{"s"}}
		_, err := l.rules.Placement().EditMembers(d, model.DefaultGroup, edit, &model.MemberCounts{})
		return err
	}))
}

func TestEditMembers_RefusesToRetireADeclaredJob(t *testing.T) {
	t.Parallel()
	w := newTimeline(t)
	w.runs("a", model.IntentGraceful)
	w.declare(nil, "s")
	assert.ErrorContains(t, w.entry(func(d *state.Draft) error {
		edit := model.MemberEdit{Remove: []string{"s"}}
		_, err := w.rules.Placement().EditMembers(d, model.DefaultGroup, edit, &model.MemberCounts{})
		return err
	}), "remove it there first")
}

func TestUpdateJobs(t *testing.T) {
	t.Parallel()
	const good, bad = model.IntentGraceful, model.IntentHealthFailure
	const idle = "^fine: 1 subscription is idle"
	cases := map[string]timelineCase{
		"good runs": {func(l *timeline) {
			l.runs("a", good)
			l.runs("b", good)
			assert.Empty(l.t, l.journal("orphan.*"))
		}, nil, idle},
		"a missed run, after the retention": {func(l *timeline) {
			l.rules.PeerRetention = time.Minute
			l.runs("a", good)
			l.passes(4 * time.Minute)
			assert.Nil(l.t, l.peer("a"))
			assert.Regexp(l.t, idle, l.summary())
			l.passes(time.Minute)
			assert.Equal(l.t, []string{"5m10s detected [s]"}, l.journal("orphan.*"))
		}, []string{"5m40s orphaned [s]"}, "^down: 1 job .* has missed a run, and last succeeded 5 min ago.*scheduler"},
		"a run that is a little late": {func(l *timeline) {
			l.runs("a", good)
			l.passes(4*time.Minute + 30*time.Second)
			l.runs("b", good)
		}, nil, idle},
		"failures in a row": {func(l *timeline) {
			l.runs("a", good)
			for _, id := range []string{"b", "c", "d", "e", "f"} {
				l.runs(id, bad)
			}
			assert.Equal(l.t, "exit[]", l.asks("r"))
		}, []string{"1m40s orphaned [s]"}, "^down: 1 job .* failed on f 50 s ago with exit code 3, and last succeeded 5 min"},
		"only a success ends the alarm": {func(l *timeline) {
			l.runs("a", bad)
			l.beginsRun("b")
			l.passes(4 * time.Minute)
			l.exits("b", good)
		}, []string{"40s orphaned [s]", "5m0s orphaned_ended [s]"}, idle},
		"it becomes a lasting worker": {func(l *timeline) {
			l.runs("a", good)
			l.starts("b", nil, "s")
			l.passes(3 * jobPeriod)
		}, nil, "^fine: 1 subscription is running"},
		"it is retired while idle": {func(l *timeline) {
			l.runs("a", good)
			l.retiresJob()
			l.passes(3 * jobPeriod)
		}, nil, "^fine: it has no subscriptions"},
		"it is retired after a failure": {func(l *timeline) {
			l.runs("a", bad)
			l.retiresJob()
			l.passes(3 * jobPeriod)
		}, []string{"40s orphaned [s]", "1m0s orphaned_ended [s]"}, "^fine: it has no subscriptions"},
		"a run by hand repairs it, and keeps its schedule": {func(l *timeline) {
			l.runs("a", bad)
			l.starts("by hand", nil, "s")
			l.passes(time.Minute)
			l.vanishes("by hand")
			l.announce(&model.Shutdown{
				Group: model.DefaultGroup, InstanceID: "by hand", Intent: good, Finished: true, HasDrainTimeout: true,
				Metadata: []byte(`{"exit_code": 0}`),
			})
			l.passes(time.Minute)
			assert.Regexp(l.t, idle, l.summary())
			l.passes(jobPeriod)
		}, []string{"40s orphaned [s]", "2m0s orphaned_ended [s]", "7m30s orphaned [s]"}, "has missed a run"},
		"a run by hand is interrupted": {func(l *timeline) {
			l.runs("a", bad)
			l.starts("by hand", nil, "s")
			l.exits("by hand", good)
			l.passes(time.Minute)
		}, []string{"40s orphaned [s]"}, "has lost its run on by hand"},
		"a retry hangs": {func(l *timeline) {
			l.runs("a", good)
			l.passes(3 * time.Minute)
			l.beginsRun("b")
			l.exits("b", bad)
			l.beginsRun("c")
			l.passes(2 * time.Minute)
		}, []string{"5m10s orphaned [s]"}, "failed on b 2 min ago"},
		"a dismissal of a declared job": {func(l *timeline) {
			l.declare(nil, "s")
			l.runs("a", bad)
			l.dismisses("a", "s")
			l.passes(time.Minute)
			assert.Regexp(l.t, idle, l.summary())
			l.passes(jobPeriod)
		}, []string{"40s unserved [s]", "1m0s served [s]", "6m30s unserved [s]"}, "has missed a run"},
		"a quick retry": {func(l *timeline) {
			l.beginsRun("a")
			l.exits("a", bad)
			l.beginsRun("b")
			l.passes(time.Minute)
			l.exits("b", good)
		}, nil, idle},
		"a killed first run": {func(l *timeline) {
			l.beginsRun("a")
			l.vanishes("a")
			l.passes(time.Minute)
		}, []string{"50s orphaned [s]"}, "has lost its run on a, .* has never succeeded"},
		"a success that is reported after the timeout": {func(l *timeline) {
			l.beginsRun("a")
			hb := l.vanishes("a")
			l.passes(40 * time.Second)
			l.alive["a"] = hb
			l.exits("a", good)
			l.passes(time.Minute)
		}, nil, idle},
		"a run that hangs": {func(l *timeline) {
			l.beginsRun("a")
			l.passes(6 * time.Minute)
		}, []string{"5m0s orphaned [s]"}, "has been running on a for 6 min"},
		"a dismissal": {func(l *timeline) {
			l.runs("a", bad)
			l.dismisses("a", "s")
			l.passes(10 * time.Minute)
		}, []string{"40s orphaned [s]", "1m0s orphaned_ended [s]"}, "^fine: it has no subscriptions"},
		"runs without heartbeats": {func(l *timeline) {
			for _, intent := range []model.Intent{bad, good, good, bad, good} {
				l.reportsRun(intent)
			}
		}, []string{
			"30s orphaned [s]", "1m0s orphaned_ended [s]", "3m30s orphaned [s]", "4m0s orphaned_ended [s]",
		}, idle},
		"a job that becomes an ordinary worker": {func(l *timeline) {
			l.runs("a", good)
			l.starts("b", nil, "s")
			l.exits("b", good)
			l.starts("c", nil, "s")
			l.passes(10 * time.Minute)
		}, nil, "^fine: 1 subscription is running"},
	}
	playTimelines(t, cases)
	for name, setUp := range map[string]func(*timeline){
		"declared":      func(l *timeline) { l.declare(nil, "s") },
		"dismiss_after": func(l *timeline) { l.declare(func(w *model.Workload) { scalesToZero(w, time.Second) }) },
		"min_workers":   func(l *timeline) { l.declare(func(w *model.Workload) { w.MinWorkers = new(1) }) },
	} {
		for _, story := range []string{"good runs", "a quick retry", "only a success ends the alarm"} {
			c := cases[story]
			if name != "min_workers" || c.pages == nil {
				if name == "declared" && c.pages != nil {
					c.pages = []string{"40s unserved [s]", "5m0s served [s]"}
				}
				c.story = func(l *timeline) { setUp(l); cases[story].story(l) }
				playTimelines(t, map[string]timelineCase{name + ", " + story: c})
			}
		}
	}
}
