package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WorkloadChange describes the effect of a declaration. Moves is set only for a dry run.
type WorkloadChange struct {
	query.Workload
	Added, Removed []string
	Moves          []query.Move
}

// Declare replaces a group's workload. A dry run stores nothing, and predicts which subscriptions would move.
func (c *Coordinator) Declare(ctx context.Context, w model.Workload, dryRun bool) (WorkloadChange, error) {
	w.Subscriptions = model.FoldDuplicates(w.Subscriptions)
	if err := c.opts.Limits.CheckWorkload(&w); err != nil {
		return WorkloadChange{}, err
	}
	v := c.View()
	before := ranges.Expand(v.Workloads.Of(w.Group).Subscriptions)
	after := ranges.Expand(w.Subscriptions)
	had := state.Set(before)
	has := state.Set(after)
	change := WorkloadChange{
		Added:   slices.DeleteFunc(after, func(name string) bool { return had[name] }),
		Removed: slices.DeleteFunc(before, func(name string) bool { return has[name] }),
	}
	if dryRun {
		var err error
		change.Workload, change.Moves, err = c.reader.Preview(v, &w)
		return change, err
	}
	err := c.changeIn(ctx, w.Group, func(d *state.Draft) error { return rules.Declare(d, &w) })
	if err == nil {
		c.opts.Logger.Info("workload declared", "group", w.Group, "added", len(change.Added),
			"removed", len(change.Removed))
	}
	change.Workload = query.DescribeWorkload(c.View(), w.Group)
	return change, err
}

// Undeclare removes a group's workload.
func (c *Coordinator) Undeclare(ctx context.Context, group string) error {
	err := c.changeIn(ctx, group, func(d *state.Draft) error { return rules.Undeclare(d, group) })
	if err == nil {
		c.opts.Logger.Info("workload deleted", "group", group)
	}
	return err
}

const (
	maxPause       = 365 * 24 * time.Hour
	maxPauseReason = 255
)

// Pause stops a subscription for the given duration, without raising an alarm. If the duration is 0, the pause lasts
// until an operator resumes the subscription.
func (c *Coordinator) Pause(
	ctx context.Context, k model.SubscriptionKey, reason string, length time.Duration,
) (query.Placement, error) {
	if reason == "" || len(reason) > maxPauseReason {
		return query.Placement{}, model.Invalid("/reason", fmt.Sprintf("must have 1 to %d bytes", maxPauseReason))
	}
	if length < 0 || length > maxPause {
		return query.Placement{}, model.Invalid("/duration_seconds", "must be positive, and at most a year")
	}
	return c.editPlacement(ctx, k, func(d *state.Draft, k model.SubscriptionKey) error {
		var until time.Time
		if length > 0 {
			until = d.Now.Add(length)
		}
		return rules.Pause(d, k, reason, until)
	})
}

// Resume lets a subscription be placed again at once, after a pause or after repeated crashes.
func (c *Coordinator) Resume(ctx context.Context, k model.SubscriptionKey) (query.Placement, error) {
	return c.editPlacement(ctx, k, rules.Resume)
}

// ForceHandover takes a subscription from an owner that has failed to stop it, so that the next worker can start.
func (c *Coordinator) ForceHandover(ctx context.Context, k model.SubscriptionKey) (query.Placement, error) {
	p, err := c.editPlacement(ctx, k, rules.ForceHandover)
	if err == nil {
		c.opts.Logger.Warn("handover forced", "group", k.Group, "subscription", k.Subscription,
			"abandoned", p.Abandoned)
	}
	return p, err
}

func (c *Coordinator) editPlacement(
	ctx context.Context, k model.SubscriptionKey, rule func(*state.Draft, model.SubscriptionKey) error,
) (query.Placement, error) {
	if err := c.checkIDs(id{"/group", k.Group}, id{"/name", k.Subscription}); err != nil {
		return query.Placement{}, err
	}
	name := state.Name(k.Group, k.Subscription)
	edited, err := do(ctx, c, k.Group, func(d *state.Draft) (*state.Placement, error) {
		err := rule(d, k)
		return d.Placements.Get(name), err
	})
	if err != nil {
		return query.Placement{}, err
	}
	// Return the placement as it is now, after the rules have reacted to the edit. If they have deleted it, return the
	// edited record.
	v := c.View()
	return c.reader.DescribePlacement(v, cmp.Or(v.Placements.Get(name), edited)), nil
}
