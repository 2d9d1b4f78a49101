package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Assign asks one peer to serve some subscriptions. It returns once the assignment is stored.
func (c *Coordinator) Assign(ctx context.Context, a model.Assignment) (state.Assignment, error) {
	a.Group = cmp.Or(a.Group, model.DefaultGroup)
	a.Subscriptions = model.RemoveDuplicates(a.Subscriptions)
	if err := c.opts.Limits.CheckAssignment(&a); err != nil {
		return state.Assignment{}, err
	}
	if len(a.Subscriptions) == 0 {
		return state.Assignment{}, model.Invalid("/subscriptions", "is empty; name at least one subscription")
	}
	return commit(ctx, c, a.Group, func(d *state.Draft) (state.Assignment, error) {
		if a.AssignedAt.IsZero() {
			a.AssignedAt = d.Now.UTC()
		}
		r, refused := c.rules.Takeover().Assign(d, &a)
		if refused != nil {
			return state.Assignment{}, refused
		}
		return *r, nil
	})
}

// AcknowledgeAssignment ends an assignment because its target has accepted it. Repeating the call returns the same
// result.
func (c *Coordinator) AcknowledgeAssignment(ctx context.Context, id string) (state.Assignment, error) {
	return c.endAssignment(ctx, id, takeover.Acknowledge)
}

// WithdrawAssignment ends an assignment at an operator's request. Repeating the call returns the same result.
func (c *Coordinator) WithdrawAssignment(ctx context.Context, id string) (state.Assignment, error) {
	return c.endAssignment(ctx, id, takeover.Withdraw)
}

func (c *Coordinator) endAssignment(
	ctx context.Context, id string, end func(*state.Draft, string) (*state.Assignment, error),
) (state.Assignment, error) {
	lane := operatorLane
	if r := c.View().Assignments.Get(id); r != nil {
		lane = r.Group
	}
	return commit(ctx, c, lane, func(d *state.Draft) (state.Assignment, error) {
		ended, refused := end(d, id)
		if refused != nil {
			return state.Assignment{}, refused
		}
		return *ended, nil
	})
}
