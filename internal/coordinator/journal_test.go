package coordinator

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestEvents_AgreeWithAFullScan(t *testing.T) {
	t.Parallel()
	c := leads(t)
	populate(t, c)
	for _, q := range []query.EventQuery{
		{Group: "g1"},
		{InstanceID: "w01"},
		{Group: "g1", InstanceID: "w01"},
		{Group: "g2", Types: []string{"orphan.*", "peer.joined"}},
		{Types: []string{"leader.changed"}},
		{Q: "W1", Types: []string{"peer.joined"}},
	} {
		var want []query.JournalEntry
		for name, entry := range c.View().Events.All() {
			for i, e := range entry.Events {
				if q.Matches(e.Type, e.Group, e.InstanceID) {
					at := query.Position{Revision: state.EventNumber(name), Index: i}
					want = append(want, query.JournalEntry{Position: at, Event: e.Decode(), Raw: e.JSON})
				}
			}
		}
		require.NotEmpty(t, want, q)
		for _, q.OldestFirst = range []bool{true, false} {
			assert.Equal(t, want, pages(t, "events", func(p model.Page) (model.List[query.JournalEntry], error) {
				q.Page = p
				return c.reader.Events(q)
			}), q)
			slices.Reverse(want)
		}
	}
}

func TestEvents_SearchStopsAtItsLimitAndResumes(t *testing.T) {
	t.Parallel()
	c := inMemory(t, Options{JournalSize: 2 * query.MaxExamined})
	for range query.MaxExamined/100 + 1 {
		require.NoError(t, c.Change(t.Context(), func(d *state.Draft) error {
			for i := range 100 {
				d.Emit(model.EventPeerJoined, model.EventData{InstanceID: "w" + strconv.Itoa(i)})
			}
			return nil
		}))
	}
	q := query.EventQuery{Q: "w99", Page: model.Page{Limit: model.MaxLimit}}
	for _, want := range []int{query.MaxExamined / 100, 1} {
		list, err := c.reader.Events(q)
		require.NoError(t, err)
		assert.True(t, list.Partial)
		assert.Len(t, list.Items, want)
		q.Cursor = list.NextCursor
	}
	assert.Empty(t, q.Cursor)
}
