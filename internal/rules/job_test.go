package rules

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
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

// interrupts stops a run, which takes ten seconds to exit with 0. during is called meanwhile.
func (l *timeline) interrupts(id string, during func()) {
	n := model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: id, Intent: model.IntentGraceful,
		HasDrainTimeout: true, DrainTimeout: time.Hour,
	}
	l.announce(new(n))
	l.passes(5 * time.Second)
	during()
	l.passes(5 * time.Second)
	l.vanishes(id)
	n.Intent, n.Finished, n.DrainTimeout, n.NextRunWithin = model.IntentHealthFailure, true, 0, jobPeriod
	n.Metadata = []byte(`{"exit_code": 0, "interrupted": true, "stderr": "saving\ngot SIGTERM"}`)
	l.announce(&n)
}

// reportsLate delivers the result of a run of one second, which an outage has delayed.
func (l *timeline) reportsLate(id string, intent model.Intent, ago time.Duration) {
	l.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: id, Intent: intent, Finished: true,
		HasDrainTimeout: true, Subscriptions: []string{"s"}, HasSubscriptions: true, NextRunWithin: jobPeriod,
		BeganAgo: ago + time.Second, StoppedAgo: ago,
	})
	l.passes(time.Second)
}

func (l *timeline) job() *state.Job { return l.draft.Jobs.Of(model.DefaultGroup, "s") }

func (l *timeline) dismissesJob() {
	require.NoError(l.t, l.entry(func(d *state.Draft) error {
		peers.DismissJob(d, l.job(), "")
		return nil
	}))
}

func (l *timeline) declaresJob(period time.Duration) {
	l.declare(func(w *model.Workload) { w.Jobs = map[string]time.Duration{"s": period} })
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
			assert.Empty(l.t, l.journal("*"))
			assert.Zero(l.t, l.draft.Peers.Len())
		}, nil, idle},
		"a missed run, after the retention": {func(l *timeline) {
			l.rules.PeerRetention = time.Minute
			l.runs("a", good)
			l.passes(4 * time.Minute)
			assert.Nil(l.t, l.peer("a"))
			assert.Regexp(l.t, idle, l.summary())
			l.passes(time.Minute)
			assert.Empty(l.t, l.journal("orphan.*"))
		}, []string{"5m40s orphaned [s]"}, "^down: 1 job .* has missed a run that was due 50 s ago, and last succeeded 5 min ago.*scheduler"},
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
		}, []string{"40s orphaned [s]"}, "was interrupted on by hand"},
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
			l.dismissesJob()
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
			l.dismissesJob()
			l.passes(10 * time.Minute)
		}, []string{"40s orphaned [s]", "1m0s orphaned_ended [s]", "6m30s orphaned [s]"}, "has missed a run"},
		"a dismissal of a run that hangs": {func(l *timeline) {
			l.beginsRun("a")
			l.passes(6 * time.Minute)
			l.dismissesJob()
			l.passes(6 * time.Minute)
		}, []string{"5m0s orphaned [s]", "6m0s orphaned_ended [s]", "11m0s orphaned [s]"}, "running on a for 12 min"},
		"good runs that overlap": {func(l *timeline) {
			for _, id := range []string{"a", "b", "c"} {
				l.beginsRun(id)
				l.passes(time.Minute)
			}
			for _, id := range []string{"a", "b", "c"} {
				l.exits(id, good)
			}
		}, nil, idle},
		"a success that began before the failure": {func(l *timeline) {
			l.beginsRun("a")
			l.beginsRun("b")
			l.passes(10 * time.Second)
			l.exits("a", bad)
			l.passes(10 * time.Second)
			l.exits("b", good)
			l.passes(time.Minute)
		}, []string{"40s orphaned [s]"}, "failed on a"},
		"many such successes": {func(l *timeline) {
			for i := range 30 {
				l.beginsRun(strconv.Itoa(i))
			}
			l.passes(10 * time.Second)
			l.exits("0", bad)
			for i := 1; i < 30; i++ {
				l.exits(strconv.Itoa(i), good)
			}
			l.passes(time.Minute)
			assert.Len(l.t, l.job().Runs, 20)
		}, []string{"40s orphaned [s]"}, "failed on 0"},
		"a run hangs behind good ones": {func(l *timeline) {
			l.beginsRun("a")
			for i := range 7 {
				l.runs(strconv.Itoa(i), good)
			}
		}, []string{"5m0s orphaned [s]"}, "has been running on a"},
		"an interrupted run": {func(l *timeline) {
			l.beginsRun("a")
			l.passes(10 * time.Second)
			l.interrupts("a", func() { assert.Regexp(l.t, "^changing|^fine", l.summary()) })
			l.passes(time.Minute)
		}, []string{"50s orphaned [s]"}, "was interrupted on a .*last line: got SIGTERM.. Find out"},
		"a retry that begins before the interrupted run has exited": {func(l *timeline) {
			l.beginsRun("a")
			l.passes(10 * time.Second)
			l.interrupts("a", func() { l.beginsRun("b") })
			l.passes(time.Minute)
			l.exits("b", good)
			l.passes(time.Minute)
		}, nil, idle},
		"a retry that begins before the loss is noticed": {func(l *timeline) {
			l.beginsRun("a")
			l.passes(10 * time.Second)
			l.vanishes("a")
			l.passes(5 * time.Second)
			l.beginsRun("b")
			l.exits("b", good)
			l.passes(2 * time.Minute)
			assert.Equal(l.t, state.JobRunLost, l.job().Runs[0].Result)
		}, nil, idle},
		"an earlier success reports after the failure": {func(l *timeline) {
			l.reportsLate("b", bad, 10*time.Second)
			l.reportsLate("a", good, 20*time.Second)
			l.passes(time.Minute)
		}, []string{"32s orphaned [s]"}, "failed on b"},
		"a failure reports after its retry": {func(l *timeline) {
			l.reportsLate("b", good, 10*time.Second)
			l.reportsLate("a", bad, 20*time.Second)
			l.passes(time.Minute)
		}, nil, idle},
		"a stray run leaves a lasting worker its subscription": {func(l *timeline) {
			l.starts("w", nil, "s")
			l.runs("a", good)
			l.exits("w", good)
			assert.Contains(l.t, l.journal("orphan.*"), "1m0s detected [s]")
		}, nil, "1 subscription is without a worker"},
		"a lost run comes back": {func(l *timeline) {
			l.beginsRun("a")
			hb := l.vanishes("a")
			l.passes(time.Minute)
			l.alive["a"] = hb
			l.passes(time.Minute)
			l.exits("a", good)
			require.Len(l.t, l.job().Runs, 1)
			assert.Equal(l.t, 2*time.Minute, l.job().Last().Duration())
		}, []string{"50s orphaned [s]", "1m5s orphaned_ended [s]"}, idle},
		"a declared job never starts": {func(l *timeline) {
			l.declaresJob(2 * time.Minute)
			l.passes(time.Minute)
			l.declare(func(w *model.Workload) {
				w.Jobs, w.LogsURL = map[string]time.Duration{"s": 2 * time.Minute}, "https://logs.example"
			})
			l.passes(2 * time.Minute)
		}, []string{"2m30s unserved [s]"}, "has missed a run .*, and has never succeeded"},
		"the declared period wins, and outlasts a lasting worker": {func(l *timeline) {
			l.declaresJob(10 * time.Minute)
			l.runs("a", good)
			l.passes(8 * time.Minute)
			l.starts("b", nil, "s")
			l.passes(11 * time.Minute)
		}, []string{"19m0s unserved [s]"}, "has been running on b"},
		"its declaration is deleted": {func(l *timeline) {
			l.declaresJob(time.Hour)
			l.runs("a", bad)
			l.declare(nil)
			l.passes(2 * time.Hour)
		}, []string{"40s unserved [s]", "1m0s served [s]"}, "^fine: it has no subscriptions"},
		"it is retired during a retry, which then fails": {func(l *timeline) {
			for _, id := range []string{"a", "b", "c"} {
				l.runs(id, bad)
			}
			l.beginsRun("d")
			l.retiresJob()
			l.passes(time.Minute)
			l.exits("d", bad)
			require.NoError(l.t, l.entry(func(d *state.Draft) error { d.EnqueueAll(); return nil }))
			l.passes(2 * jobPeriod)
		}, []string{"40s orphaned [s]", "3m0s orphaned_ended [s]"}, "^fine: it has no subscriptions"},
		"a declared job is retired": {func(l *timeline) {
			l.declaresJob(time.Minute)
			l.retiresJob()
			l.passes(5 * time.Minute)
			assert.Nil(l.t, l.draft.Workloads.Of(model.DefaultGroup).Jobs)
		}, nil, "^fine: it has no subscriptions"},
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
