package web

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (s *stage) Board(group string) (query.Board, error) {
	if s.board == nil || group != "orders" {
		return query.Board{}, model.ErrNotFound
	}
	return *s.board, nil
}

func (s *stage) Troubles(string) []query.Trouble               { return s.board.Troubles }
func (s *stage) Runs(model.SubscriptionKey) []state.Run        { return nil }
func (s *stage) Timeline(model.SubscriptionKey) query.Timeline { return query.Timeline{} }

func (s *stage) Names(string) (names []string, _ error) {
	return each(s.placed, func(x query.Placement) string { return x.Subscription }), nil
}

// calmGroup spreads subscriptions evenly over workers.
func calmGroup(subscriptions, workers int) func() *stage {
	return func() *stage {
		s := newStage()
		s.board = &query.Board{
			Counts:   query.Counts{Declared: subscriptions, Served: subscriptions},
			Capacity: query.Capacity{Workers: workers, Places: workers * 1000, Used: subscriptions},
		}
		for i := range workers {
			seat := query.Seat{ID: fmt.Sprint("orders-", i), Version: "2.14.3", Status: model.StatusHealthy}
			for n := i; n < subscriptions; n += workers {
				seat.Squares = append(
					seat.Squares,
					query.Square{Name: fmt.Sprint("invoices-", n), State: query.StateServed},
				)
			}
			s.board.Seats = append(s.board.Seats, seat)
			s.peers = append(s.peers, peer("orders", seat.ID, model.StatusHealthy, time.Second))
		}
		return s.settle()
	}
}

// failingCanary is a group with a subscription in every state.
func failingCanary() *stage {
	s := calmGroup(48, 4)()
	b := s.board
	for i := range b.Seats {
		b.Seats[i].Capacity = 16
	}
	b.Seats[0].Squares[2].State = query.StateStalled
	b.Seats[1].Squares[0].State = query.StateStopping
	b.Seats[1].Status, b.Seats[1].Deadline, b.Seats[1].Capacity = model.StatusDraining, now.Add(31*time.Second), 0
	b.Seats[3].Squares[11].State = query.StateStarting
	b.Seats[3].Version, b.Seats[3].FailedHere = "2.15.0", []string{"stock"}
	b.Verdict = query.VerdictFailing
	b.Versions = []query.VersionReport{{Name: "2.14.3"}, {Name: "2.15.0", Workers: 1, Failing: []string{"stock"}}}
	failed := runOn("orders-3", "2.15.0", model.RunFailed, `column "tax_region" does not exist`)
	b.Rollouts = []query.RolloutRecord{
		{Verdict: query.VerdictFailing, Rollout: state.Rollout{
			Number: 2, NewVersion: state.NewVersion{Version: "2.15.0"}, From: []string{"2.14.3"},
			BeganAt: ago(10 * time.Minute), Moves: 19, LongestGap: 4200 * time.Millisecond,
		}},
		{Verdict: query.VerdictComplete, Rollout: state.Rollout{
			Number: 1, NewVersion: state.NewVersion{Version: "2.14.3"}, From: []string{"2.14.2"},
			BeganAt: ago(26 * time.Hour), EndedAt: ago(26*time.Hour - 134*time.Second), End: state.RolloutComplete,
			Moves: 48, LongestGap: time.Second / 5,
		}},
	}
	b.FailedRuns = []state.Run{failed}
	s.trouble(query.Placement{State: query.StateResting, Obstacle: "resting", Placement: state.Placement{
		Alarm:   state.Alarm{Unserved: true},
		Trouble: state.Trouble{Resting: true},
		Waits:   state.Waits{NotBefore: now.Add(4 * time.Minute)},
	}}, "poison")
	s.trouble(query.Placement{State: query.StateFailing, Obstacle: "failing", Placement: state.Placement{
		Trouble: state.Trouble{FailedOn: failed.ID, Failure: failed.Detail},
		Waits:   state.Waits{NotBefore: now.Add(time.Minute)},
	}}, "stock")
	s.trouble(
		query.Placement{State: query.StateWaiting, Obstacle: "no_room"},
		"mail-1",
		"mail-2",
		"mail-3",
		"mail-9",
		"mail-10",
	)
	s.trouble(query.Placement{State: query.StatePaused, Placement: state.Placement{
		Waits: state.Waits{Pause: &state.Pause{Reason: "new tax table"}},
	}}, "tax")
	b.Counts.Declared += len(b.Unowned)
	steady := runOn("orders-0", "2.14.3", "", "")
	b.Timeline = query.Timeline{From: ago(time.Hour), To: now, Tracks: []query.Track{
		{Subscription: "stock", Down: 9 * time.Minute, Spans: []query.Span{
			{Kind: query.SpanRun, From: ago(time.Hour), To: ago(9 * time.Minute), Run: steady},
			{Kind: query.SpanGap, From: ago(9 * time.Minute), To: now, Run: failed},
		}},
		{Subscription: "invoices-8", Spans: []query.Span{
			{Kind: query.SpanPause, From: ago(time.Hour), To: ago(40 * time.Minute)},
			{Kind: query.SpanRun, From: ago(40 * time.Minute), To: now, Run: steady},
			{Kind: query.SpanStalled, From: ago(15 * time.Minute), To: now},
		}},
	}}
	return s
}

func runOn(id, version string, end model.RunEnd, detail string) state.Run {
	return state.Run{
		Group: "orders", Subscription: "stock", Process: state.Process{ID: id}, EndedAt: ago(time.Minute),
		RunState: state.RunState{Version: version, End: end, Detail: detail},
	}
}

// trouble adds subscriptions without an owner that are all like x.
func (s *stage) trouble(x query.Placement, names ...string) {
	t := query.Trouble{TroubleKey: query.TroubleKey{State: x.State}, Names: names}
	t.Obstacle = pick(x.State == query.StateWaiting, x.Obstacle, "")
	for _, name := range names {
		x.Group, x.Subscription, x.Phase, x.Placed = "orders", name, model.PhaseFree, true
		s.placed = append(s.placed, x)
		s.board.Unowned = append(s.board.Unowned, query.Square{Name: name, State: x.State})
		t.First = append(t.First, x)
	}
	s.board.Troubles = append(s.board.Troubles, t)
}

func hostileGroup() *stage {
	const markup = `"><img src=x onerror=alert(2)>`
	s := failingCanary()
	b := s.board
	b.Seats[0].ID, b.Seats[0].Squares[0].Name, b.Seats[3].Version, b.Versions[1].Name = markup, markup, markup, markup
	b.FailedRuns[0].Detail, b.Troubles[1].First[0].Failure = markup, markup
	b.Timeline.Tracks[0].Subscription, b.Timeline.Tracks[0].Spans[0].Run.ID = markup, markup
	return s
}
