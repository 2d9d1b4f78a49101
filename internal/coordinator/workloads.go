package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WorkloadChange describes the effect of a declaration. Moves is set only for a dry run.
type WorkloadChange struct {
	query.Workload
	Added, Removed []string
	Moves          []query.Move
}

// DeclareOptions modifies a call of Declare.
type DeclareOptions struct {
	// DryRun stores nothing, and predicts which subscriptions would move.
	DryRun bool
	// IfUpdatedAt makes the write conditional. See placement.CheckUnchanged.
	IfUpdatedAt *time.Time
	// SetsSource replaces the workload's source too.
	SetsSource bool
}

// Declare replaces a group's workload.
func (c *Coordinator) Declare(ctx context.Context, w model.Workload, opts DeclareOptions) (WorkloadChange, error) {
	w.Subscriptions = model.RemoveDuplicates(w.Subscriptions)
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
	keepSource := func(s *state.State) {
		if !opts.SetsSource {
			w.Source = s.Workloads.Of(w.Group).Source
		}
	}
	if opts.DryRun {
		keepSource(v)
		var err error
		change.Workload, change.Moves, err = c.reader.Preview(v, &w)
		return change, err
	}
	err := c.changeIn(ctx, w.Group, func(d *state.Draft) error {
		keepSource(&d.State)
		if opts.IfUpdatedAt != nil {
			if err := placement.CheckUnchanged(d, &w, *opts.IfUpdatedAt); err != nil {
				return err
			}
		}
		return c.rules.Placement().Declare(d, &w)
	})
	change.Workload = c.reader.DescribeWorkload(c.View(), w.Group)
	return change, err
}

// Undeclare removes a group's workload.
func (c *Coordinator) Undeclare(ctx context.Context, group string) error {
	return c.changeIn(ctx, group, func(d *state.Draft) error { return placement.Undeclare(d, group) })
}
