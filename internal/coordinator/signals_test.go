package coordinator

import (
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWakeConcernsOnlyTheGroupThatChanged(t *testing.T) {
	t.Parallel()
	c := inMemory(t, Options{})
	var waiting []wakeup
	for _, group := range []string{"calm", "troubled", ""} {
		waiting = append(waiting, c.signals.handovers.on(group), c.signals.events.on(group))
	}
	waiting = append(waiting, c.signals.elections.on(state.Name("troubled", "e")))
	orphaning(t, c, "troubled", 1)
	var woken []int
	for i, changed := range waiting {
		select {
		case <-changed.fired:
			woken = append(woken, i)
		default:
		}
	}
	assert.Equal(t, []int{2, 3, 4, 5}, woken)
}

func TestAfterKeepsAQuietGroupsStreamInsideTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{JournalSize: 40})
		synctest.Wait()
		pos := c.Head()
		join := func(group string) {
			_, err := c.Heartbeat(t.Context(), model.Heartbeat{Group: group, InstanceID: "a"})
			assert.NoError(t, err)
		}
		go func() {
			for i := range 100 {
				time.Sleep(time.Millisecond)
				join(strconv.Itoa(i))
			}
			join("quiet")
		}()
		for group := ""; group != "quiet"; {
			entries, err := c.After(t.Context(), pos, EventQuery{Group: "quiet"}, 100)
			require.NoError(t, err)
			require.Len(t, entries, 1)
			pos, group = entries[0].Position, entries[0].Event.Data.Group
		}
		synctest.Wait()
	})
}

func TestAutoAssignWaitsAndChoosesAgainWhenTheTargetLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{AutoAssign: map[string]AutoAssign{
			"g": {Strategy: model.StrategyLeastLoaded, After: 2 * time.Second},
		}})
		c.HeartbeatBatch(t.Context(), []model.Heartbeat{
			{Group: "g", InstanceID: "b"}, {Group: "g", InstanceID: "c"},
		})
		orphaning(t, c, "g", 1)
		time.Sleep(1500 * time.Millisecond)
		assert.Zero(t, c.View().Assignments.Len())
		time.Sleep(time.Second)
		assert.Equal(t, 1, c.View().Assignments.CountFor("g", "b"))
		require.NoError(t, c.RemovePeer(t.Context(), model.PeerKey{Group: "g", InstanceID: "b"}))
		synctest.Wait()
		assert.Equal(t, 1, c.View().Assignments.CountFor("g", "c"))
	})
}

func TestWakeupPacesACrowdAndNotItsNeighbour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s signal
		var all sync.WaitGroup
		began, crowd, neighbour := time.Now(), s.on("crowded"), s.on("calm")
		s.fireAll()
		for range 1000 {
			all.Go(func() { crowd.wait(t.Context()) })
		}
		synctest.Wait()
		neighbour.wait(t.Context())
		assert.Zero(t, time.Since(began))
		all.Wait()
		assert.Equal(t, 498*time.Millisecond, time.Since(began))
	})
}
