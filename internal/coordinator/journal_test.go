package coordinator

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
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
