package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

const quietDeadline = 20 * time.Second

// lists sends a heartbeat of "a" without in_flight_count. Its label changes, so each one rewrites the record.
func (w *world) lists(after time.Duration, subs ...string) {
	w.at(start.Add(after))
	w.beat(&model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "a", Subscriptions: subs, HasSubscriptions: true,
		Labels: map[string]string{"uptime": after.String()},
	})
}

// goesQuiet announces a shutdown of "a", which then keeps sending an empty list until a time.
func (w *world) goesQuiet(until time.Duration) {
	w.lists(0, "s")
	w.leaves(0, "a", quietDeadline)
	for after := time.Duration(0); after < until; after += 5 * time.Second {
		w.lists(after)
	}
	w.status(until, "a")
}

func TestWorksInDrain_AQuietWorkerRaisesTheAlarmAfterItsDeadline(t *testing.T) {
	t.Parallel()
	orphaned := []string{"subscription.orphaned a [s]"}
	want := [3][]string{nil, orphaned, orphaned}
	around(t, quietDeadline+alertAfter, want, func(w *world, at time.Duration) []string {
		w.goesQuiet(min(at, quietDeadline+alertAfter))
		return w.alarms()
	})

	c := newCrew(t)
	c.declare(nil, "s")
	c.goesQuiet(quietDeadline + alertAfter)
	assert.Equal(t, []string{"subscription.unserved  [s]"}, c.alarms())
	assert.True(t, c.peer("a").Leaving(), "claims still wait")
}

func TestWorksInDrain_AnOverdueWorkerWorksUntilItGoesQuiet(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	row := func() state.Row { return w.draft.Row(model.DefaultGroup, "s") }
	w.lists(0, "s")
	w.leaves(0, "a", time.Second)
	w.beats(10*time.Second, "a", 1, "s")
	assert.Equal(t, state.RowHandingOver, row())
	for _, after := range []int{20, 30, 40, 49} {
		w.lists(time.Duration(after) * time.Second)
		assert.Equal(t, state.RowWithoutWorker, row())
	}
	w.lists(50 * time.Second)
	assert.Equal(t, state.RowUnserved, row())
}

func TestChangesOf_AQuietWorkerWithASuccessorIsNoChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.goesQuiet(quietDeadline)
	w.beats(quietDeadline, "b", 0, "s")
	assert.Equal(t, health.Fine, health.OfGroup(&w.draft.State, w.now, model.DefaultGroup).Level)
}

func TestStoppedBefore_ANotificationEndsNoAlarm(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*world){
		"quiet":  func(w *world) { w.goesQuiet(time.Minute) },
		"silent": func(w *world) { w.goesQuiet(time.Second) },
		"stale":  func(w *world) { w.lists(0, "s") },
	} {
		w := newWorld(t, start, timeout)
		stop(w)
		for _, after := range []time.Duration{time.Minute, 80 * time.Second, 2 * time.Minute} {
			w.status(after, "a")
		}
		w.leaves(2*time.Minute, "a", time.Hour)
		assert.Equal(t, state.RowUnserved, w.draft.Row(model.DefaultGroup, "s"), name)
		w.lists(2*time.Minute, "s")
		assert.Equal(t, []string{"subscription.orphaned_ended a [s]"}, w.alarms(), name)
	}
}
