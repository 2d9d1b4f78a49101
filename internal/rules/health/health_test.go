package health

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

var (
	now     = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	earlier = now.Add(-time.Minute)
)

// condition changes a served subscription.
type condition func(*state.Draft, *state.Placement)

func works(*state.Draft, *state.Placement) {}

func isFree(_ *state.Draft, x *state.Placement) {
	x.Phase = model.PhaseFree
	x.Owner = state.Process{}
}

func isMissing(d *state.Draft, x *state.Placement) {
	isFree(d, x)
	x.DownSince = earlier
}

func isUnserved(d *state.Draft, x *state.Placement) {
	isMissing(d, x)
	raise(d, x, state.NoWorker, model.EventSubscriptionUnserved)
}

func raise(d *state.Draft, x *state.Placement, cause state.OutageCause, event model.EventType) {
	d.PutOutage(x.Name(), &state.Outage{
		Group: x.Group, Subscription: x.Subscription, Incident: "inc", Cause: cause, Since: earlier, Event: event,
	})
}

func isPaused(d *state.Draft, x *state.Placement) {
	isFree(d, x)
	x.Pause = &state.Pause{Since: earlier}
}

func isStalled(d *state.Draft, x *state.Placement) {
	stall := &state.Stall{Group: "g", InstanceID: "w", Subscription: x.Subscription, Since: earlier}
	stall.RunEnded = !x.Owned()
	d.PutStall(stall.Name(), stall)
	raise(d, x, state.Stalled, model.EventSubscriptionStalled)
}

func isStalledBetweenRuns(d *state.Draft, x *state.Placement) {
	isMissing(d, x)
	isStalled(d, x)
}

// groupWith has a subscription in each condition. They are named 0, 1 and so on.
func groupWith(conditions ...condition) *state.State {
	d := &state.Draft{State: state.New()}
	d.Open(now)
	for i, change := range conditions {
		x := &state.Placement{Group: "g", Subscription: strconv.Itoa(i), Phase: model.PhaseServing, Since: earlier}
		x.Owner = state.Process{ID: "w"}
		change(d, x)
		d.PutPlacement(x.Name(), x)
	}
	return &d.State
}

func TestOfGroup(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		of      *state.State
		level   Level
		working int
		reason  string
	}{
		{groupWith(), Fine, 0, "it has no subscriptions"},
		{groupWith(works), Fine, 1, "1 subscription is running"},
		{groupWith(isPaused), Fine, 0, "1 subscription is paused"},
		{groupWith(works, isMissing), Changing, 1, "1 subscription is without a worker"},
		{groupWith(works, isUnserved), Degraded, 1, "1 subscription is without a worker"},
		{groupWith(isPaused, isUnserved), Down, 0, "1 subscription is without a worker"},
		{groupWith(works, isStalled), Degraded, 1, "1 subscription is stalled"},
		{groupWith(works, isStalledBetweenRuns), Degraded, 1, "1 subscription is stalled"},
		{groupWith(isStalled, isStalledBetweenRuns), Down, 0, "2 subscriptions are stalled"},
		{groupWith(isStalled, isUnserved), Down, 0, "; 1 subscription is stalled"},
	} {
		t.Run(fmt.Sprint(c.level, " ", c.reason), func(t *testing.T) {
			g := OfGroup(c.of, now, "g")
			assert.Equal(t, c.level, g.Level)
			assert.Equal(t, c.working, g.Working)
			assert.Equal(t, c.of.Placements.Len(), g.Total)
			assert.Contains(t, g.Reason, c.reason)
			assert.Equal(t, c.level.NeedsPerson(), g.Since.Equal(earlier))
			assert.Equal(t, Fine, OfGroup(c.of, now, "other").Level)
		})
	}
}

func TestOf(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		condition   condition
		state       State
		needsPerson bool
	}{
		{works, Served, false},
		{isPaused, Paused, false},
		{isMissing, Waiting, false},
		{isUnserved, Waiting, true},
		{isStalled, Stalled, true},
	} {
		status := Of(groupWith(c.condition), now, model.SubscriptionKey{Group: "g", Subscription: "0"})
		assert.Equal(t, c.state, status.State)
		assert.Equal(t, c.needsPerson, status.NeedsPerson, c.state)
		assert.Equal(t, earlier, status.Since, c.state)
	}
}

func TestOf_FindsAStopLateAfterFiveSeconds(t *testing.T) {
	t.Parallel()
	s := groupWith(func(_ *state.Draft, x *state.Placement) { x.Phase = model.PhaseStopping })
	for offset, late := range map[time.Duration]bool{-1: false, 0: true, 1: true} {
		status := Of(s, earlier.Add(5*time.Second+offset), model.SubscriptionKey{Group: "g", Subscription: "0"})
		assert.Equal(t, late, status.StopsLate, offset)
	}
}
