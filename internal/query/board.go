package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Board is all that a group's page shows, from one view. Its cost grows with the group's workers and subscriptions.
type Board struct {
	Counts   Counts
	Capacity Capacity
	// Versions and Verdict are those of JudgeRollout. FailedRuns has the newest bad run of some of the subscriptions
	// that make the judged version failing.
	Versions   []VersionReport
	Verdict    Verdict
	FailedRuns []state.Run
	Rollouts   []RolloutRecord
	// Troubles are sorted by urgency.
	Troubles []Trouble
	// Seats are sorted by version and id. Unowned has the subscriptions that are on no worker.
	Seats    []Seat
	Unowned  []Square
	Timeline Timeline
}

// Square is a subscription in its state.
type Square struct {
	Name  string
	State WorkState
	// Weight is 0 unless it was measured: see state.AverageWeight.
	Weight int
}

// Seat is a worker with its subscriptions.
type Seat struct {
	ID, Version string
	Status      model.Status
	Cordoned    bool
	// Deadline is the end of its drain, or zero.
	Deadline time.Time
	// Capacity is 0 unless the worker has set a limit.
	Capacity int
	Squares  []Square
	// Load is its load as a multiple of the workers' mean. It is 0 unless the group has weights.
	Load float64
	// TooLarge names its subscriptions that by themselves outweigh the mean by a quarter.
	TooLarge []string
	// Preparing names the subscriptions that it loads while their owners still serve them.
	Preparing []string
	// Pinned names the subscriptions that an operator has moved to it, or is moving.
	Pinned []string
	// FailedHere names the subscriptions whose newest failure was on this worker.
	FailedHere []string
}

// TroubleKey tells troubles apart. Only waiting subscriptions have an Obstacle here.
type TroubleKey struct {
	State    WorkState
	Obstacle string
}

// Trouble lists the subscriptions that need attention for the same reason.
type Trouble struct {
	TroubleKey

	// Names are in numeric order. First describes the first few of them.
	Names []string
	First []Placement
}

// Described is how many subscriptions of one Trouble are in its First, and how many FailedRuns a Board has.
const Described = 3

// staleShownFor is how long a stale worker without subscriptions keeps its seat.
const staleShownFor = 10 * time.Minute

// Board returns a group's board, or ErrNotFound.
func (rd *Reader) Board(group string) (Board, error) {
	v := rd.view()
	now := rd.now()
	if !v.HasGroup(group) && v.Workloads.Get(group) == nil {
		return Board{}, model.NotFound("group", group)
	}
	report := judge(v, group, "", now)
	b := Board{
		Counts: report.Counts, Capacity: rd.capacityOf(v, group), Versions: report.Versions, Verdict: report.Verdict,
		Troubles: rd.troubles(v, group, now), Timeline: timelineOf(v, group, now), Rollouts: rolloutRecords(v, group),
	}
	if b.Verdict == VerdictFailing {
		b.FailedRuns = failedRuns(v, group, &b.Versions[len(b.Versions)-1])
	}
	b.Seats, b.Unowned = rd.seats(v, group, now)
	return b, nil
}

// Troubles returns those of a group's Board.
func (rd *Reader) Troubles(group string) []Trouble { return rd.troubles(rd.view(), group, rd.now()) }

func stalledIn(v *state.State, group string) map[string]bool {
	stalled := map[string]bool{}
	for _, s := range v.Stalls.All(group) {
		stalled[s.Subscription] = true
	}
	return stalled
}

func (rd *Reader) troubles(v *state.State, group string, now time.Time) (all []Trouble) {
	stalled := stalledIn(v, group)
	names := map[TroubleKey][]string{}
	for _, x := range v.Placements.All(group) {
		key := TroubleKey{State: stateOf(x, stalled[x.Subscription], now)}
		if x.Retired || !needsAttention(x, key.State, now) {
			continue
		}
		if key.State == StateWaiting {
			key.Obstacle = placement.Obstacle(v, x)
		}
		names[key] = append(names[key], x.Subscription)
	}
	for key, list := range names {
		slices.SortFunc(list, ranges.Compare)
		t := Trouble{TroubleKey: key, Names: list}
		for _, name := range list[:min(len(list), Described)] {
			t.First = append(t.First, rd.DescribePlacement(v, v.Placements.Get(state.Name(group, name))))
		}
		all = append(all, t)
	}
	urgency := func(t Trouble) int { return slices.Index(WorkStates(), t.State) }
	slices.SortFunc(all, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(urgency(a), urgency(b)), cmp.Compare(a.Obstacle, b.Obstacle))
	})
	return all
}

// needsAttention is false for a subscription that is served, or in an ordinary handover.
func needsAttention(x *state.Placement, is WorkState, now time.Time) bool {
	if is == StateStarting || is == StateStopping {
		return x.Unserved || stopsSlowly(x, now)
	}
	return is != StateServed
}

func failedRuns(v *state.State, group string, judged *VersionReport) (runs []state.Run) {
	for _, name := range judged.Failing[:min(len(judged.Failing), Described)] {
		for run := range v.Runs.Newest(group, name) {
			if run.End.Bad() && run.Version == judged.Name {
				runs = append(runs, run)
				break
			}
		}
	}
	return runs
}

func (rd *Reader) seats(v *state.State, group string, now time.Time) (seats []Seat, unowned []Square) {
	stalled := stalledIn(v, group)
	owned := map[string][]Square{}
	failed := map[string][]string{}
	preparing := map[string][]string{}
	pinned := map[string][]string{}
	for _, x := range v.Placements.All(group) {
		square := Square{x.Subscription, stateOf(x, stalled[x.Subscription], now), x.StoredWeight}
		if x.Owned() {
			owned[x.Owner.ID] = append(owned[x.Owner.ID], square)
		} else if square.State != StateServed && square.State != StateStalled {
			unowned = append(unowned, square)
		}
		if id := x.Preparer(); id != "" {
			preparing[id] = append(preparing[id], x.Subscription)
		}
		if x.PinnedTo != "" {
			pinned[x.PinnedTo] = append(pinned[x.PinnedTo], x.Subscription)
		}
		if x.FailedOn != "" {
			failed[x.FailedOn] = append(failed[x.FailedOn], x.Subscription)
		}
	}
	watchOnly := v.Workloads.Of(group).WatchOnly
	seats = slices.Grow(seats, v.Peers.CountWithStatus(group, model.StatusHealthy))
	for _, p := range v.Peers.All(group) {
		seat := Seat{ID: p.ID, Version: p.Version(), Status: p.Status, Squares: owned[p.ID], FailedHere: failed[p.ID]}
		seat.Preparing = preparing[p.ID]
		seat.Pinned = pinned[p.ID]
		seat.Cordoned = p.Cordoned()
		works := !p.Gone() || p.Leaving()
		if works && (p.Worker == nil || watchOnly) {
			seat.Squares = reportedSquares(p, stalled)
		}
		if p.Leaving() {
			seat.Status = model.StatusDraining
			seat.Deadline = p.Drain.Deadline
		}
		seat.Capacity = rd.limitOf(p)
		seat.weigh(v, group)
		if works || len(seat.Squares) > 0 || p.Status == model.StatusStale && now.Sub(p.Since) < staleShownFor {
			seats = append(seats, seat)
		}
	}
	slices.SortFunc(seats, func(a, b Seat) int {
		return cmp.Or(cmp.Compare(a.Version, b.Version), ranges.Compare(a.ID, b.ID))
	})
	return seats, unowned
}

func (s *Seat) weigh(v *state.State, group string) {
	total := v.Placements.OwnedWeight(group)
	if total == 0 || !v.Placements.Weighed(group) {
		return
	}
	mean := float64(total) / float64(v.Peers.Sharing(group))
	for _, square := range s.Squares {
		share := float64(cmp.Or(square.Weight, state.AverageWeight)) / mean
		s.Load += share
		// With more workers than subscriptions, even an average one outweighs the mean.
		if share > 1.25 && square.Weight >= 2*state.AverageWeight {
			s.TooLarge = append(s.TooLarge, square.Name)
		}
	}
}

// limitOf returns the capacity that a worker has set, or 0.
func (rd *Reader) limitOf(p *state.Peer) int {
	if p.Eligible() && p.Worker.Capacity < rd.rules.MaxServed() {
		return p.Worker.Capacity
	}
	return 0
}

// reportedSquares returns the subscriptions of a peer that chooses its own work.
func reportedSquares(p *state.Peer, stalled map[string]bool) (squares []Square) {
	for _, name := range p.Reported {
		square := Square{Name: name, State: StateServed}
		if stalled[name] {
			square.State = StateStalled
		}
		squares = append(squares, square)
	}
	return squares
}
