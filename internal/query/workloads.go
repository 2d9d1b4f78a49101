package query

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Workload is a group's declaration with its current counts. UpdatedAt is zero if the group has no declaration, and its
// workers only offer subscriptions.
type Workload struct {
	state.Workload
	Counts

	Capacity Capacity
	Health   health.Group
	// Warnings name the settings that have no effect.
	Warnings []string
	// Watched is true if the group's workers choose their own work.
	Watched bool
}

// Settings returns the workload as its team has declared it, or the defaults.
func (w *Workload) Settings() *model.Workload { return &w.Workload.Workload }

// Counts counts subscriptions in the categories of the API. Served includes the stalled subscriptions. Missing includes
// Unserved, whose alarm has been raised.
type Counts struct{ Declared, Served, Missing, Unserved, Paused int }

func countsOf(t state.Tally) Counts {
	return Counts{
		Declared: t.Total(), Served: t.Total() - t.Missing() - t[state.RowPaused], Missing: t.Missing(),
		Unserved: t[state.RowUnserved], Paused: t[state.RowPaused],
	}
}

// Move is a handover of one subscription from one worker to another.
type Move = placement.Handover

// Placement is a subscription that should run, with its owner and its current state.
type Placement struct {
	state.Placement

	Status health.Status
	// Placed is true if the service chooses the subscription's owner. Otherwise it only watches.
	Placed bool
	// Declared is true if the group's workload names the subscription.
	Declared bool
	// Undeclared is true if the service knows the subscription only from peers that have chosen it.
	Undeclared bool
	// LeftBy is the former owner of a subscription that is not placed, and needs a new one. It is "" otherwise.
	LeftBy string
	// ServedBy names up to 20 healthy peers that report the subscription. Lag is the largest lag among them and the
	// owner.
	ServedBy []string
	Lag      *Lag
	// Member is nil unless the subscription was added as a member.
	Member *state.Member
	// Checkpoint is nil if the subscription has none.
	Checkpoint   *state.Checkpoint
	FormerValues []*state.FormerCheckpoint
	// Step is nil unless the handler is a step. Late is how far the step is behind its schedule, or 0.
	Step *state.Step
	Late time.Duration
	// Job is nil unless the subscription is a job's.
	Job *Job
}

// Workload returns a group's workload, or ErrNotFound if the group neither declares nor offers subscriptions.
func (rd *Reader) Workload(group string) (Workload, error) {
	v := rd.view()
	if group == "" || v.Workloads.Get(group) == nil && v.Placements.CountIn(group, "") == 0 && v.Fleets.Get(group) == nil {
		return Workload{}, model.NotFound("workload", group)
	}
	return rd.DescribeWorkload(v, group), nil
}

// Workloads returns one page of a team's declared workloads, sorted by their groups.
func (rd *Reader) Workloads(team model.Team, p model.Page) (model.List[*state.Workload], error) {
	v := rd.view()
	from := func(group string) iter.Seq2[string, *state.Workload] { return v.Workloads.From(group) }
	list := listing[*state.Workload, *state.Workload]{
		kind: "workloads", of: state.List[*state.Workload]{Len: v.Workloads.Len(), From: from},
		matches: func(w *state.Workload) bool { return team.Has(w.Group) },
		show:    func(w *state.Workload) *state.Workload { return w },
	}
	return list.page(p)
}

// DescribeWorkload returns a group's declaration, or the defaults, with its current counts.
func (rd *Reader) DescribeWorkload(v *state.State, group string) Workload {
	return Workload{
		*cmp.Or(v.Workloads.Get(group), &state.Workload{Workload: model.DefaultWorkload(group)}),
		countsOf(v.DeclaredTally(group)), rd.capacityOf(v, group), health.OfGroup(v, rd.now(), group),
		rd.rules.Overridden(v, group), isWatched(v, group),
	}
}

// DescribePlacement adds the status, the serving peers and the lag to a stored placement.
func (rd *Reader) DescribePlacement(v *state.State, x *state.Placement) Placement {
	p := Placement{Placement: *x, Status: health.OfPlacement(v, rd.now(), x), Member: v.Members.Get(x.Name())}
	p.Checkpoint = v.Checkpoints.Get(x.Name())
	p.FormerValues = formerCheckpointsOf(v, x)
	p.Placed = isPlaced(v, x)
	p.Step = v.StepOf(x, rd.now())
	p.Late = health.Lateness(v, rd.now(), x)
	rd.addPeers(v, &p)
	// The worker only counts signs of progress, and reports no real lag.
	if p.Step != nil && p.Lag != nil && !p.Lag.HasPosition {
		p.Lag = nil
	}
	return p
}

// addPeers fills in which workers report a subscription and since when, its lag, and which worker has left it.
func (rd *Reader) addPeers(v *state.State, p *Placement) {
	p.Job = rd.describeJob(v, v.Jobs.Of(p.Group, p.Subscription))
	p.ServedBy, _ = firstIDs(v.Peers.Serving(p.Group, p.Subscription))
	if p.Status.Since.IsZero() { // only a watched worker's own record has the start of its run
		since := runningSince(v, model.SubscriptionKey{Group: p.Group, Subscription: p.Subscription})
		p.Since = cmp.Or(since, p.Since)
		if p.Status.State == health.Served {
			p.Status.Since = since
		}
	}
	for _, id := range append([]string{p.Owner.ID}, p.ServedBy...) {
		lag, known := rd.monitor.Lags.Of(model.PeerKey{Group: p.Group, InstanceID: id}, p.Subscription)
		if known && (p.Lag == nil || lag.BehindSeconds > p.Lag.BehindSeconds) {
			p.Lag = new(describeLag(v, &lag))
		}
	}
	if p.Placed || len(p.ServedBy) > 0 {
		return
	}
	if former := leftBy(v, model.SubscriptionKey{Group: p.Group, Subscription: p.Subscription}); former != nil {
		p.LeftBy = former.ID
	}
}

func isPlaced(v *state.State, x *state.Placement) bool {
	offered := x.Last != "" || v.AnyOffer(x.Group, x.Subscription)
	return offered && !v.Workloads.Of(x.Group).WatchOnly
}

// Names returns a group's declared and offered subscriptions in numeric order, or ErrNotFound.
func (rd *Reader) Names(group string) (names []string, _ error) {
	if _, err := rd.Workload(group); err != nil {
		return nil, err
	}
	for _, x := range rd.view().Placements.All(group) {
		names = append(names, x.Subscription)
	}
	slices.SortFunc(names, ranges.Compare)
	return names, nil
}

// Expand expands validated names and ranges into subscription names. It returns ErrNotFound if the group lacks one of
// them.
func (rd *Reader) Expand(group string, patterns []string) ([]string, error) {
	v := rd.view()
	names := ranges.Expand(patterns)
	for _, name := range names {
		if v.Placements.Get(state.Name(group, name)) == nil && !v.Wanted(group, name) {
			return nil, model.NotFound("declared or offered subscription", group+"/"+name)
		}
	}
	return names, nil
}

// Placement returns a subscription that should run, or ErrNotFound.
func (rd *Reader) Placement(k model.SubscriptionKey) (Placement, error) {
	v := rd.view()
	x := v.Placements.Get(state.Name(k.Group, k.Subscription))
	if x == nil || x.Retired {
		return Placement{}, model.NotFound("subscription", k.Group+"/"+k.Subscription)
	}
	p := rd.DescribePlacement(v, x)
	p.Declared = v.Workloads.Declares(k.Group, k.Subscription)
	return p, nil
}

// Placements returns one page of a group's declared and offered subscriptions in the given conditions. An empty group
// selects all groups. If no condition is given, any matches.
func (rd *Reader) Placements(group string, p model.Page, in ...state.Condition) (model.List[Placement], error) {
	v := rd.view()
	list := listing[*state.Placement, Placement]{
		kind: "w", of: v.Placements.Select(group, in...),
		show: func(x *state.Placement) Placement { return rd.DescribePlacement(v, x) },
	}
	return list.page(p)
}

// Members returns one page of the members of a group whose names begin with a prefix.
func (rd *Reader) Members(group, prefix string, p model.Page) (model.List[model.Member], error) {
	list := listing[*state.Member, model.Member]{
		kind: "m", of: rd.view().Members.WithPrefix(group, prefix),
		show: func(m *state.Member) model.Member { return m.Member },
	}
	return list.page(p)
}
