package state

import "math"

// Segments counts a group's subscriptions for each segment of a rollout's progress bar. Paused subscriptions are not
// counted.
type Segments struct {
	// New and Old divide the running subscriptions by version. Without a rollout, all are Old.
	New int32 `json:"new,omitempty"`
	Old int32 `json:"old,omitempty"`
	// RoundedOff is the rounding error of New, in hundredths. It lets the bar show progress in a group with only a few
	// shared subscriptions.
	RoundedOff int32 `json:"rounded_off,omitempty"`
	// HandingOver has the subscriptions of draining workers, and the placed ones that are stopping or starting.
	HandingOver   int32 `json:"handing_over,omitempty"`
	WithoutWorker int32 `json:"without_worker,omitempty"`
	// Faulty subscriptions lack no worker, but are failing, stalled or in a crash loop.
	Faulty int32 `json:"faulty,omitempty"`
}

// fewSubscriptions is the number of subscriptions below which Segments also reports the rounding error.
const fewSubscriptions = 20

// Total adds all segments.
func (g Segments) Total() int32 { return g.New + g.Old + g.HandingOver + g.Down() }

// Plus returns the sum with the segments of another group.
func (g Segments) Plus(other Segments) Segments {
	g.New += other.New
	g.Old += other.Old
	g.HandingOver += other.HandingOver
	g.WithoutWorker += other.WithoutWorker
	g.Faulty += other.Faulty
	return g
}

// Down counts the subscriptions whose work is not being done or handed over.
func (g Segments) Down() int32 { return g.WithoutWorker + g.Faulty }

// Segments counts a group's subscriptions for the progress bar of a rollout. r may be nil.
func (s *State) Segments(group string, r *Rollout) Segments {
	t := s.Tally(group)
	moving := s.Placements.Counter(s.Placements.conditionCounts, group, changingOwner)
	failing := s.Placements.Counter(s.Placements.conditionCounts, group, keepsFailing)
	running := t[RowRunning]
	var onNew int
	var roundedOff float64
	if r != nil {
		share := s.NewVersionShare(r)
		onNew = int(math.Round(share * float64(running)))
		if running > 1 && share > 0 && share < 1 { // neither version vanishes by rounding
			onNew = min(max(onNew, 1), running-1)
		}
		if running < fewSubscriptions {
			roundedOff = math.Round(100 * (share*float64(running) - float64(onNew)))
		}
	}
	return Segments{
		New: count32(onNew), Old: count32(running - onNew), HandingOver: count32(t[RowHandingOver] + moving),
		WithoutWorker: count32(t.Missing() - moving - failing),
		Faulty:        count32(t[RowStalled] + t[RowCrashLoop] + failing),
		RoundedOff:    int32(roundedOff),
	}
}

// changesOwner reports whether a Missing subscription is stopping or starting without a failure.
func (x *Placement) changesOwner() bool { return x.Owned() && x.Condition() == Missing && !x.Failing() }

// isDownFromFailures reports whether a placed subscription is down because its runs keep failing. x may be nil.
func (x *Placement) isDownFromFailures() bool {
	return x != nil && !x.Retired && (x.Condition() == Missing || x.Condition() == Unserved) && x.Failing()
}

// LacksWorker reports whether no worker runs the subscription, for another reason than a handover or its own failures.
func (s *State) LacksWorker(group, sub string) bool {
	row, x := s.Row(group, sub), s.Placements.LookUp(group, sub)
	return (row == RowWithoutWorker || row == RowUnserved) && !x.changesOwner() && !x.isDownFromFailures()
}

func count32(n int) int32 { return int32(min(max(n, 0), math.MaxInt32)) }

// NewVersionShare returns the fraction of a group's healthy runs that is on a rollout's new version. A subscription
// that workers of both versions share counts partly for each. It reads only counters and a bounded sample, unless the
// workers have no version label.
func (s *State) NewVersionShare(r *Rollout) float64 {
	count := func(key ...string) int {
		return s.Peers.Counter(s.Peers.conditionCounts, key...) +
			s.Placements.Counter(s.Placements.conditionCounts, key...)
	}
	onNew := 0
	if r.Unlabelled() {
		for key := range s.Peers.Span(s.Peers.byAvailable, r.Group, "").From(timeKey(r.Since)) {
			_, p := s.Peers.ReadSortKey(key)
			onNew += s.Placements.Span(s.Placements.byServing, r.Group, p.ID).Count()
		}
	} else {
		onNew = count(r.Group, openRuns, r.Version)
	}
	faulty, faultyOnNew := s.faultyRuns(r)
	surplus, surplusOnNew := s.surplusRuns(r)
	sound := max(float64(count(r.Group, openRuns))-faulty-surplus, 1)
	return min(max(float64(onNew)-faultyOnNew-surplusOnNew, 0)/sound, 1)
}

// surplusRuns counts the runs beyond one for each subscription that is not shared, as when a crashed worker is replaced
// before its timeout. The run that counts is divided among the versions. With many, it extrapolates from a sample.
func (s *State) surplusRuns(r *Rollout) (all, onNew float64) {
	const sampled = 500
	read := 0
	for _, c := range s.Conflicts.All(r.Group) {
		if read == sampled {
			runs := s.Peers.Counter(s.Peers.conditionCounts, r.Group, openRuns)
			scale := float64(max(runs-s.Tally(r.Group).Working(), 0)) / max(all, 1)
			return all * scale, onNew * scale
		}
		rivals := s.Peers.Serving(r.Group, c.Subscription).First(sampled)
		if s.Row(r.Group, c.Subscription) != RowRunning {
			continue
		}
		read++
		for _, p := range rivals {
			surplus := 1 - 1/float64(len(rivals))
			all += surplus
			if r.OnNewVersion(p) {
				onNew += surplus
			}
		}
	}
	return all, onNew
}

// faultyRuns counts the runs of subscriptions that are stalled or in a crash loop. If there are many, it extrapolates
// from a sample.
func (s *State) faultyRuns(r *Rollout) (all, onNew float64) {
	const sampled = 500
	t := s.Tally(r.Group)
	rows := t[RowStalled] + t[RowCrashLoop]
	if rows == 0 {
		return 0, 0
	}
	seen := map[string]bool{}
	add := func(sub string) bool {
		if row := s.Row(r.Group, sub); seen[sub] || row != RowStalled && row != RowCrashLoop {
			return true
		}
		seen[sub] = true
		for name := range s.Peers.ServedBy(r.Group, sub) {
			all++
			if r.OnNewVersion(s.Peers.Get(name)) {
				onNew++
			}
		}
		return all < sampled
	}
	s.Stalls.All(r.Group)(func(_ string, stall *Stall) bool { return add(stall.Subscription) })
	s.Crashes.Loops(r.Group).From("")(func(_ string, streak *CrashStreak) bool { return add(streak.Subscription) })
	scale := float64(rows) / float64(max(len(seen), 1))
	return all * scale, onNew * scale
}
