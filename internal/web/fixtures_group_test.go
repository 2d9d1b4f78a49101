package web

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (s *stage) Board(group string, _ query.Period) (query.Board, error) {
	if s.board == nil || group != "orders" {
		return query.Board{}, model.ErrNotFound
	}
	b := *s.board
	b.Health, b.Causes = *s.health(group), s.troubles
	return b, nil
}

func (s *stage) Causes(group string) []query.Cause {
	return slices.DeleteFunc(slices.Clone(s.troubles), func(t query.Cause) bool { return t.First[0].Group != group })
}

func (s *stage) Runs(k model.SubscriptionKey) []query.Run {
	if s.board == nil || k.Subscription != "stock" {
		return nil
	}
	return s.board.FailedRuns
}

func (s *stage) Timeline(model.SubscriptionKey, query.Period) query.Timeline { return query.Timeline{} }

// LastHour has no record of its first minutes, and ends with the group's health of now.
func (s *stage) LastHour(group string) (hour query.Hour) {
	for i := 5; i < len(hour); i++ {
		hour[i].Level = pick(i/3 == 7, health.Changing, health.Fine)
		if i >= 50 {
			hour[i] = query.Minute{Level: s.health(group).Level, BehindSeconds: float32(len(s.lags) * (i - 50) * 18)}
		}
	}
	return hour
}

func (s *stage) Names(string) (names []string, _ error) {
	return each(s.placed, func(x query.Placement) string { return x.Subscription }), nil
}

// calmGroup spreads subscriptions evenly over workers.
func calmGroup(subscriptions, workers int) func() *stage {
	return func() *stage {
		s := newStage()
		s.board = &query.Board{
			Workload: query.Workload{
				Workload: state.Workload{Workload: model.DefaultWorkload("orders")},
				Counts:   query.Counts{Declared: subscriptions, Served: subscriptions},
				Capacity: query.Capacity{Workers: workers, Places: workers * 1000, Used: subscriptions},
			},
		}
		s.board.Progress = query.Progress{
			Segments: state.Segments{Old: int32(subscriptions)}, Versions: []string{"2.14.3"},
		}
		s.board.Hour = []state.Sample{sample(2*time.Hour, s.board.Segments)}
		for i := range workers {
			seat := query.WorkerTile{ID: fmt.Sprint("orders-", i), Version: "2.14.3", Status: model.StatusHealthy}
			for n := i; n < subscriptions; n += workers {
				seat.SubscriptionTiles = append(
					seat.SubscriptionTiles,
					query.SubscriptionTile{Name: fmt.Sprint("invoices-", n), State: health.Served},
				)
			}
			s.board.WorkerTiles = append(s.board.WorkerTiles, seat)
			s.peers = append(s.peers, peer("orders", seat.ID, model.StatusHealthy, time.Second))
		}
		s.settle().summary.Groups[0].UsesClaims = false
		s.summary.Groups[0].HadClaims = false
		h := s.health("orders")
		h.Working, h.Total = subscriptions, subscriptions
		return s
	}
}

// failingCanary is a group with a subscription in every state.
func failingCanary() *stage {
	s := calmGroup(48, 4)()
	b := s.board
	for i := range b.WorkerTiles {
		b.WorkerTiles[i].Capacity = 16
	}
	b.WorkerTiles[0].SubscriptionTiles[2].State = health.Stalled
	b.WorkerTiles[1].SubscriptionTiles[0].State = health.Stopping
	b.WorkerTiles[1].Status, b.WorkerTiles[1].Capacity = model.StatusDraining, 0
	b.WorkerTiles[1].Deadline = now.Add(31 * time.Second)
	b.WorkerTiles[3].SubscriptionTiles[11].State = health.Starting
	b.WorkerTiles[3].Version, b.WorkerTiles[3].FailedHere = "2.15.0", []string{"stock"}
	b.WorkerTiles[3].New, b.Failing = true, []string{"stock"}
	failed := runOn("orders-3", "2.15.0", model.RunFailed, `column "tax_region" does not exist`)
	b.Rollouts = []query.RolloutRecord{
		{Judgement: judged(model.VerdictFailing, model.OutlookFailing, "is failing"), Rollout: state.Rollout{
			Group: "orders", Number: 2, NewVersion: failures.NewVersion{Version: "2.15.0"}, From: []string{"2.14.3"},
			BeganAt: ago(10 * time.Minute), Moves: 19, LongestGap: 4200 * time.Millisecond,
		}},
		{Judgement: judged(model.VerdictComplete, model.NoOutlook, "is complete"), Rollout: state.Rollout{
			Group: "orders", Number: 1, NewVersion: failures.NewVersion{Version: "2.14.3"}, From: []string{"2.14.2"},
			BeganAt: ago(26 * time.Hour), EndedAt: ago(26*time.Hour - 134*time.Second), End: state.RolloutComplete,
			Moves: 48, LongestGap: time.Second / 5,
		}},
	}
	b.Rollouts[0].Log.Samples = []state.Sample{
		sample(10*time.Minute, state.Segments{Old: 55}),
		sample(9*time.Minute, state.Segments{New: 11, Old: 42, WithoutWorker: 2}),
	}
	b.Progress = query.Progress{
		Rollout:  &b.Rollouts[0],
		Segments: state.Segments{New: 11, Old: 34, HandingOver: 2, WithoutWorker: 7, Faulty: 1},
	}
	b.FailedRuns = []query.Run{{Run: failed, LogsURL: "https://logs.example/?q=stock"}}
	s.degrade("orders", health.Problem{
		Event: model.EventRolloutFailing, Count: 1, Since: ago(8 * time.Minute), What: "version 2.15.0 is failing",
		Cause: failed.Detail,
	})
	s.trouble(down(health.Resting, "resting", "the workers keep crashing", 4*time.Minute), "poison")
	s.trouble(down(health.Failing, "failing", failed.Detail, 9*time.Minute), "stock")
	s.trouble(down(health.Waiting, "no_room", "all workers are full", 5*time.Second),
		"mail-1", "mail-2", "mail-3", "mail-9", "mail-10")
	s.trouble(paused(), "tax")
	s.lags = lags()
	s.health("orders").Total += len(b.Unowned)
	b.Declared += len(b.Unowned)
	steady := runOn("orders-0", "2.14.3", "", "")
	b.Timeline = query.Timeline{From: ago(time.Hour), To: now, Tracks: []query.Track{
		{Subscription: "stock", Spans: []query.Span{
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

// down is a subscription without an owner. It needs a person after a minute.
func down(is health.State, obstacle, cause string, since time.Duration) query.Placement {
	x := query.Placement{Status: health.Status{
		State: is, Obstacle: obstacle, Cause: cause, Since: ago(since), NeedsPerson: since > time.Minute,
	}}
	x.NotBefore = pick(is == health.Waiting, time.Time{}, now.Add(time.Minute))
	return x
}

func paused() query.Placement {
	x := query.Placement{Status: health.Status{State: health.Paused, Since: ago(time.Hour), Cause: "new tax table"}}
	x.Pause = &state.Pause{Reason: x.Status.Cause, Since: x.Status.Since}
	return x
}

// trouble adds subscriptions without an owner that are all like x.
func (s *stage) trouble(x query.Placement, names ...string) {
	t := query.Cause{
		CauseKey: query.CauseKey{State: x.Status.State, Kind: x.Status.Obstacle}, Names: names,
		Since:       x.Status.Since,
		NeedsPerson: x.Status.NeedsPerson,
	}
	for _, name := range names {
		x.Group, x.Subscription, x.Phase, x.Placed = "orders", name, model.PhaseFree, true
		s.placed = append(s.placed, x)
		if s.board != nil {
			s.board.Unowned = append(s.board.Unowned, query.SubscriptionTile{Name: name, State: t.State})
		}
		t.First = append(t.First, x)
	}
	t.First = t.First[:min(len(t.First), query.MaxDescribed)]
	s.troubles = append(s.troubles, t)
}

func hostileGroup() *stage {
	const markup = `"><img src=x onerror=alert(2)>`
	s := failingCanary()
	b := s.board
	b.WorkerTiles[0].ID, b.WorkerTiles[0].SubscriptionTiles[0].Name = markup, markup
	b.WorkerTiles[3].Version, b.Rollout.Version = markup, markup
	b.FailedRuns[0].Detail, s.troubles[1].First[0].Status.Cause = markup, markup
	b.FailedRuns[0].LogsURL, b.LogsURL, s.health("orders").Reason = "javascript:alert(1)", markup, markup
	b.Rollout.Log.Crashes = []state.Crash{{Process: model.Process{ID: markup}, EndedAt: ago(time.Minute)}}
	b.Rollout.Log.Gaps = []state.WorkGap{{Subscription: markup, Length: time.Second}}
	b.Timeline.Tracks[0].Subscription, b.Timeline.Tracks[0].Spans[0].Run.ID = markup, markup
	return s
}

func (s *stage) Jobs(string, model.Page) (list model.List[query.Job], _ error) { return list, nil }

func (s *stage) JobRuns(*query.Job) []query.JobRun { return nil }
