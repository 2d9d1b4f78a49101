package state

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/coordsvc/coordsvc/internal/model"
)

// collect reads a list. It checks the length, the order, and that the list can resume at every sort key.
func collect[T any](t *rapid.T, l List[T], id func(T) string) (ids []string) {
	var places []string
	for place, r := range l.From("") {
		places, ids = append(places, place), append(ids, id(r))
	}
	require.Len(t, ids, l.Len)
	require.IsIncreasing(t, places)
	for i, from := range places {
		require.Equal(t, places[i:], slices.Sorted(maps.Keys(maps.Collect(l.From(from)))))
	}
	return ids
}

func pick[T any](t *rapid.T, from ...T) T { return rapid.SampledFrom(from).Draw(t, "pick") }

func changePeerOrClaim(t *rapid.T, d *Draft) {
	group, id := pick(t, "g", "gg"), pick(t, "a", "b")
	switch pick(t, "peer", "peer", "claim", "forget") {
	case "claim":
		d.PutClaim(&Claim{
			Group: group, Subscription: pick(t, "x", "y"), ID: d.ID("clm"), Holder: id,
			State: pick(t, model.ClaimActive, model.ClaimDone),
		})
	case "forget":
		if d.Peers.Get(Name(group, id)) != nil {
			d.ForgetPeer(Name(group, id))
		}
	default:
		p := &Peer{
			Group: group, ID: id, Status: pick(t, model.Statuses()...), Drain: &Drain{}, Episode: &Episode{},
			WorkFinished: pick(t, false, true), Serves: pick(t, []string{"x"}, []string{"y"}, []string{"y", "x"}, nil),
		}
		for i, sub := range p.Serves {
			o := Orphan{ID: d.ID("orp"), Subscription: sub}
			if old := d.Peers.Get(p.Name()); old != nil && slices.Equal(old.Serves, p.Serves) {
				o = old.Episode.Orphans[i]
			}
			o.State = pick(t, model.OrphanOpen, model.OrphanDelayed, model.OrphanResolved)
			o.Resolution = ""
			if o.State == model.OrphanResolved {
				o.Resolution = pick(t, model.ResolvedDismissed, model.ResolvedTakenOver)
			}
			p.Episode.Orphans = append(p.Episode.Orphans, o)
		}
		d.PutPeer(p)
	}
}

func checkOrphanFilters(t *rapid.T, d *Draft, group string) {
	all, id := func(OrphanRef) bool { return true }, func(o OrphanRef) string { return o.ID }
	var ofX, unserved []string
	for _, o := range d.Orphans(group, all).From("") {
		if o.Subscription == "x" {
			ofX = append(ofX, o.ID)
		}
		if d.IsUnattended(o) {
			unserved = append(unserved, o.ID)
		}
	}
	assert.Equal(t, ofX, collect(t, d.OrphansOfSubscription(group, "x", all), id))
	assert.ElementsMatch(t, unserved, collect(t, d.UnattendedOrphans(group), id))
}

func TestList_AgreesWithAFullScan(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		d := &Draft{State: New()}
		for range 20 {
			d.Open(time.Time{})
			_ = d.Try(func(*Draft) error { changePeerOrClaim(t, d); return pick(t, nil, nil, assert.AnError) })
			d.Close()
			group, claimed, running := pick(t, "", "g", "g\x00a"), pick(t, false, true), pick(t, false, true)
			keep := func(o OrphanRef) bool { return d.IsClaimed(o) == claimed && o.Running() == running }
			var orphans, gone, subs []string
			for name, p := range d.Peers.All() {
				if group != "" && group != p.Group {
					continue
				}
				if p.Gone() {
					gone = append(gone, name)
				}
				for i, sub := range p.Serves {
					subs = append(subs, p.Group+sub)
					if keep(p.episodeRef().withOrphan(i)) {
						orphans = append(orphans, p.episodeRef().withOrphan(i).ID)
					}
				}
			}
			id := func(o OrphanRef) string { return o.ID }
			assert.ElementsMatch(t, orphans, collect(t, d.Orphans(group, keep), id))
			assert.ElementsMatch(t, orphans, collect(t, d.OldestOrphans(group, keep), id))
			checkOrphanFilters(t, d, group)
			assert.Equal(t, gone, collect(t, d.Peers.Select(group, "", "", (*Peer).Gone), (*Peer).Name))
			assert.ElementsMatch(t, gone, collect(t, d.Peers.MostUrgent(group, (*Peer).Gone), (*Peer).Name))
			assert.Equal(t, Set(subs), Set(collect(t, d.Peers.Subscriptions(group),
				func(k model.SubscriptionKey) string { return k.Group + k.Subscription })))
		}
	})
}
