package coordinator

import (
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

func TestOrderUrgency_SortsCrashesFirstThenDrainsByDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		join := func(id string) {
			_, err := c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: id, Subscriptions: []string{id}})
			require.NoError(t, err)
		}
		for _, id := range []string{"z-crashed", "y-crashed"} {
			join(id)
			time.Sleep(time.Minute)
		}
		for i, id := range []string{"b-late", "c-soon", "d-due"} {
			join(id)
			_, err := c.HandleShutdown(t.Context(), model.Shutdown{
				InstanceID: id, Intent: model.IntentGraceful, HasDrainTimeout: true,
				DrainTimeout: time.Duration(2-i) * time.Minute,
			})
			require.NoError(t, err)
		}
		join("a-healthy")
		for _, search := range []string{"", "-"} { // from the index, and sorted for the request
			list, err := c.reader.Peers(query.PeerQuery{Order: query.OrderUrgency, Q: search})
			require.NoError(t, err)
			var ids []string
			for _, p := range list.Items {
				ids = append(ids, p.InstanceID)
			}
			assert.Equal(t, []string{"z-crashed", "y-crashed", "d-due", "c-soon", "b-late", "a-healthy"}, ids)
		}
		var subs []string
		for _, o := range pages(t, "orphans", func(p model.Page) (model.List[query.Orphan], error) {
			return c.reader.Orphans(query.OrphanQuery{Page: p, MostUrgent: true})
		}) {
			subs = append(subs, o.Subscription)
		}
		assert.Equal(t, []string{"z-crashed", "y-crashed", "d-due", "b-late", "c-soon"}, subs)
	})
}

func TestOrphans_FindsExactNameBeyondTheSearchLimit(t *testing.T) {
	t.Parallel()
	c := inMemory(t, Options{})
	for peer := range query.MaxExamined/1000 + 1 {
		n := model.Shutdown{
			InstanceID: strconv.Itoa(peer), Intent: model.IntentGraceful,
			HasSubscriptions: true,
		}
		for i := range 1000 {
			n.Subscriptions = append(n.Subscriptions, fmt.Sprintf("s%02d-%03d", peer, i))
		}
		_, err := c.HandleShutdown(t.Context(), n)
		require.NoError(t, err)
	}
	for _, name := range []string{"s00-500", "s20-500"} {
		for _, urgent := range []bool{false, true} {
			found, err := c.reader.Orphans(query.OrphanQuery{Q: name, MostUrgent: urgent})
			require.NoError(t, err)
			require.Len(t, found.Items, 1)
			assert.Equal(t, name, found.Items[0].Subscription)
		}
	}
}
