package coordinator

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/state"
)

// orphaning has a peer of a group leave so many subscriptions behind.
func orphaning(t *testing.T, c *Coordinator, group string, n int) {
	t.Helper()
	subs := make([]string, n)
	for i := range subs {
		subs[i] = fmt.Sprint("subscription-", i)
	}
	_, err := c.Shutdown(t.Context(), coordination.Shutdown{
		Group: group, InstanceID: "a", Intent: coordination.IntentGraceful, Subscriptions: subs, HasSubscriptions: true,
	})
	require.NoError(t, err)
}

func TestOrphansAndVacantDoNotVisitOtherGroups(t *testing.T) {
	c := leads(t)
	orphaning(t, c, "calm", 1)
	orphaning(t, c, "troubled", 1000)
	visited := 0
	for range c.View().OrphansIn("calm", "", coordination.OrphanOpen) {
		visited++
	}
	assert.Equal(t, 1, visited)
	list, err := c.Orphans(service.OrphanQuery{Group: "calm", Claimable: true})
	require.NoError(t, err)
	assert.Equal(t, 1, list.Total)
	assert.Len(t, c.rules.Vacant(&state.Draft{State: *c.View()}, "calm"), 1)
}

func TestAfterDoesNotDecodeEvents(t *testing.T) {
	c := leads(t)
	orphaning(t, c, "g", 1000)
	assert.Less(t, testing.AllocsPerRun(20, func() {
		entries, err := c.After(t.Context(), service.Position{}, 100)
		require.NoError(t, err)
		require.Len(t, entries, 3)
	}), 500.0, "decoding allocates for each subscription")
}
