package coordinator

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (c *Coordinator) claim(v *state.State, r *state.Claim) Claim {
	return Claim{Claim: *r, NotBefore: c.rules.NotBefore(v, r), Inherited: r.Active() && v.Terms.Inherited(r.Token)}
}

// watchedClaim is claim with what an operator needs besides. A holder has two timeouts to begin.
func (c *Coordinator) watchedClaim(v *state.State, r *state.Claim) Claim {
	claim := c.claim(v, r)
	holder := v.Peers.Get(state.Name(r.Group, r.Holder))
	if r.Ready && (holder == nil || !slices.Contains(holder.Pending, r.Subscription)) {
		claim.ReadyAt = latest(r.ClaimedAt, r.ReadyAt)
		claim.IdleAt = claim.ReadyAt.Add(2 * c.rules.Timeout(r.Group))
	}
	return claim
}

// Claim grants a subscription to the first caller. created is false if the caller has the claim already.
func (c *Coordinator) Claim(
	ctx context.Context, r ClaimRequest,
) (claim Claim, created bool, err error) {
	r.Group = cmp.Or(r.Group, model.DefaultGroup)
	if err := c.checkIDs(id{"/subscription", r.Subscription}, id{"/instance_id", r.InstanceID},
		id{"/group", r.Group}); err != nil {
		return claim, false, err
	}
	done, err := do(ctx, c, r.Group, func(d *state.Draft) (made[Claim], error) {
		given, is, refused := c.rules.Claim(d,
			model.SubscriptionKey{Group: r.Group, Subscription: r.Subscription}, r.InstanceID)
		if refused != nil {
			return made[Claim]{}, refused
		}
		if r.Starting {
			given = c.rules.ReplaceInheritedToken(d, given)
		}
		return made[Claim]{c.claim(&d.State, given), is}, nil
	})
	if claim = done.record; done.created {
		c.opts.Metrics.ClaimGranted()
		c.opts.Logger.Info("claim granted", "group", r.Group, "subscription", r.Subscription,
			"instance_id", r.InstanceID,
			"claim_id", claim.ID, "fencing_token", claim.Token, "ready", claim.Ready)
	}
	return claim, done.created, err
}

// id is what names something in a request, and where it stands there.
type id struct{ pointer, value string }

// checkIDs reports every invalid id.
func (c *Coordinator) checkIDs(ids ...id) error {
	all := &model.InvalidError{}
	for _, i := range ids {
		var wrong *model.InvalidError
		if errors.As(c.opts.Limits.CheckID(i.pointer, i.value), &wrong) {
			all.Fields = append(all.Fields, wrong.Fields...)
		}
	}
	if len(all.Fields) > 0 {
		return all
	}
	return nil
}

// ReleaseClaim gives a claim back; doing so again answers the same.
func (c *Coordinator) ReleaseClaim(ctx context.Context, id string) (Claim, error) {
	lane := operatorLane
	if r := c.View().Claims.ByID(id); r != nil {
		lane = r.Group
	}
	return do(ctx, c, lane, func(d *state.Draft) (claim Claim, refused error) {
		r := d.Claims.ByID(id)
		if r == nil {
			return claim, model.NotFound("claim", id)
		}
		if r, refused = c.rules.Release(d, r.Name(), id); refused != nil {
			return claim, refused
		}
		return c.claim(&d.State, r), nil
	})
}

// ClaimByID reads the newest claim of a subscription.
func (c *Coordinator) ClaimByID(id string) (Claim, error) {
	v := c.View()
	if r := v.Claims.ByID(id); r != nil {
		return c.claim(v, r), nil
	}
	return Claim{}, model.NotFound("claim", id)
}

// Claims pages claims, newest first.
func (c *Coordinator) Claims(q ClaimQuery) (model.List[Claim], error) {
	v := c.View()
	list := listing[*state.Claim, Claim]{
		kind: "c", of: v.Claims.Newest(state.Narrowest(q.Group, q.InstanceID, q.Subscription), q.State...),
		show: func(r *state.Claim) Claim { return c.watchedClaim(v, r) },
	}
	if q.InstanceID != "" || q.Subscription != "" {
		list.matches = func(r *state.Claim) bool { return matchesClaim(&q, r) }
	}
	return list.page(q.Page)
}

// AwaitClaims is Claims after a wait: until a matching active claim is ready or has ended, or until ctx ends.
func (c *Coordinator) AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error) {
	if _, _, err := q.Read("c"); err != nil {
		return model.List[Claim]{}, err
	}
	var waiting []*state.Claim
	for ctx.Err() == nil {
		changed := c.signals.handovers.on(q.Group)
		v := c.View()
		if slices.ContainsFunc(waiting, func(r *state.Claim) bool {
			now := v.Claims.Get(r.Name())
			return !now.Active() || now.ID != r.ID
		}) {
			break
		}
		// A claim that the query names may have ended just before the request.
		if r := v.Claims.Get(state.Name(q.Group, q.Subscription)); r != nil && r.Holder == q.InstanceID && !r.Active() {
			break
		}
		waiting = activeClaims(v, &q)
		if slices.ContainsFunc(waiting, func(r *state.Claim) bool { return r.Ready }) {
			break
		}
		awaitChange(ctx, changed)
	}
	return c.Claims(q)
}

// activeClaims are those that match a query.
func activeClaims(v *state.State, q *ClaimQuery) (claims []*state.Claim) {
	scope := state.Narrowest(q.Group, q.InstanceID, q.Subscription)
	for _, r := range v.Claims.Newest(scope, model.ClaimActive).From("") {
		if matchesClaim(q, r) {
			claims = append(claims, r)
		}
	}
	return claims
}

func matchesClaim(q *ClaimQuery, r *state.Claim) bool {
	return (q.Group == "" || q.Group == r.Group) && (q.InstanceID == "" || q.InstanceID == r.Holder) &&
		(q.Subscription == "" || q.Subscription == r.Subscription) &&
		(len(q.State) == 0 || slices.Contains(q.State, r.State))
}

// Assign addresses subscriptions to one peer; it is durable when it returns.
func (c *Coordinator) Assign(ctx context.Context, a model.Assignment) (state.Assignment, error) {
	a.Group = cmp.Or(a.Group, model.DefaultGroup)
	a.Subscriptions = model.FoldDuplicates(a.Subscriptions)
	if err := c.opts.Limits.CheckAssignment(&a); err != nil {
		return state.Assignment{}, err
	}
	if len(a.Subscriptions) == 0 {
		return state.Assignment{}, model.Invalid("/subscriptions", "is empty; name at least one subscription")
	}
	return do(ctx, c, a.Group, func(d *state.Draft) (state.Assignment, error) {
		if a.AssignedAt.IsZero() {
			a.AssignedAt = d.Now.UTC()
		}
		r, refused := c.rules.Assign(d, &a)
		if refused != nil {
			return state.Assignment{}, refused
		}
		return *r, nil
	})
}

// AcknowledgeAssignment ends an assignment because its target takes it; doing so again answers the same.
func (c *Coordinator) AcknowledgeAssignment(ctx context.Context, id string) (state.Assignment, error) {
	lane := operatorLane
	if r := c.View().Assignments.Get(id); r != nil {
		lane = r.Group
	}
	return do(ctx, c, lane, func(d *state.Draft) (state.Assignment, error) {
		taken, refused := c.rules.Acknowledge(d, id)
		if refused != nil {
			return state.Assignment{}, refused
		}
		return *taken, nil
	})
}

// AssignmentByID reads one assignment.
func (c *Coordinator) AssignmentByID(id string) (state.Assignment, error) {
	if r := c.View().Assignments.Get(id); r != nil {
		return *r, nil
	}
	return state.Assignment{}, model.NotFound("assignment", id)
}

// Assignments pages assignments, newest first.
func (c *Coordinator) Assignments(q AssignmentQuery) (model.List[state.Assignment], error) {
	list := listing[*state.Assignment, state.Assignment]{
		kind: "a", of: c.View().Assignments.Newest(state.Narrowest(q.Group, q.TargetInstanceID, ""), q.State...),
		show: func(r *state.Assignment) state.Assignment { return *r },
	}
	if q.Group != "" && q.TargetInstanceID != "" {
		list.matches = func(r *state.Assignment) bool { return q.Group == r.Group }
	}
	return list.page(q.Page)
}
