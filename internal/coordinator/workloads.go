package coordinator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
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
	// KeepsJobs leaves the declared jobs as they are.
	KeepsJobs bool
	// Source and AppliedBy are the arguments of model.Origin.After.
	Source    *string
	AppliedBy model.Applier
}

// originAfter returns the origin that a declaration gives to a workload. Only a caller who has read the workload may
// move it to another source.
func (o *DeclareOptions) originAfter(old *model.Workload) (model.Origin, error) {
	if o.Source == nil || o.IfUpdatedAt != nil || !old.Refuses(*o.Source, o.AppliedBy) {
		return old.After(o.Source, o.AppliedBy), nil
	}
	owner := map[model.Applier]string{
		model.AppliedByAdmin: " of the service's admin", model.AppliedByTeam: " of a team",
	}
	return old.Origin, model.Invalid("/source", fmt.Sprintf("is %q%s, so other files declare this workload; "+
		"to move it, remove it from those files, run `coordsvc workload set %s source=`, and apply yours again",
		old.Source, owner[old.AppliedBy], spelling.ShellWord(old.Group)))
}

// Declare replaces a group's workload.
func (c *Coordinator) Declare(ctx context.Context, w model.Workload, opts DeclareOptions) (WorkloadChange, error) {
	w.Subscriptions = model.RemoveDuplicates(w.Subscriptions)
	if len(w.Jobs) == 0 {
		w.Jobs = nil // as in a stored workload
	}
	w.Origin = w.After(opts.Source, "") // for the check of its length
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
	complete := func(s *state.State) (err error) {
		old := s.Workloads.Of(w.Group)
		if opts.KeepsJobs {
			w.Jobs = old.Jobs
		}
		w.Origin, err = opts.originAfter(&old)
		if err == nil && opts.KeepsJobs && len(w.Jobs) > 0 { // a new subscription may have a job's name
			err = c.opts.Limits.CheckWorkload(&w)
		}
		return err
	}
	if opts.DryRun {
		err := complete(v)
		if err != nil {
			return WorkloadChange{}, err
		}
		change.Workload, change.Moves, err = c.reader.Preview(v, &w)
		return change, err
	}
	err := c.changeIn(ctx, w.Group, func(d *state.Draft) error {
		if err := complete(&d.State); err != nil {
			return err
		}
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
