package rules

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// freezes lets all workers fall silent and come back, several times.
func (l *timeline) freezes(times int, length time.Duration) {
	for range times {
		alive := maps.Clone(l.alive)
		clear(l.alive)
		l.passes(length)
		l.alive = alive
		l.passes(10 * time.Second)
	}
}

// recycles lets one process after another run s and exit in order, and then starts one that stays.
func (l *timeline) recycles(times int, run, rest time.Duration) {
	for n := range times {
		id := fmt.Sprint("task-", n)
		l.starts(id, nil, "s")
		l.passes(run)
		l.exits(id, model.IntentGraceful)
		l.passes(rest)
	}
	l.starts("last", nil, "s")
}

func TestUpdateOutages_StopsAddUp(t *testing.T) {
	t.Parallel()
	const second, minute = time.Second, time.Minute
	flap := func(l *timeline) {
		l.starts("a", nil, "s")
		l.freezes(7, 35*second)
	}
	drop := func(l *timeline) {
		for range 10 {
			l.starts("a", nil, "s")
			l.passes(5 * second)
			l.starts("a", nil)
			l.passes(40 * second)
		}
	}
	playTimelines(t, map[string]timelineCase{
		"it keeps freezing": {
			flap, []string{"1m55s orphaned [s]"}, "1 subscription is stopping repeatedly: s has stopped 7 times .* on a",
		},
		"its work is declared": {func(l *timeline) {
			l.declare(nil, "s")
			flap(l)
		}, []string{"1m55s unserved [s]"}, "s has stopped 7 times"},
		"it becomes steady": {func(l *timeline) {
			flap(l)
			l.passes(10 * minute)
		}, []string{"1m55s orphaned [s]", "15m10s orphaned_ended [s]"}, "^fine"},
		"it is replaced": {func(l *timeline) {
			flap(l)
			l.exits("a", model.IntentGraceful)
			l.passes(10 * second)
			l.starts("b", nil, "s")
			l.passes(minute)
		}, []string{"1m55s orphaned [s]", "6m25s orphaned_ended [s]"}, "^fine"},
		"its stops are short": {func(l *timeline) {
			l.starts("a", nil, "s")
			l.freezes(4, 20*second)
		}, nil, "^fine"},
		"its stops are rare": {func(l *timeline) {
			l.starts("a", nil, "s")
			for range 4 {
				l.freezes(1, 35*second)
				l.passes(10 * minute)
			}
			assert.Zero(l.t, l.draft.Outages.Changed(), "no record was written")
		}, nil, "^fine"},
		"four consumers of two queues freeze": {func(l *timeline) {
			l.declare(func(w *model.Workload) { w.Shared = new(true) })
			for _, id := range []string{"a", "b", "c", "d"} {
				l.starts(id, nil, "s", "u")
			}
			l.freezes(7, 35*second)
		}, []string{"1m55s orphaned [s u]"}, "^degraded: 2 subscriptions are stopping"},
		"it exits in order, and rests for longer than it runs": {func(l *timeline) {
			l.recycles(20, 5*second, 25*second)
			l.passes(minute)
		}, []string{"1m15s orphaned [s]", "11m0s orphaned_ended [s]"}, "^fine"},
		"it recycles itself": {func(l *timeline) { l.recycles(20, 30*second, 10*second) }, nil, "^fine"},
		"an autoscaler": {func(l *timeline) {
			l.declare(func(w *model.Workload) { scalesToZero(w, alertAfter) })
			l.recycles(20, 5*second, 25*second)
		}, nil, "^fine"},
		"an hourly job without the field": {func(l *timeline) {
			l.declare(func(w *model.Workload) { w.AlertAfter = 70 * minute })
			l.recycles(4, 5*second, time.Hour)
		}, nil, "^fine"},
		"it keeps dropping its work": {drop, []string{"1m55s orphaned [s]"}, "^down: .* s has stopped 10 times"},
		"it keeps dropping declared work": {func(l *timeline) {
			l.declare(nil, "s")
			drop(l)
		}, []string{
			"35s unserved [s]", "45s served [s]", "1m20s unserved [s]", "1m30s served [s]", "1m55s unserved [s]",
		}, "^down"},
	})
}

func TestUpdateOutages_OneAlarmNamesEachCause(t *testing.T) {
	t.Parallel()
	crashLoop := func(l *timeline) {
		for n := range 4 {
			id := fmt.Sprint("task-", n)
			l.starts(id, onVersion("v2"), "s")
			l.passes(5 * time.Second)
			l.exits(id, model.IntentHealthFailure)
			l.passes(10 * time.Second << n)
		}
	}
	playTimelines(t, map[string]timelineCase{
		"a declared crash loop": {func(l *timeline) {
			l.declare(nil, "s")
			crashLoop(l)
		}, []string{"45s unserved [s]"}, "^down: 1 subscription is in a crash loop: v2 has crashed 4 times"},
		"two processes with one id": {func(l *timeline) {
			for n := range 10 {
				replaced := l.alive["a"]
				l.starts("a", func(hb *model.Heartbeat) {
					onVersion("v2")(hb)
					hb.Incarnation = strconv.Itoa(n)
				}, "s")
				if replaced != nil {
					l.beat(replaced)
				}
				l.passes(5 * time.Second)
			}
		}, []string{"35s orphaned [s]"}, "two processes keep taking the id a from each other. Give each worker its own instance id.$"},
		"two processes with one id and different work": {func(l *timeline) {
			l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = "1" }, "s")
			first := l.alive["a"]
			l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = "2" }, "u")
			for range 12 {
				l.passes(5 * time.Second)
				l.beat(first)
			}
		}, []string{"45s orphaned [s]"}, "two processes use the id a. Give each worker its own instance id.$"},
		"a job fails on a new version": {func(l *timeline) {
			for _, version := range []string{"v1", "v2"} {
				l.starts("run-"+version, func(hb *model.Heartbeat) {
					onVersion(version)(hb)
					hb.NextRunWithin = time.Hour
				}, "backup")
				l.exits("run-"+version, model.IntentHealthFailure)
				l.passes(time.Minute)
			}
		}, []string{"30s orphaned [backup]"}, `failed on run-v2 \(version v2\)`},
		"a job has failed before": {func(l *timeline) {
			l.starts("run", func(hb *model.Heartbeat) { hb.NextRunWithin = time.Hour }, "backup")
			l.exits("run", model.IntentHealthFailure)
			l.passes(time.Minute)
			crashLoop(l)
		}, []string{"30s orphaned [backup]", "1m45s orphaned [s]"}, "v2 has crashed 4 times.*; the job backup failed"},
	})
}

func TestNoteIdleCrash_RaisesAnAlarmUntilAWorkerJoinsOrIsForgotten(t *testing.T) {
	t.Parallel()
	crash := func(then func(*timeline)) func(*timeline) {
		return func(l *timeline) {
			l.declare(func(w *model.Workload) { scalesToZero(w, alertAfter) })
			l.starts("a", nil)
			l.exits("a", model.IntentHealthFailure)
			l.passes(time.Minute)
			then(l)
		}
	}
	ended := []string{"30s orphaned []", "1m0s orphaned_ended []"}
	playTimelines(t, map[string]timelineCase{
		"it outlasts the retention": {
			crash(func(l *timeline) { l.waits(1000 * time.Hour) }), ended[:1], "^down: its last worker crashed",
		},
		"a worker joins": {crash(func(l *timeline) { l.starts("b", nil) }), ended, "^fine"},
		"it is forgotten": {crash(func(l *timeline) {
			require.NoError(l.t, l.entry(func(d *state.Draft) error {
				peers.Remove(d, l.peer("a").Name(), "removed")
				return nil
			}))
		}), ended, "^fine"},
	})
}

func TestRetireRemovedNames(t *testing.T) {
	t.Parallel()
	type step = func(*timeline)
	rename := func(l *timeline) { l.declare(nil, "new") }
	stop := func(l *timeline) { l.exits("a", model.IntentGraceful) }
	drop := func(l *timeline) { l.starts("a", nil) }
	deploy := func(l *timeline) { l.starts("b", nil, "new") }
	story := func(wantsReplacement bool, steps ...step) step {
		return func(l *timeline) {
			l.declare(nil, "old")
			l.starts("a", nil, "old")
			for _, next := range steps {
				l.passes(10 * time.Second)
				next(l)
			}
			l.passes(10 * time.Minute)
			assert.Equal(l.t, wantsReplacement, len(l.journal("orphan.*")) > 0)
		}
	}
	later := func(l *timeline) { l.passes(time.Minute) }
	playTimelines(t, map[string]timelineCase{
		"a deploy follows":       {story(false, rename, later, stop, deploy), nil, "^fine"},
		"the worker drops it":    {story(false, rename, drop, deploy), nil, "^fine"},
		"it has dropped it":      {story(false, drop, rename, deploy), nil, "^fine"},
		"the deploy came first":  {story(true, stop, deploy, rename), nil, "^fine"},
		"the deploy never comes": {story(false, rename), []string{"5m10s unserved [new]"}, "^degraded"},
		"the name is added again": {
			story(true, rename, deploy, func(l *timeline) { l.declare(nil, "old") }, stop),
			[]string{"1m10s unserved [old]"},
			"^degraded",
		},
		"the worker crashes": {
			story(true, rename, deploy, func(l *timeline) { l.exits("a", model.IntentHealthFailure) }),
			[]string{"1m0s orphaned [old]"},
			"^degraded",
		},
		"a new process reports it": {
			story(true, rename, deploy, stop, func(l *timeline) {
				l.starts("a", func(hb *model.Heartbeat) { hb.Incarnation = "2" }, "old")
			}, func(l *timeline) { l.exits("a", model.IntentGraceful) }), []string{"1m20s orphaned [old]"}, "^degraded",
		},
	})
}

func TestLoad_TurnsTheAlarmsOfFormat8IntoOutagesWithoutAnEvent(t *testing.T) {
	t.Parallel()
	l := newTimeline(t)
	l.declare(nil, "declared")
	l.starts("a", nil, "s")
	l.exits("a", model.IntentGraceful)
	l.passes(time.Minute)
	stored := maps.Collect(l.draft.Records())
	delete(stored, "secret/outage/default/s")
	delete(stored, "secret/outage/default/declared")
	x := *l.record("declared")
	x.FormerUnserved = true
	for key, record := range map[string]any{
		"secret/placement/default/declared": x,
		"secret/peer-alarm/default/a/subscription.orphaned": state.PeerAlarm{
			Group: model.DefaultGroup, InstanceID: "a", Kind: model.EventSubscriptionOrphaned, Since: start,
			Subscriptions: []string{"s"},
		},
	} {
		var err error
		stored[key], err = json.Marshal(record)
		require.NoError(t, err)
	}
	before, number := l.pages(), l.draft.Number
	l.draft.State = state.New()
	require.NoError(t, l.draft.Load(stored))
	l.draft.Number = number
	require.Equal(t, 2, l.draft.Outages.Len())
	l.draft.EnqueueAll()
	l.passes(time.Minute)
	assert.Equal(t, before, l.pages())
	assert.Zero(t, l.draft.PeerAlarms.Len())
	l.starts("b", nil, "s", "declared")
	assert.Equal(t, []string{"2m0s served [declared]", "2m0s orphaned_ended [s]"}, l.pages()[len(before):])
}
