package coordinator

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestEventsAgreeWithAScanOfTheJournal(t *testing.T) {
	t.Parallel()
	c := leads(t)
	populate(t, c)
	for _, q := range []EventQuery{
		{Group: "g1"},
		{InstanceID: "w01"},
		{Group: "g1", InstanceID: "w01"},
		{Q: "W1"},
		{Group: "g2", Types: []string{"orphan.*", "peer.joined"}},
		{Types: []string{"leader.changed"}},
	} {
		var want []JournalEntry
		for at, e := range eventsAfter(c.View(), Position{}) {
			if q.Matches(e.Type, e.Group, e.InstanceID) {
				want = append(want, entry(at, e))
			}
		}
		require.NotEmpty(t, want, q)
		for _, q.OldestFirst = range []bool{true, false} {
			assert.Equal(t, want, pages(t, "events", func(p model.Page) (model.List[JournalEntry], error) {
				q.Page = p
				return c.Events(q)
			}), q)
			slices.Reverse(want)
		}
	}
}

func TestEventsSearchStopsAtItsBoundAndGoesOn(t *testing.T) {
	t.Parallel()
	c := inMemory(t, Options{JournalSize: 2 * maxExamined})
	for range maxExamined/100 + 1 {
		require.NoError(t, c.Change(t.Context(), func(d *state.Draft) error {
			for i := range 100 {
				d.Emit(model.EventPeerJoined, model.EventData{InstanceID: "w" + strconv.Itoa(i)})
			}
			return nil
		}))
	}
	q := EventQuery{Q: "w99", Page: model.Page{Limit: model.MaxLimit}}
	for _, want := range []int{maxExamined / 100, 1} {
		list, err := c.Events(q)
		require.NoError(t, err)
		assert.True(t, list.Partial)
		assert.Len(t, list.Items, want)
		q.Cursor = list.NextCursor
	}
	assert.Empty(t, q.Cursor)
}
