package coordinator

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// leads returns a coordinator whose writer runs until the test ends.
func leads(t *testing.T) *Coordinator {
	t.Helper()
	c, _ := leader(t)
	lead(t, c)
	return c
}

func lead(t *testing.T, c *Coordinator) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = c.Lead(ctx)
	}()
	t.Cleanup(func() { cancel(); <-ended })
}

// populate makes peers of every kind in three groups, with orphans, claims, assignments, elections and events.
func populate(t *testing.T, c *Coordinator) {
	t.Helper()
	for i := range 30 {
		group, id := fmt.Sprint("g", i%3), fmt.Sprintf("w%02d", i)
		hb := model.Heartbeat{
			Group: group, InstanceID: id, Subscriptions: []string{"shared", "own-" + id}, HasSubscriptions: true,
			LoadFactor: float64(i * 7 % 10), Labels: map[string]string{"zone": fmt.Sprint("z", i%4)},
		}
		if i%5 == 0 {
			hb.Labels = nil
		}
		_, err := c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		if i%4 == 1 {
			n := model.Shutdown{
				Group: group, InstanceID: id, Intent: model.IntentGraceful, HasDrainTimeout: true,
				DrainTimeout: time.Hour * time.Duration(i%8/4),
			}
			_, err = c.HandleShutdown(t.Context(), n)
			require.NoError(t, err)
			_, _, err = c.Claim(t.Context(), ClaimRequest{
				Group: group, Subscription: "own-" + id, InstanceID: "claimant",
			})
			require.NoError(t, err)
		}
		_, err = c.Assign(t.Context(), model.Assignment{
			Group: group, TargetInstanceID: id, Subscriptions: []string{"more"},
		})
		require.NoError(t, err)
		_, _, err = c.AcquireElection(t.Context(), Lease{
			Group: group, Name: "e" + id, Identity: id, TTL: time.Hour,
		})
		require.NoError(t, err)
	}
}

// pages reads a list whole, and page by page: nothing is missing or comes twice, and the total is right on every page.
func pages[T any](t *testing.T, what string, of func(model.Page) (model.List[T], error)) []T {
	t.Helper()
	whole, err := of(model.Page{Limit: model.MaxLimit})
	require.NoError(t, err, what)
	require.Empty(t, whole.NextCursor, what)
	require.Len(t, whole.Items, whole.Total, what)
	for _, limit := range []int{1, 7} {
		var all []T
		for p := (model.Page{Limit: limit}); ; {
			list, err := of(p)
			require.NoError(t, err, what)
			require.Equal(t, whole.Total, list.Total, what)
			all = append(all, list.Items...)
			p.Cursor = list.NextCursor
			if p.Cursor == "" {
				break
			}
		}
		require.Equal(t, fmt.Sprint(whole.Items), fmt.Sprint(all), what)
	}
	_, err = of(model.Page{Cursor: model.Cursor("other", "x")})
	require.Error(t, err, what)
	return whole.Items
}

func TestPage_PagesAddUpToTheWholeList(t *testing.T) {
	t.Parallel()
	c := leads(t)
	populate(t, c)
	for _, order := range []query.PeerOrder{
		"", query.OrderUrgency, query.OrderLastSeen, query.OrderLoad, query.OrderLabel,
	} {
		for what, q := range map[string]query.PeerQuery{
			"all": {}, "group": {Group: "g1"},
			"status":  {Status: []model.Status{model.StatusDraining, model.StatusTerminated}},
			"healthy": {Status: []model.Status{model.StatusHealthy}}, "search": {Q: "W1"},
			"subscription": {Subscription: "shared", Group: "g0"}, "label": {Labels: map[string]string{"zone": "z1"}},
			"nobody": {Group: "none"},
		} {
			q.Order, q.OrderLabel = order, "zone"
			ids := func(all []query.Peer) (ids []string) {
				for i := range all {
					ids = append(ids, all[i].Group+"/"+all[i].InstanceID)
				}
				return ids
			}
			what = fmt.Sprintf("%s by %q", what, order)
			listed := ids(pages(t, what, func(p model.Page) (model.List[query.Peer], error) {
				q := q
				q.Page = p
				list, err := c.reader.Peers(q)
				for i := range list.Items { // these fields change between two reads
					peer := &list.Items[i]
					peer.TimeRemaining, peer.LastHeartbeat, peer.Shutdown, peer.ClockSkew = nil, nil, nil, nil
				}
				return list, err
			}))
			var want []string
			for _, p := range c.View().Peers.All() {
				if q.Matches(p) {
					want = append(want, p.Group+"/"+p.ID)
				}
			}
			assert.ElementsMatch(t, want, listed, what)
			if order == "" {
				assert.Equal(t, want, listed, what)
			}
		}
	}
	assert.NotEmpty(t, pages(t, "orphans", func(p model.Page) (model.List[query.Orphan], error) {
		list, err := c.reader.Orphans(query.OrphanQuery{Page: p})
		for i := range list.Items {
			list.Items[i].Claim = nil
		}
		return list, err
	}))
	assert.Len(t, pages(t, "claims", func(p model.Page) (model.List[query.Claim], error) {
		return c.reader.Claims(query.ClaimQuery{Page: p})
	}), 8)
	assert.Len(t, pages(t, "assignments", func(p model.Page) (model.List[state.Assignment], error) {
		return c.reader.Assignments(query.AssignmentQuery{Page: p, Group: "g2"})
	}), 10)
	assert.Len(t, pages(t, "elections", func(p model.Page) (model.List[query.Election], error) {
		list, err := c.reader.Elections(query.ElectionQuery{Page: p})
		for i := range list.Items {
			list.Items[i].Remaining = 0
		}
		return list, err
	}), 30)
	assert.Len(t, pages(t, "subscriptions", func(p model.Page) (model.List[query.Subscription], error) {
		list, err := c.reader.Subscriptions(query.SubscriptionQuery{Page: p})
		for i := range list.Items {
			list.Items[i].Claim, list.Items[i].Orphan, list.Items[i].Leaving = nil, nil, nil
		}
		return list, err
	}), 33)
	newest := pages(t, "events", func(p model.Page) (model.List[query.JournalEntry], error) {
		return c.reader.Events(query.EventQuery{Page: p})
	})
	oldest := pages(t, "events", func(p model.Page) (model.List[query.JournalEntry], error) {
		return c.reader.Events(query.EventQuery{Page: p, OldestFirst: true})
	})
	slices.Reverse(oldest)
	assert.Equal(t, newest, oldest)
}

// A search among more than MaxExamined peers continues at its cursor, and misses no peer.
func TestPeers_SearchStopsAtItsLimitAndResumes(t *testing.T) {
	t.Parallel()
	c, _ := fleet(t, query.MaxExamined+1000, beat)
	found := map[string]bool{}
	requests := 0
	for q := (query.PeerQuery{Q: "99", Page: model.Page{Limit: model.MaxLimit}}); ; requests++ {
		list, err := c.reader.Peers(q)
		require.NoError(t, err)
		for _, p := range list.Items {
			assert.False(t, found[p.InstanceID], "%s comes twice", p.InstanceID)
			found[p.InstanceID] = true
		}
		q.Cursor = list.NextCursor
		if q.Cursor == "" {
			break
		}
	}
	want := 0
	for _, p := range c.View().Peers.All() {
		if strings.Contains(p.ID, "99") {
			want++
		}
	}
	assert.Len(t, found, want)
	assert.Positive(t, requests)

	last := beat(query.MaxExamined + 999)
	listed, err := c.reader.Peers(query.PeerQuery{Q: last.InstanceID, Order: query.OrderUrgency})
	require.NoError(t, err)
	assert.Len(t, listed.Items, 1, "an exact id is on the first page")
	assert.True(t, listed.Partial)
	subs, err := c.reader.Subscriptions(query.SubscriptionQuery{Q: last.Subscriptions[0]})
	require.NoError(t, err)
	assert.Len(t, subs.Items, 1)
	lead(t, c)
	require.NoError(t, c.Change(t.Context(), func(d *state.Draft) error {
		peers.MarkStuck(d, state.Name(last.Group, last.InstanceID), 1, 1, d.Now)
		return nil
	}))
	listed, err = c.reader.Peers(query.PeerQuery{Stuck: true})
	require.NoError(t, err)
	assert.Equal(t, 1, listed.Total)
}
