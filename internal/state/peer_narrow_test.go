package state

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestNarrowToChanged_LeavesTheIndexesOfAWholeWrite(t *testing.T) {
	t.Parallel()
	indexed := func(d *Draft) []any {
		peers := &d.Peers
		return []any{
			slices.Collect(peers.Span(peers.byServed).From("")),
			slices.Collect(peers.Span(peers.byOrphan).From("")),
			slices.Collect(peers.Span(peers.byLeaving).From("")),
			slices.Collect(peers.Span(peers.byRun).From("")),
			maps.Collect(peers.Counters(peers.subscriptionCounts)),
		}
	}
	put := func(d *Draft, p *Peer) *Draft {
		d.Open(time.Time{})
		d.PutPeer(p)
		d.Close()
		return d
	}
	rapid.Check(t, func(t *rapid.T) {
		d := &Draft{State: New()}
		for range 10 {
			p := &Peer{
				Group: "g", ID: "a", Status: pick(t, model.StatusHealthy, model.StatusDraining), Drain: &Drain{},
				Serves: pick(t, nil, []string{"x", "y"}), Episode: &Episode{},
			}
			for _, sub := range pick(t, nil, []string{"x"}, []string{"y", "x"}, []string{"x", "y"}, []string{"y"}) {
				p.Episode.Orphans = append(p.Episode.Orphans, Orphan{
					ID: pick(t, "orp_1_0", "orp_2_0"), Subscription: sub, Dropped: pick(t, false, true),
					State: pick(t, model.OrphanOpen, model.OrphanResolved),
				})
			}
			require.Equal(t, indexed(put(&Draft{State: New()}, p)), indexed(put(d, p)))
		}
	})
}
