package coordinator

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestAfter_AdvancesTheCursorOfAQuietGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{JournalSize: 40})
		synctest.Wait()
		pos := c.reader.Head()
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
			entries, err := c.reader.After(t.Context(), pos, query.EventQuery{Group: "quiet"}, 100)
			require.NoError(t, err)
			require.Len(t, entries, 1)
			pos, group = entries[0].Position, entries[0].Event.Data.Group
		}
		synctest.Wait()
	})
}

func TestAutoAssign_RetriesIfTheTargetLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{AutoAssign: map[string]AutoAssign{
			"g": {Strategy: model.StrategyLeastLoaded, Delay: 2 * time.Second},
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

func TestAfter_ReportsAGapOnlyToReadersOfATrimmedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{JournalSize: 20})
		emit := func(groups ...string) {
			require.NoError(t, c.Change(t.Context(), func(d *state.Draft) error {
				for _, group := range groups {
					d.Emit(model.EventPeerJoined, model.EventData{Group: group})
				}
				return nil
			}))
		}
		quiet := query.EventQuery{Group: "quiet", OldestFirst: true}
		emit("noisy", "quiet", "noisy", "quiet")
		before, err := c.reader.Events(quiet)
		require.NoError(t, err)
		for range 50 {
			emit("noisy")
		}
		after, err := c.reader.Events(quiet)
		require.NoError(t, err)
		assert.Equal(t, before, after, "the events keep their positions")

		first := before.Items[0].Position
		next, err := c.reader.After(t.Context(), first, quiet, 1)
		require.NoError(t, err)
		assert.Equal(t, before.Items[1].Position, next[0].Position)
		for _, group := range []string{"noisy", ""} {
			_, err = c.reader.After(t.Context(), first, query.EventQuery{Group: group}, 1)
			assert.ErrorIs(t, err, model.ErrGap, group)
		}
		_, err = c.reader.After(t.Context(), first, query.EventQuery{Team: model.Team{Groups: []string{"quiet"}}}, 1)
		require.NoError(t, err)

		left := slices.Collect(c.reader.AcrossGap(first))
		assert.Equal(t, before.Items[1].Position, left[0].Position)
		_, err = c.reader.After(t.Context(), left[len(left)-1].Position, query.EventQuery{}, 1)
		assert.NoError(t, err, "one gap is enough")
	})
}
