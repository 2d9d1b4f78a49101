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
	require.NoError(t, c.entry(func(d *state.Draft) error {
		for _, id := range leavers {
			_, err := c.rules.Peers().ApplyShutdown(d, &model.Shutdown{
				Group: model.DefaultGroup, InstanceID: id, Incarnation: c.beating[id].Incarnation,
				Intent: model.IntentGraceful, DrainTimeout: time.Minute, HasDrainTimeout: true,
			}, true, model.Clock{})
			require.NoError(t, err)
		}
		return nil
	}))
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
	assert.Greater(t, len(d.Close()), state.MostRecords)
	assert.Less(t, d.Events.Bytes(), state.MostBytes/2, "even before it is compressed")
}
