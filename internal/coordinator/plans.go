package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// PlanRequest asks for a plan.
type PlanRequest struct {
	Group    string
	Strategy model.Strategy
}

// AutoAssign is what a group opted in to: what nobody takes over is assigned by a strategy, after a while.
type AutoAssign struct {
	Strategy model.Strategy
	// After is how long a subscription is left to whoever claims it.
	After time.Duration
}

// MakePlan proposes who takes over what nobody serves, and keeps the proposal. It assigns nothing.
func (c *Coordinator) MakePlan(ctx context.Context, r PlanRequest) (state.Plan, error) {
	r.Group = cmp.Or(r.Group, model.DefaultGroup)
	r.Strategy = cmp.Or(r.Strategy, model.StrategyLeastLoaded)
	if err := c.checkIDs(id{"/group", r.Group}); err != nil {
		return state.Plan{}, err
	}
	if !slices.Contains(model.Strategies(), r.Strategy) {
		return state.Plan{}, model.Invalid("/strategy",
			fmt.Sprintf("is %q; it must be one of least_loaded, rendezvous and sticky", r.Strategy))
	}
	proposal := c.rules.Propose(c.View(), c.opts.Now(), r.Group, r.Strategy)
	return do(ctx, c, r.Group, func(d *state.Draft) (state.Plan, error) {
		return *c.rules.Plan(d, proposal), nil
	})
}

// ApplyPlan assigns what a plan proposes, if what it rests on is still so; doing so again answers the same.
func (c *Coordinator) ApplyPlan(ctx context.Context, id string) (state.Plan, error) {
	v := c.View()
	basis, lane := rules.CurrentBasis(v, id), operatorLane
	if r := v.Plans.Get(id); r != nil {
		lane = r.Group
	}
	return do(ctx, c, lane, func(d *state.Draft) (state.Plan, error) {
		if max(d.Peers.Changed(), d.Assignments.Changed(), d.Directives.Changed()) > v.Number {
			basis = rules.CurrentBasis(&d.State, id) // a peer may have joined while this command waited
		}
		r, refused := c.rules.Apply(d, id, basis)
		if refused != nil {
			return state.Plan{}, refused
		}
		return *r, nil
	})
}

// PlanByID reads one plan.
func (c *Coordinator) PlanByID(id string) (state.Plan, error) {
	if r := c.View().Plans.Get(id); r != nil {
		return *r, nil
	}
	return state.Plan{}, model.NotFound("plan", id)
}

// Plans lists the plans of one group, or of all, the newest first.
func (c *Coordinator) Plans(group string) []state.Plan {
	plans := []state.Plan{}
	for _, r := range c.View().Plans.Newest() {
		if group == "" || group == r.Group {
			plans = append(plans, *r)
		}
	}
	return plans
}

// autoAssign assigns what nobody takes over in the groups that opted in: each second, and when an assignment expires.
func (c *Coordinator) autoAssign(ctx context.Context) {
	for len(c.opts.AutoAssign) > 0 && ctx.Err() == nil {
		expired := c.signals.expiries.on("")
		for group, auto := range c.opts.AutoAssign {
			choices := c.rules.ChooseVacant(c.View(), c.opts.Now(), group, auto.Strategy, auto.After)
			if len(choices) == 0 {
				continue
			}
			err := c.changeIn(ctx, group, func(d *state.Draft) error {
				c.rules.AssignVacant(d, group, choices)
				return nil
			})
			if err != nil && ctx.Err() == nil {
				c.opts.Logger.Warn("automatic assignment failed, retrying", "group", group, "error", err)
			}
		}
		second, cancel := context.WithTimeout(ctx, time.Second)
		awaitChange(second, expired)
		cancel()
	}
}
