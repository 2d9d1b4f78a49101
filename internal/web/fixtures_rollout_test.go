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

func (s *stage) Progress(group string) (progress query.Progress) {
	if s.board != nil && (group == "" || group == "orders") {
		return s.board.Progress
	}
	for _, o := range s.orphans {
		if o.State != model.OrphanResolved && (group == "" || group == o.Group) {
			*pick(isStopped(&o), &progress.Segments.WithoutWorker, &progress.Segments.HandingOver)++
		}
	}
	return progress
}

func isStopped(o *query.Orphan) bool { return o.Cause != model.StatusDraining && !o.Overdue }

func (s *stage) LeftBehind(group string, workers int) (list []query.LeftBehind) {
	for _, o := range s.orphans {
		if o.State == model.OrphanResolved || !isStopped(&o) || group != "" && group != o.Group {
			continue
		}
		i := slices.IndexFunc(list, func(l query.LeftBehind) bool { return l.First.InstanceID == o.InstanceID })
		if i < 0 {
			i = len(list)
			list = append(list, query.LeftBehind{First: o, AlarmAt: o.OpenedAt.Add(30 * time.Second)})
		}
		list[i].Names = append(list[i].Names, o.Subscription)
	}
	return list[:min(len(list), workers)]
}

func (s *stage) Rollouts(group string) ([]query.RolloutRecord, error) {
	b, err := s.Board(group, query.Period{})
	return b.Rollouts, err
}

func sample(age time.Duration, segments state.Segments) state.Sample {
	return state.Sample{Segments: segments, At: ago(age).UnixMilli()}
}

// midRollout has 40 pods that choose their own work. Ten of them drain, and a new one has restarted.
func midRollout() *stage {
	const pods, moved, drains = 40, 15, 10
	s := calmGroup(3*pods, pods)()
	b := s.board
	b.Watched, b.Counts, b.Capacity = true, query.Counts{}, query.Capacity{}
	for i := range b.WorkerTiles {
		seat := &b.WorkerTiles[i]
		seat.ID = fmt.Sprintf("order-events-consumer-eu-prd-7d9f4c6b58-x%02dkq", i)
		switch {
		case i >= pods-moved:
			seat.ID = fmt.Sprintf("order-events-consumer-eu-prd-85c6dd4b97-m%02dzw", i)
			seat.Version, seat.New = "2.15.0", true
		case i > 0 && i <= drains:
			left := time.Duration(10+3*i) * time.Second
			seat.Status, seat.Deadline = model.StatusDraining, now.Add(left)
			names := each(seat.SubscriptionTiles, func(q query.SubscriptionTile) string { return q.Name })
			draining := peer("orders", seat.ID, model.StatusDraining, time.Second, names...)
			s.peers[i] = shutdown(draining, model.IntentGraceful, left, 4)
		}
	}
	for _, q := range b.WorkerTiles[0].SubscriptionTiles {
		s.orphans = append(s.orphans, query.Orphan{
			ID: "orp-" + q.Name, Group: "orders", Subscription: q.Name, InstanceID: b.WorkerTiles[0].ID,
			Cause: model.StatusTerminated, State: model.OrphanOpen, OpenedAt: ago(2 * time.Second),
			Status: health.Status{State: health.Waiting},
		})
	}
	b.WorkerTiles = b.WorkerTiles[1:]
	b.Rollouts = []query.RolloutRecord{
		watchedRollout(2, "2.14.3", "2.15.0", 2*time.Minute), watchedRollout(1, "2.14.2", "2.14.3", 26*time.Hour),
	}
	earlier := &b.Rollouts[1]
	earlier.End = state.RolloutComplete
	earlier.Judgement = judged(model.VerdictComplete, model.NoOutlook, "is complete")
	earlier.EndedAt = ago(26*time.Hour - 3*time.Minute)
	earlier.Log.Samples = append(earlier.Log.Samples, sample(26*time.Hour-3*time.Minute, state.Segments{New: 120}))
	b.Rollouts[0].Log.CrashCount = 1
	for i := range b.Rollouts[0].Log.Samples[7:] {
		b.Rollouts[0].Log.Samples[7+i].Crashes = 1
	}
	b.Rollouts[0].Log.Crashes = []state.Crash{
		{
			Process: model.Process{ID: b.WorkerTiles[pods-2].ID},
			BeganAt: ago(90 * time.Second), EndedAt: ago(70 * time.Second),
		},
	}
	b.Progress = query.Progress{
		Rollout: &b.Rollouts[0], Remaining: 3 * time.Minute,
		Segments: state.Segments{New: 45, WithoutWorker: 3, HandingOver: 30, Old: 42},
	}
	workers := map[model.Status]int{model.StatusHealthy: pods - 1 - drains, model.StatusDraining: drains}
	s.summary.Peers, s.summary.Groups[0].Peers = workers, workers
	s.summary.Groups[0].RollsOut = true
	s.summary.Groups[0].ShowsRollout = true
	s.health("orders").Working = 117
	return s
}

func watchedRollout(number uint64, from, to string, age time.Duration) query.RolloutRecord {
	well := judged(model.VerdictProgressing, model.OutlookWell, "is going well")
	r := query.RolloutRecord{Watched: true, Judgement: well, Rollout: state.Rollout{
		Group: "orders", Number: number, NewVersion: failures.NewVersion{Version: to}, From: []string{from},
		BeganAt: ago(age), Moves: 45, LongestGap: 4100 * time.Millisecond,
	}}
	for i := range int32(15) {
		r.Log.Samples = append(r.Log.Samples, sample(age-time.Duration(i)*8*time.Second,
			state.Segments{New: 3 * i, WithoutWorker: 3 * (i % 2), HandingOver: 30, Old: 90 - 3*i - 3*(i%2)}))
	}
	r.Log.Gaps = []state.WorkGap{{Subscription: "invoices-7", Length: r.LongestGap}}
	return r
}

func judged(verdict model.Verdict, outlook model.Outlook, phrase string) model.Judgement {
	return model.Judgement{Verdict: verdict, Outlook: outlook, Phrase: phrase}
}

// heldRollout has stood still since an outage of the store.
func heldRollout() *stage {
	s := midRollout()
	r := s.board.Rollout
	r.Judgement = judged(model.VerdictProgressing, model.OutlookOnHold, "is on hold")
	r.Detail = "15 of 39 workers on this version"
	r.Uncertain = true
	s.board.Remaining = 0
	s.board.MovedAt = ago(3 * time.Minute)
	return s
}

// stoppedFirst is a deploy whose new version has yet to appear.
func stoppedFirst() *stage {
	s := midRollout()
	s.board.Progress = query.Progress{Segments: state.Segments{WithoutWorker: 90, HandingOver: 30}}
	return s
}

// blindService can neither notice crashes nor reach people.
func blindService() *stage {
	s := calmGroup(10, 2)()
	s.summary.ReachesNobody = true
	s.summary.ServiceAlarms = []health.Problem{
		{Event: model.EventDetectionSuspended, Count: 1, Cause: "The last write to the store took 350 ms."},
		{Event: model.EventWebhookBroken, Count: 1, Cause: "The service has disabled wh_7 after the status 410."},
	}
	return s
}
