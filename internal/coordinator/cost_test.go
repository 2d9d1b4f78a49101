package coordinator

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/test/timed"
)

// orphaning makes a peer of a group shut down and leave n orphans.
func orphaning(t *testing.T, c *Coordinator, group string, n int) {
	t.Helper()
	subs := make([]string, n)
	for i := range subs {
		subs[i] = fmt.Sprint("subscription-", i)
	}
	_, err := c.HandleShutdown(t.Context(), model.Shutdown{
		Group: group, InstanceID: "a", Intent: model.IntentGraceful, Subscriptions: subs, HasSubscriptions: true,
	})
	require.NoError(t, err)
}

func TestAfter_DoesNotDecodeEvents(t *testing.T) {
	c := leads(t)
	orphaning(t, c, "g", 1000)
	assert.Less(t, testing.AllocsPerRun(20, func() {
		entries, err := c.reader.After(t.Context(), query.Position{}, query.EventQuery{}, 100)
		require.NoError(t, err)
		require.Len(t, entries, 3)
	}), 500.0, "decoding allocates for each subscription")
}

// dismiss ends a peer that serves the subscription of its name, and dismisses the orphan.
func dismiss(t *testing.T, c *Coordinator, id string) error {
	t.Helper()
	_, ended := c.HandleShutdown(t.Context(), model.Shutdown{
		Group: "ended", InstanceID: id, Intent: model.IntentGraceful, HasSubscriptions: true,
		Subscriptions: []string{id}, Finished: true,
	})
	left, err := c.reader.Orphans(query.OrphanQuery{Group: "ended", InstanceID: id})
	for i := range left.Items {
		_, err = c.DismissOrphan(t.Context(), left.Items[i].ID, "not needed")
	}
	return errors.Join(ended, err)
}

// crowded has n peers that serve the same, n groups, and n leaving peers with a claimed and an unclaimed orphan each.
// Another n peers have ended, and their orphans are dismissed.
func crowded(t *testing.T, n int) *Coordinator {
	t.Helper()
	now := time.Now()
	c := inMemory(t, Options{Now: func() time.Time { return now }})
	var all errgroup.Group
	all.SetLimit(100)
	for i := range n {
		all.Go(func() error {
			id, ctx := strconv.Itoa(i), t.Context()
			_, joined := c.Heartbeat(ctx, model.Heartbeat{
				Group: "g", InstanceID: id, Subscriptions: []string{"all"}, Labels: map[string]string{"version": "1"},
			})
			_, alone := c.Heartbeat(ctx, model.Heartbeat{Group: id, InstanceID: id})
			_, left := c.HandleShutdown(ctx, model.Shutdown{
				Group: "g", InstanceID: "old" + id, Intent: model.IntentGraceful, HasSubscriptions: true,
				Subscriptions: []string{"all", "claimed" + id, "free" + id},
			})
			_, _, claimed := c.Claim(ctx, ClaimRequest{
				Group: "g", Subscription: "claimed" + id,
				InstanceID: id,
			})
			_, assigned := c.Assign(ctx, model.Assignment{
				Group: "g", TargetInstanceID: id, Subscriptions: []string{"free" + id},
			})
			return errors.Join(joined, alone, left, claimed, assigned, dismiss(t, c, id))
		})
	}
	require.NoError(t, all.Wait())
	return c
}

func reading[Q, T any](read func(*query.Reader, Q) (T, error), q Q) func(*Coordinator) {
	return func(c *Coordinator) { _, _ = read(c.reader, q) }
}

// The fastest of many alternating runs does not depend on what else the machine does.
func TestPage_CostDoesNotGrowWithTheTable(t *testing.T) {
	small, large := crowded(t, 200), crowded(t, 3000)
	one, orphans, peers := model.Page{Limit: 1}, (*query.Reader).Orphans, (*query.Reader).Peers
	for name, read := range map[string]func(*Coordinator){
		"orphans":           reading(orphans, query.OrphanQuery{Page: one}),
		"claimable":         reading(orphans, query.OrphanQuery{Page: one, Group: "g", Claimable: true}),
		"urgent orphans":    reading(orphans, query.OrphanQuery{Page: one, MostUrgent: true}),
		"orphans of a peer": reading(orphans, query.OrphanQuery{InstanceID: "old7"}),
		"one orphan":        reading(orphans, query.OrphanQuery{Subscription: "free7"}),
		"shared orphan":     reading(orphans, query.OrphanQuery{Page: one, Subscription: "all"}),
		"dismissed":         reading(orphans, query.OrphanQuery{Page: one, Unattended: true}),
		"events":            reading((*query.Reader).Events, query.EventQuery{Page: one}),
		"no events":         reading((*query.Reader).Events, query.EventQuery{Group: "quiet"}),
		"urgent peers":      reading(peers, query.PeerQuery{Page: one, Order: query.OrderUrgency}),
		"stuck":             reading(peers, query.PeerQuery{Stuck: true}),
		"label":             reading(peers, query.PeerQuery{Page: one, Labels: map[string]string{"version": "1"}}),
		"servers":           reading(peers, query.PeerQuery{Subscription: "free7"}),
		"claims":            reading((*query.Reader).Claims, query.ClaimQuery{Page: one, Group: "g"}),
		"assignments":       reading((*query.Reader).Assignments, query.AssignmentQuery{Page: one}),
		"subscriptions":     reading((*query.Reader).Subscriptions, query.SubscriptionQuery{Page: one}),
		"versions":          func(c *Coordinator) { c.reader.LabelCounts("", "version", 20) },
	} {
		work := func(c *Coordinator) time.Duration { return timed.LeastWork(t, func() { read(c) }) }
		assert.Less(t, work(large), 6*work(small), "%s, with 15 times the records", name)
	}
	// A page's totals read the counters of every group, which is far cheaper than a summary of each.
	assert.Less(t, 5*timed.LeastWork(t, func() { large.reader.BoundedSummary("g") }),
		timed.LeastWork(t, func() { large.reader.Summary() }))
	list, err := large.reader.Orphans(query.OrphanQuery{Page: one, Claimable: true})
	require.NoError(t, err)
	assert.Equal(t, 3000, list.Total)
	list, err = large.reader.Orphans(query.OrphanQuery{Page: one, Unattended: true})
	require.NoError(t, err)
	assert.Equal(t, 3000, list.Total)
	assert.Equal(t, 12000, large.reader.BoundedSummary("999").TotalPeers)
	assert.True(t, slices.ContainsFunc(large.reader.BoundedSummary("999").Groups,
		func(g query.GroupSummary) bool { return g.Group == "999" }))
	counts, _ := large.reader.LabelCounts("g", "version", 20)
	require.Len(t, counts, 2)
	assert.Equal(t, []int{3000, 0, 3000, 3000},
		[]int{counts[0].Total, counts[0].Orphaned, counts[1].Total, counts[1].Orphaned})
}
