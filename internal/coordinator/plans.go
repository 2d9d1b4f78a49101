package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// PlanRequest asks for a plan that distributes a group's orphans.
type PlanRequest struct {
	Group    string
	Strategy model.Strategy
}

// AutoAssign configures the automatic assignment of a group's unclaimed orphans. The feature is frozen: it keeps
// working, but gets no additions.
type AutoAssign struct {
	Strategy model.Strategy
	// Delay is how long the service waits for a peer to claim an orphan before it assigns the orphan.
	Delay time.Duration
}

// MakePlan proposes a peer for each of a group's orphans, and stores the proposal. It assigns nothing.
func (c *Coordinator) MakePlan(ctx context.Context, r PlanRequest) (state.Plan, error) {
	r.Group = cmp.Or(r.Group, model.DefaultGroup)
	r.Strategy = cmp.Or(r.Strategy, model.StrategyLeastLoaded)
	if err := c.checkIDs(idField{"/group", r.Group}); err != nil {
		return state.Plan{}, err
	}
	if !slices.Contains(model.Strategies(), r.Strategy) {
		return state.Plan{}, model.Invalid("/strategy",
			fmt.Sprintf("is %q; it must be one of least_loaded, rendezvous and sticky", r.Strategy))
	}
	proposal := c.rules.Takeover().ProposePlan(c.View(), c.opts.Now(), r.Group, r.Strategy)
	return commit(ctx, c, r.Group, func(d *state.Draft) (state.Plan, error) {
		return *takeover.StorePlan(d, proposal), nil
	})
}

// ApplyPlan creates a plan's assignments if its orphans and candidates are unchanged. Repeating the call returns the
// same result.
func (c *Coordinator) ApplyPlan(ctx context.Context, id string) (state.Plan, error) {
	v := c.View()
	basis := takeover.CurrentBasis(v, id)
	lane := operatorLane
	if r := v.Plans.Get(id); r != nil {
		lane = r.Group
	}
	return commit(ctx, c, lane, func(d *state.Draft) (state.Plan, error) {
		if max(d.Peers.Changed(), d.Assignments.Changed(), d.Directives.Changed()) > v.Number {
			basis = takeover.CurrentBasis(&d.State, id) // a peer may have joined while this command was queued
		}
		r, refused := c.rules.Takeover().ApplyPlan(d, id, basis)
		if refused != nil {
			return state.Plan{}, refused
		}
		return *r, nil
	})
}

// autoAssign assigns the unclaimed orphans of the groups with auto_assign. It checks every second, and when an
// assignment expires.
func (c *Coordinator) autoAssign(ctx context.Context) {
	for len(c.opts.AutoAssign) > 0 && ctx.Err() == nil {
		awaitExpiry := c.reader.NextExpiry()
		for group, auto := range c.opts.AutoAssign {
			choices := c.rules.Takeover().ChooseVacant(c.View(), c.opts.Now(), group, auto.Strategy, auto.Delay)
			if len(choices) == 0 {
				continue
			}
			err := c.changeIn(ctx, group, func(d *state.Draft) error {
				c.rules.Takeover().AssignVacant(d, group, choices)
				return nil
			})
			if err != nil && ctx.Err() == nil {
				c.opts.Logger.Warn("automatic assignment failed, retrying", "group", group, "error", err)
			}
		}
		second, cancel := context.WithTimeout(ctx, time.Second)
		awaitExpiry(second)
		cancel()
	}
}
