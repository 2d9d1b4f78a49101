package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Board has everything that a group's page shows, read from one snapshot. Its cost grows with the group's workers and
// subscriptions.
type Board struct {
	// Workload has the group's settings, counts and health.
	Workload
	Progress

	// Failing names up to 20 placed subscriptions that make the current rollout fail. FailedRuns has the newest failed
	// or crashed run of the first few.
	Failing    []string
	FailedRuns []Run
	Rollouts   []RolloutRecord
	// Hour has the subscription counts of the last hour, or since this replica became the leader if that is shorter.
	Hour []state.Sample
	// Causes are sorted by urgency.
	Causes []Cause
	// WorkerTiles has the workers, sorted by version and id, with those of the new version last. Unowned has the
	// subscriptions that no worker runs.
	WorkerTiles []WorkerTile
	Unowned     []SubscriptionTile
	Timeline    Timeline
	// Steps has the first few subscriptions whose handler is a step: the late ones, then those with errors, and then
	// the others by name.
	Steps model.List[Placement]
	// JobCount counts the group's jobs.
	JobCount int
}

// SubscriptionTile is one subscription on a group's page, which is drawn as a square in the colour of its state.
type SubscriptionTile struct {
	Name  string
	State health.State
	// Weight is 0 unless it was measured: see state.AverageWeight.
	Weight int
}

// WorkerTile is one worker on a group's page, with its subscriptions.
type WorkerTile struct {
	ID, Version string
	Status      model.Status
	Cordoned    bool
	// New is true if the worker runs the new version of the current rollout. Overdue is true if it still works after
	// its drain deadline.
	New, Overdue bool
	// Deadline is the end of its drain, or zero.
	Deadline time.Time
	// Capacity is 0 unless the worker has set a limit.
	Capacity          int
	SubscriptionTiles []SubscriptionTile
	// Load is the worker's load as a multiple of the group's mean. It is 0 unless the group has weights.
	Load float64
	// TooLarge names the worker's subscriptions that alone weigh more than 1.25 times the mean load of a worker.
	TooLarge []string
	// Preparing names the subscriptions that it loads while their owners still serve them.
	Preparing []string
	// Pinned names the subscriptions that an operator has moved to it, or is moving.
	Pinned []string
	// FailedHere names the subscriptions whose newest failure was on this worker.
	FailedHere []string
}

// staleShownFor is how long a stale worker without orphans stays on the page. The time is short, because a crash loop
// under new ids leaves many such workers.
const staleShownFor = 2 * time.Minute

// Board returns the data for a group's page, or ErrNotFound. Only its Timeline depends on the period.
func (rd *Reader) Board(group string, period Period) (Board, error) {
	v := rd.view()
	now := rd.now()
	if err := checkGroup(v, group); err != nil {
		return Board{}, err
	}
	b := Board{
		Workload: rd.DescribeWorkload(v, group), Progress: progressOf(v, group, now),
		Causes: rd.causes(v, group, now), Rollouts: rd.rolloutRecords(v, group, now), Hour: rd.history.samplesOf(group),
		JobCount: v.Jobs.CountIn(group),
	}
	for i := range b.Rollouts {
		if b.Rollout != nil && b.Rollouts[i].Number == b.Rollout.Number {
			b.Rollout = &b.Rollouts[i]
		}
	}
	if r := v.Rollouts.Current(group); r != nil {
		b.Failing = v.Placements.FailingIn(r)
		b.FailedRuns = failedRuns(v, now, r, b.Failing)
	}
	// Reading the records takes most of the time, so one pass collects the data for both the tiles and the timeline.
	ranked := period.withDefaults(now)
	downtimes := make([]downtime, 0, b.Declared)
	work := tileBuilder{byWorker: make(map[string]*WorkerTile, b.Capacity.Workers)}
	for _, x := range v.Placements.All(group) {
		work.add(x, health.OfPlacement(v, now, x).State)
		downtimes = append(downtimes, downtimeOf(v, x, ranked, now))
	}
	b.WorkerTiles = rd.workerTiles(v, group, now, &work)
	b.Steps = rd.steps(v, group, now)
	b.Unowned = slices.Concat(work.unowned, undeclaredWithoutWorker(v, group))
	b.Timeline = drawTimeline(v, longestDown(v, group, downtimes, ranked), period, now)
	return b, nil
}

func failedRuns(v *state.State, now time.Time, r *state.Rollout, failing []string) (runs []Run) {
	for _, name := range failing[:min(len(failing), MaxDescribed)] {
		key := model.SubscriptionKey{Group: r.Group, Subscription: name}
		if run, found := health.BadRunOn(v, key, r.Version); found {
			runs = append(runs, withLogs(v, now, &run))
		}
	}
	return runs
}

func undeclaredWithoutWorker(v *state.State, group string) (squares []SubscriptionTile) {
	for name := range v.UndeclaredWithoutWorker(group) {
		squares = append(squares, SubscriptionTile{Name: name, State: health.Waiting})
	}
	return squares
}

// tileBuilder distributes a group's subscriptions over the tiles of their workers.
type tileBuilder struct {
	byWorker map[string]*WorkerTile
	unowned  []SubscriptionTile
}

func (s *tileBuilder) tileFor(id string) *WorkerTile {
	seat := s.byWorker[id]
	if seat == nil {
		seat = &WorkerTile{ID: id}
		s.byWorker[id] = seat
	}
	return seat
}

func (s *tileBuilder) add(x *state.Placement, is health.State) {
	square := SubscriptionTile{x.Subscription, is, x.StoredWeight}
	if x.Owned() {
		seat := s.tileFor(x.Owner.ID)
		seat.SubscriptionTiles = append(seat.SubscriptionTiles, square)
	} else if x.Condition() != state.Served {
		s.unowned = append(s.unowned, square)
	}
	if id := x.Preparer(); id != "" {
		s.tileFor(id).Preparing = append(s.tileFor(id).Preparing, x.Subscription)
	}
	if id := x.PinnedTo; id != "" {
		s.tileFor(id).Pinned = append(s.tileFor(id).Pinned, x.Subscription)
	}
	if id := x.FailedOn; id != "" {
		s.tileFor(id).FailedHere = append(s.tileFor(id).FailedHere, x.Subscription)
	}
}

func (rd *Reader) workerTiles(v *state.State, group string, now time.Time, work *tileBuilder) (seats []WorkerTile) {
	watchOnly := v.Workloads.Of(group).WatchOnly
	rollout := activeRollout(v, group, now)
	mean := meanWeight(v, group)
	troubled := troubledStates(v, group, now)
	seats = slices.Grow(seats, v.Peers.CountWithStatus(group, model.StatusHealthy))
	for _, p := range v.Peers.All(group) {
		seat := *cmp.Or(work.byWorker[p.ID], &WorkerTile{ID: p.ID})
		works := !p.Gone() || p.Leaving()
		missed := p.Status == model.StatusStale && (p.HasOrphans() || now.Sub(p.Since) < staleShownFor)
		if !works && !missed && len(seat.SubscriptionTiles) == 0 || p.IsJobRun() {
			continue
		}
		seat.Version = p.Version()
		seat.Status = p.Status
		seat.Cordoned = p.Cordoned()
		seat.New = rollout.OnNewVersion(p)
		seat.Overdue = p.Overdue
		if works && (p.Placement == nil || watchOnly) {
			seat.SubscriptionTiles = reportedTiles(p, troubled)
		}
		if p.Leaving() {
			seat.Status = model.StatusDraining
			seat.Deadline = p.Drain.Deadline
		}
		seat.Capacity = rd.ownCapacityOf(p)
		if mean > 0 {
			seat.computeLoad(mean)
		}
		seats = append(seats, seat)
	}
	slices.SortFunc(seats, func(a, b WorkerTile) int {
		switch {
		case a.New != b.New && a.New:
			return 1
		case a.New != b.New:
			return -1
		case a.Version != b.Version:
			return cmp.Compare(a.Version, b.Version)
		}
		return ranges.Compare(a.ID, b.ID)
	})
	return seats
}

// meanWeight returns the mean load of a group's workers, or 0 unless the group has weights.
func meanWeight(v *state.State, group string) float64 {
	if !v.Placements.HasWeights(group) {
		return 0
	}
	return float64(v.Placements.OwnedWeight(group)) / float64(v.Peers.CountSharingLoad(group))
}

func (s *WorkerTile) computeLoad(mean float64) {
	for _, square := range s.SubscriptionTiles {
		share := float64(cmp.Or(square.Weight, state.AverageWeight)) / mean
		s.Load += share
		// With more workers than subscriptions, even an average one outweighs the mean.
		if share > 1.25 && square.Weight >= 2*state.AverageWeight {
			s.TooLarge = append(s.TooLarge, square.Name)
		}
	}
}

// ownCapacityOf returns the capacity that a worker has set, or 0.
func (rd *Reader) ownCapacityOf(p *state.Peer) int {
	if p.Eligible() && p.Placement.Capacity < rd.rules.MaxServed() {
		return p.Placement.Capacity
	}
	return 0
}

// troubledStates returns the states of the subscriptions that may have a problem although a worker reports them, such
// as a stall or a crash loop.
func troubledStates(v *state.State, group string, now time.Time) map[string]health.State {
	names := troubledRuns(v, group)
	for _, streak := range v.Crashes.Loops(group).From("") {
		names[streak.Subscription] = true
	}
	for _, x := range v.Placements.Select(group, state.Paused).From("") {
		names[x.Subscription] = true
	}
	states := make(map[string]health.State, len(names))
	for name := range names {
		states[name] = health.Of(v, now, model.SubscriptionKey{Group: group, Subscription: name}).State
	}
	return states
}

// reportedTiles returns the subscriptions that a watched worker reports.
func reportedTiles(p *state.Peer, troubled map[string]health.State) []SubscriptionTile {
	usual := health.Served
	if p.Leaving() {
		usual = health.Stopping
	}
	squares := make([]SubscriptionTile, len(p.Reported))
	for i, name := range p.Reported {
		squares[i] = SubscriptionTile{Name: name, State: cmp.Or(troubled[name], usual)}
	}
	return squares
}
