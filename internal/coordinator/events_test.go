package coordinator

import (
	"context"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules"
)

func TestAfter_ReportsEventsLostInARestore(t *testing.T) {
	joinAndResume := func(dir, id string, from query.Position) (head query.Position, resumed error) {
		t.Run(id, func(t *testing.T) {
			store, err := file.Open(t.Context(), file.Options{Dir: dir})
			require.NoError(t, err)
			t.Cleanup(func() { assert.NoError(t, store.Close()) })
			c := New(Options{
				Store: store, Elector: alone{}, Rules: rules.Rules{Config: model.DefaultConfig()},
				Limits: model.DefaultLimits(), StoreTimeout: time.Minute,
			})
			_, err = c.Begin(t.Context(), id)
			require.NoError(t, err)
			lead(t, c)
			_, err = c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: id})
			require.NoError(t, err)
			head = c.reader.Head()
			_, resumed = c.reader.After(t.Context(), from, query.EventQuery{}, 1)
		})
		return head, resumed
	}
	live, backup := t.TempDir(), t.TempDir()
	saved, err := joinAndResume(live, "saved", query.Position{})
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(backup, os.DirFS(live)))
	lost, err := joinAndResume(live, "lost", saved)
	require.NoError(t, err, "a restart is no gap")
	require.Eventually(t, func() bool { return ledger.NextNumber(0, time.Now()) > lost.Revision },
		time.Minute, time.Millisecond)
	_, err = joinAndResume(backup, "restored", lost)
	assert.ErrorIs(t, err, model.ErrGap)
}

func TestAfter_ReportsNoGapForOtherGroupsEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{JournalSize: 100})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var streams sync.WaitGroup
		for i := range 900 {
			streams.Go(func() {
				filter := query.EventQuery{Group: []string{"quiet", "last"}[i%2]}
				got, err := c.reader.After(ctx, c.reader.Head(), filter, 10)
				if assert.NoError(t, err) && assert.Len(t, got, 1) {
					assert.Equal(t, c.reader.Head(), got[0].Position)
				}
			})
		}
		synctest.Wait()
		for i, group := range append(slices.Repeat([]string{"busy"}, 500), "last") {
			_, err := c.Heartbeat(ctx, model.Heartbeat{Group: group, InstanceID: strconv.Itoa(i)})
			require.NoError(t, err)
		}
		streams.Wait()
	})
}

func TestEvents_SearchIgnoresJSONKeys(t *testing.T) {
	t.Parallel()
	c := inMemory(t, Options{})
	_, err := c.Heartbeat(t.Context(), model.Heartbeat{Group: "type", InstanceID: "a"})
	require.NoError(t, err)
	for search, want := range map[string]int{"data": 0, "type": 1} {
		found, err := c.reader.Events(query.EventQuery{Q: search})
		require.NoError(t, err)
		assert.Equal(t, want, found.Total, search)
	}
}
