package rules

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *crew) inPhase(phase model.Phase) (n int) {
	for _, x := range c.draft.Placements.All() {
		if x.Phase == phase {
			n++
		}
	}
	return n
}

// drainTogether announces the shutdowns in one entry.
func (c *crew) drainTogether(leavers []string) {
	require.NoError(c.t, c.entry(func(d *state.Draft) error {
		for _, id := range leavers {
			_, err := c.rules.Peers().ApplyShutdown(d, &model.Shutdown{
				Group: model.DefaultGroup, InstanceID: id, Incarnation: c.beating[id].Incarnation,
				Intent: model.IntentGraceful, DrainTimeout: time.Minute, HasDrainTimeout: true,
			}, true, model.Clock{})
			require.NoError(c.t, err)
		}
		return nil
	}))
}

func TestPlace_ALargeDrainRestartsWhatHasStoppedBeforeItStopsMore(t *testing.T) {
	t.Parallel()
	const workers, names = 8, 400
	c := newCrew(t)
	var leavers []string
	for i := range workers {
		leavers = append(leavers, fmt.Sprint("w", i))
		c.join(leavers[i], "s-{001..400}")
	}
	c.wait(gatherFor)
	for c.inPhase(model.PhaseServing) < names {
		c.obey(leavers...)
	}
	c.join("new", "s-{001..400}")
	c.drainTogether(leavers)
	assert.Empty(t, c.list("w0"), "a worker hands over all its subscriptions together")
	assert.Len(t, c.list("w7"), names/workers, "while the last one goes on serving")

	c.obey("w0")
	assert.Len(t, c.list("new"), names/workers, "the entry with the stops has their grants")

	for range workers {
		c.tick()
	}
	assert.False(t, slices.ContainsFunc(leavers, func(id string) bool { return len(c.list(id)) > 0 }),
		"no drain waits for the stops of another")
}

// The report of a stop would wait behind the other shutdown notifications, while its subscription stands still.
func TestQueueDrains_StopsFewWorkersWhileCommandsFillTheEntry(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	var leavers []string
	for i := range 50 {
		leavers = append(leavers, fmt.Sprint("w", i))
		c.join(leavers[i], "s-{1..50}")
	}
	c.wait(gatherFor)
	c.obey(leavers...)
	c.obey(leavers...)
	require.Equal(t, 50, c.inPhase(model.PhaseServing))
	c.join("new", "s-{1..50}")
	c.drainTogether(leavers)
	assert.Equal(t, 2, c.inPhase(model.PhaseStopping), "one for each pass of the rules")
	c.tick()
	assert.Equal(t, 50, c.inPhase(model.PhaseStopping))
}

func TestPlace_ALongSearchEndsTheEntryBeforeItIsFull(t *testing.T) {
	t.Parallel()
	const workers, names = 200, 100
	d := state.Draft{State: state.New(), Size: state.LargeEntries}
	r := newWorld(t, start, timeout).rules
	d.Open(start)
	for i := range workers { // each has a list of its own, so every search judges all of them
		_, err := r.Heartbeat(&d, &model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: fmt.Sprint("w", i), Incarnation: "1",
			CanServe: []string{"s-{1..100}", fmt.Sprint("t", i, "-{..}")},
		}, false, model.Seen{Newest: true})
		require.NoError(t, err)
	}
	ownedAfterAnEntry := func(at time.Time) int {
		d.Close()
		d.Open(at)
		r.Reconcile(&d)
		return d.Placements.Owned(model.DefaultGroup)
	}
	require.Zero(t, ownedAfterAnEntry(start))
	assert.InDelta(t, 40, ownedAfterAnEntry(start.Add(gatherFor)), 2)
	assert.False(t, d.Full())
	ownedAfterAnEntry(start.Add(gatherFor))
	assert.Equal(t, names, ownedAfterAnEntry(start.Add(gatherFor)))
}

func TestFull_NoRecordOfALargeEntryOutgrowsAUsualEntry(t *testing.T) {
	t.Parallel()
	d := state.Draft{State: state.New(), Size: state.LargeEntries}
	r := newWorld(t, start, timeout).rules
	d.Open(start)
	for i := 0; !d.Full(); i++ {
		hb := &model.Heartbeat{Group: model.DefaultGroup, InstanceID: fmt.Sprint("w", i), Subscriptions: []string{"s"}}
		_, err := r.Heartbeat(&d, hb, false, model.Seen{Newest: true})
		require.NoError(t, err)
	}
	assert.Greater(t, len(d.Close()), state.MaxRecords)
	assert.Less(t, d.Usage.Total(model.ResourceEventBytes), state.MaxBytes/2, "even before it is compressed")
}
