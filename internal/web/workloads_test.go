package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (s *stage) Placement(k model.SubscriptionKey) (query.Placement, error) {
	for _, x := range s.placed {
		if x.Group == k.Group && x.Subscription == k.Subscription {
			return x, nil
		}
	}
	return query.Placement{}, model.ErrNotFound
}

func (s *stage) Lag(_ model.PeerKey, subscription string) *query.Lag {
	for i := range s.lags {
		if s.lags[i].Subscription == subscription {
			return &s.lags[i]
		}
	}
	return nil
}

func (h *hooks) Failing() (n int) {
	for _, w := range h.endpoints {
		n += pick(w.Enabled && !w.Counts.FailingSince.IsZero(), 1, 0)
	}
	return n
}

func (s *stage) Lags(string, int) []query.Lag          { return s.lags }
func (s *stage) Successors(model.PeerKey) []query.Move { return s.moves }
func (s *stage) Pinned(model.PeerKey) []string         { return nil }

func (s *stage) Explain(model.SubscriptionKey) (query.Explanation, error) {
	return query.Explanation{
		Summary: "It is serving on orders-worker-85c6d-4mmzz. Balancing moved it there.", WorkerCount: 12,
		Next: []query.Step{{What: "It tries the new version again.", At: now.Add(time.Minute)}},
		Workers: []query.Candidate{
			{ID: "orders-worker-85c6d-x2k9p"},
			{
				ID: "orders-worker-85c6d-7hq4c", Objection: "waits after a move to it ended badly",
				Until: now.Add(time.Minute),
			},
			{ID: "orders-worker-85c6d-b8n5w", Objection: "refuses it: <b>table</b> is locked", Forbids: true},
		},
	}, nil
}

// declaring is a rollout in which declared work is missing for every reason, and some is behind.
func declaring() *stage {
	s := rollout()
	s.trouble(down(health.Resting, "resting", "the workers keep crashing", 4*time.Minute), "orders.poison")
	s.trouble(down(health.Waiting, "no_worker", "no healthy worker offers this work", 4*time.Minute), "orders.returns")
	s.trouble(down(health.Waiting, "failed", "<b>table</b> is locked", 2*time.Second), "orders.export", "orders.stock")
	s.trouble(paused(), "orders.tax")
	s.lags = lags()
	s.moves = []query.Move{
		{Subscription: "orders.audit", To: "orders-worker-85c6d-kf8ww"},
		{Subscription: "orders.mail", To: "orders-worker-85c6d-kf8ww"},
		{Subscription: "orders.search"},
	}
	return s
}

func checkpointed() *stage {
	s := declaring()
	saved := &state.Checkpoint{SavedBy: "orders-worker-85c6d-4mmzz", SavedAt: ago(time.Hour), Group: "orders"}
	saved.Value = `{"page":7,"cursor":"` + strings.Repeat("b3JkZXJz", 20) + `"}`
	saved.SteppedAt = saved.SavedAt
	for i := range s.placed {
		s.placed[i].Checkpoint = saved
		s.placed[i].FormerValues = []*state.FormerCheckpoint{
			{Checkpoint: model.Checkpoint{Value: "1042"}, Cause: model.LostByRollout, LostAt: ago(2 * time.Hour)},
		}
	}
	return s
}

// stepping has a step in each of its states.
func stepping() *stage {
	s := calmGroup(4, 2)()
	for i := range 4 {
		x := query.Placement{Placed: true, Status: health.Status{State: health.Served}}
		x.Group, x.Subscription = "orders", fmt.Sprint("invoices-", i)
		x.Step = &state.Step{SucceededAt: ago(time.Minute), Took: 1200 * time.Millisecond}
		x.Step.Schedule = model.Schedule{Every: time.Hour, DueAt: ago(-59 * time.Minute)}
		s.board.Steps.Items = append(s.board.Steps.Items, x)
		s.board.Steps.Total++
	}
	all := s.board.Steps.Items
	all[0].Late, all[0].Step.DueAt = 3*time.Minute, ago(182*time.Second)
	all[1].Step.Errors, all[1].Step.Error = 2, "<b>table</b> is locked"
	all[2].Step.ErrorAt, all[2].Step.Error = ago(2*time.Hour), strings.Repeat("timeout", 25)
	all[3].Step.NotRunYet, all[3].Step.SucceededAt = true, time.Time{}
	return s
}

func lags() (list []query.Lag) {
	for i, curve := range [][]float32{{280, 290, 300, 310, 320, 330, 340}, {90, 80, 60, 45, 30, 20, 12.5}} {
		list = append(list, query.Lag{Stalled: i == 0, Lag: presence.Lag{
			PeerKey:    model.PeerKey{Group: "orders", InstanceID: "orders-worker-85c6d-4mmzz"},
			AdvancedAt: ago(6 * time.Minute), Curve: curve, Subscription: []string{"orders.search", "orders.mail"}[i],
			Work: model.Work{Position: 1042, HasPosition: true, BehindSeconds: float64(curve[6])},
		}})
	}
	return list
}

func TestWorkloads_PagesShowWhatIsDeclaredMissingAndBehind(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.Subscriptions = []string{"p{0..2}"}
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		for range 8 {
			f.must(f.Heartbeat(t.Context(), model.Heartbeat{
				InstanceID: "a", Subscriptions: []string{"p0", "p1"},
				Work: map[string]model.Work{"p0": {BehindSeconds: 3}, "p1": {BehindSeconds: 90}},
			}))
			time.Sleep(4 * time.Second)
		}
		f.shows("/", "default is degraded. 1 subscription is without a worker", "1 min 30 s behind Degraded", "2 of 3")
		f.shows("/subscriptions#verdict", "p2 Without a worker for under a minute no healthy worker offers this work")
		f.shows("/subscriptions#subscriptions", "Subscriptions 3",
			"Cause p2 Without a worker", "p0 Running a p1 Running a")
		f.shows("/groups/default#behind", "at most 1 min 30 s behind", "p1 1 min 30 s a p0 3")
		f.shows("/groups/default", "Settings subscriptions p{0..2} alert_after 30 s dismiss_after off max_behind off stable_for 1 min heartbeat_timeout")
		assert.Regexp(t, "Furthest behind .* p1 1 min 30 s a p0 3", f.reads("/subscriptions"))
	})
}

func TestSuccessors_ThePageOfAWorkerSaysWhoWouldTakeOver(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		for id, offer := range map[string][]string{"a": {"s", "u"}, "b": {"s"}} {
			runs := pick(id == "a", offer, nil)
			f.must(f.Heartbeat(t.Context(), model.Heartbeat{
				InstanceID: id, Incarnation: "1", CanServe: offer, Subscriptions: runs,
			}))
		}
		time.Sleep(4 * time.Second)
		f.shows("/peers/a", "If it leaves No worker can take u b takes s")
	})
}

func TestSeats_ShowAPreparation(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		beat := func(id string, follows uint64, subs ...string) uint64 {
			reply, err := f.Heartbeat(t.Context(), model.Heartbeat{
				InstanceID: id, Incarnation: "1", CanServe: []string{"shard"}, Subscriptions: subs,
				Follows: int64(follows), Prepared: []string{},
			})
			f.must(reply, err)
			return reply.List.Revision
		}
		beat("a", 0)
		time.Sleep(6 * time.Second)
		beat("a", beat("a", 0), "shard")
		beat("b", 0)
		f.must(f.Move(t.Context(), model.SubscriptionKey{Group: model.DefaultGroup, Subscription: "shard"}, "b"))
		f.shows("/groups/default", "prepares shard")
		f.shows("/subscriptions/shard", "Runs on a", "Prepared by b")
	})
}

func TestSeats_ShowWeightsCordonsAndPins(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		runs := map[string][]string{"a": {"big"}, "b": {"s1", "s2"}, "c": nil}
		follows := map[string]int64{}
		for range 60 {
			for id, subs := range runs {
				reply, err := f.Heartbeat(t.Context(), model.Heartbeat{
					InstanceID: id, Incarnation: "1", CanServe: append([]string{}, subs...), Subscriptions: subs,
					Follows: follows[id], Loads: map[string]float64{"big": 80, "s1": 10, "s2": 10},
				})
				f.must(reply, err)
				if reply.List != nil {
					follows[id] = int64(reply.List.Revision)
				}
			}
			time.Sleep(5 * time.Second)
		}
		f.must(f.Cordon(t.Context(), model.PeerKey{Group: model.DefaultGroup, InstanceID: "c"}, "<b>heap</b>"))
		f.must(f.Move(t.Context(), model.SubscriptionKey{Group: model.DefaultGroup, Subscription: "big"}, "a"))
		f.shows("/groups/default", "load 1.60× · big outweighs a fair share", "2 running · load 0.40×", "c cordoned")
		f.shows("/groups/default", "big pinned here", "The load stays uneven. Consider splitting big")
		f.shows("/peers/a", "Pinned here big")
		f.shows("/subscriptions/big", "Pinned to a", "Weight 2.4× the average", "Unpin")
		f.shows("/peers/c", "Uncordon", "<b>heap</b>")
		f.shows("/actions/move?subscription=default%2Fbig", "No other healthy worker offers it")
		f.shows("/actions/unpin?subscription=default%2Fbig", "Balancing may move it again.", "Pinned to a")
		pause := model.Remedy{Kind: model.RemedyPause, Reason: "repair"}
		f.must(f.Remedy(t.Context(), model.DefaultGroup, []string{"big"}, pause))
		f.shows("/actions/unpin?subscription=default%2Fbig", "is not pinned")
	})
}
