package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Workload is what should run in a group. UpdatedAt is zero if the group declares nothing, and only has offers.
type Workload struct {
	state.Workload
	Counts
}

// Counts counts the subscriptions that should run. Unserved are those of Missing whose alarm was raised.
type Counts struct{ Declared, Served, Missing, Unserved, Paused int }

func countsOf(v *state.State, group string) Counts {
	in := func(c state.Condition) int { return v.Placements.In(group, c) }
	return Counts{
		Declared: in(""), Served: in(state.Served), Missing: in(state.Missing) + in(state.Unserved),
		Unserved: in(state.Unserved), Paused: in(state.Paused),
	}
}

// Move is a subscription that changes hands.
type Move = rules.Move

// WorkloadChange is what a declaration does. Moves are known for a dry run only.
type WorkloadChange struct {
	Workload
	Added, Removed []string
	Moves          []Move
}

// Placement is one subscription that should run.
type Placement struct {
	state.Placement

	// Obstacle is why it is missing.
	Obstacle string
	// ServedBy names up to 20 healthy peers that report it, and Lag is that of the furthest behind.
	ServedBy []string
	Lag      *Lag
}

// Workload reads a group's.
func (c *Coordinator) Workload(group string) (Workload, error) {
	v := c.View()
	if group == "" || v.Workloads.Get(group) == nil && v.Placements.In(group, "") == 0 {
		return Workload{}, model.NotFound("workload", group)
	}
	return workloadIn(v, group), nil
}

func workloadIn(v *state.State, group string) Workload {
	return Workload{
		*cmp.Or(v.Workloads.Get(group), &state.Workload{Workload: model.DefaultWorkload(group)}), countsOf(v, group),
	}
}

// Declare replaces a group's workload. A dry run stores nothing, and says which subscriptions would move.
func (c *Coordinator) Declare(ctx context.Context, w model.Workload, dryRun bool) (WorkloadChange, error) {
	w.Subscriptions = model.FoldDuplicates(w.Subscriptions)
	if err := c.opts.Limits.CheckWorkload(&w); err != nil {
		return WorkloadChange{}, err
	}
	v := c.View()
	before, after := ranges.Expand(v.Workloads.Of(w.Group).Subscriptions), ranges.Expand(w.Subscriptions)
	had, has := state.Set(before), state.Set(after)
	change := WorkloadChange{
		Added:   slices.DeleteFunc(after, func(name string) bool { return had[name] }),
		Removed: slices.DeleteFunc(before, func(name string) bool { return has[name] }),
	}
	if dryRun {
		return change, c.preview(v, &w, &change)
	}
	err := c.changeIn(ctx, w.Group, func(d *state.Draft) error { return c.rules.Declare(d, &w) })
	if err == nil {
		c.opts.Logger.Info("workload declared", "group", w.Group, "added", len(change.Added),
			"removed", len(change.Removed))
	}
	change.Workload = workloadIn(c.View(), w.Group)
	return change, err
}

// scratch is a draft that is never stored. Copying a view changes its trees' bookkeeping, so copies take turns.
func (c *Coordinator) scratch(v *state.State) *state.Draft {
	c.copying.Lock()
	defer c.copying.Unlock()
	d := &state.Draft{State: *v.View()}
	d.Open(c.opts.Now())
	return d
}

// preview runs the rules on a copy, until they wait for workers.
func (c *Coordinator) preview(v *state.State, w *model.Workload, change *WorkloadChange) error {
	d := c.scratch(v)
	if err := c.rules.Declare(d, w); err != nil {
		return err
	}
	for c.rules.Place(d); d.Full() || d.PlacementsPending(); c.rules.Place(d) {
		d.Open(d.Now)
	}
	destination := func(x *state.Placement) string {
		if !x.Owned() {
			return ""
		} else if x.Phase == model.PhaseStopping {
			return x.Next
		}
		return x.Owner.ID
	}
	for name, x := range d.Placements.All(w.Group) {
		if from, to := destination(v.Placements.Get(name)), destination(x); from != to && !w.WatchOnly {
			change.Moves = append(change.Moves, Move{Subscription: x.Subscription, From: from, To: to})
		}
	}
	change.Workload = workloadIn(&d.State, w.Group)
	return nil
}

// Successors says who would take over each subscription of a worker if it drained now.
func (c *Coordinator) Successors(k model.PeerKey) []Move {
	v := c.View()
	if p := v.Peers.Get(state.Name(k.Group, k.InstanceID)); p.Placed() {
		return c.rules.Successors(c.scratch(v), p)
	}
	return nil
}

// Undeclare removes a group's workload.
func (c *Coordinator) Undeclare(ctx context.Context, group string) error {
	err := c.changeIn(ctx, group, func(d *state.Draft) error { return c.rules.Undeclare(d, group) })
	if err == nil {
		c.opts.Logger.Info("workload deleted", "group", group)
	}
	return err
}

func (c *Coordinator) placement(v *state.State, x *state.Placement) Placement {
	p := Placement{Placement: *x, Obstacle: rules.Obstacle(v, x)}
	p.ServedBy, _ = named(v.Peers.Serving(x.Group, x.Subscription))
	for _, id := range append([]string{x.Owner.ID}, p.ServedBy...) {
		lag, known := c.lags.Of(model.PeerKey{Group: x.Group, InstanceID: id}, x.Subscription)
		if known && (p.Lag == nil || lag.BehindSeconds > p.Lag.BehindSeconds) {
			p.Lag = new(lagIn(v, &lag))
		}
	}
	return p
}

// Placement reads one subscription that should run.
func (c *Coordinator) Placement(k model.SubscriptionKey) (Placement, error) {
	v := c.View()
	x := v.Placements.Get(state.Name(k.Group, k.Subscription))
	if x == nil || x.Retired {
		return Placement{}, model.NotFound("subscription", k.Group+"/"+k.Subscription)
	}
	return c.placement(v, x), nil
}

// Placements pages the subscriptions that should run in a group ("" for all), in some conditions (none for all).
func (c *Coordinator) Placements(group string, p model.Page, in ...state.Condition) (model.List[Placement], error) {
	v := c.View()
	list := listing[*state.Placement, Placement]{
		kind: "w", of: v.Placements.Select(group, in...),
		show: func(x *state.Placement) Placement { return c.placement(v, x) },
	}
	return list.page(p)
}

const maxPause, maxPauseReason = 365 * 24 * time.Hour, 255

// Pause stops a subscription and its alarm for a time; 0 is until it is resumed.
func (c *Coordinator) Pause(
	ctx context.Context, k model.SubscriptionKey, reason string, length time.Duration,
) (Placement, error) {
	if reason == "" || len(reason) > maxPauseReason {
		return Placement{}, model.Invalid("/reason", fmt.Sprintf("must have 1 to %d bytes", maxPauseReason))
	}
	if length < 0 || length > maxPause {
		return Placement{}, model.Invalid("/duration_seconds", "must be positive, and at most a year")
	}
	return c.editPlacement(ctx, k, func(d *state.Draft, k model.SubscriptionKey) error {
		var until time.Time
		if length > 0 {
			until = d.Now.Add(length)
		}
		return c.rules.Pause(d, k, reason, until)
	})
}

// Resume ends a pause or a rest.
func (c *Coordinator) Resume(ctx context.Context, k model.SubscriptionKey) (Placement, error) {
	return c.editPlacement(ctx, k, c.rules.Resume)
}

// ForceHandover stops waiting for an owner that does not stop.
func (c *Coordinator) ForceHandover(ctx context.Context, k model.SubscriptionKey) (Placement, error) {
	p, err := c.editPlacement(ctx, k, c.rules.ForceHandover)
	if err == nil {
		c.opts.Logger.Warn("handover forced", "group", k.Group, "subscription", k.Subscription,
			"abandoned", p.Abandoned)
	}
	return p, err
}

func (c *Coordinator) editPlacement(
	ctx context.Context, k model.SubscriptionKey, rule func(*state.Draft, model.SubscriptionKey) error,
) (Placement, error) {
	if err := c.checkIDs(id{"/group", k.Group}, id{"/name", k.Subscription}); err != nil {
		return Placement{}, err
	}
	name := state.Name(k.Group, k.Subscription)
	edited, err := do(ctx, c, k.Group, func(d *state.Draft) (*state.Placement, error) {
		err := rule(d, k)
		return d.Placements.Get(name), err
	})
	if err != nil {
		return Placement{}, err
	}
	v := c.View() // it has what the entry concluded, unless that retired the subscription
	return c.placement(v, cmp.Or(v.Placements.Get(name), edited)), nil
}
