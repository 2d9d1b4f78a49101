package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ClaimRequest asks for the right to take over one subscription.
type ClaimRequest struct {
	Group        string
	Subscription string
	InstanceID   string
	// Starting is true if the caller is about to start the subscription. A claim from before the last failover then
	// gets a new fencing token.
	Starting bool
}

// Claim grants a subscription to the first caller. created is false if the caller has the claim already.
func (c *Coordinator) Claim(
	ctx context.Context, r ClaimRequest,
) (claim query.Claim, created bool, err error) {
	r.Group = cmp.Or(r.Group, model.DefaultGroup)
	if err := c.checkIDs(idField{"/subscription", r.Subscription}, idField{"/instance_id", r.InstanceID},
		idField{"/group", r.Group}); err != nil {
		return claim, false, err
	}
	c.monitor.HeardRequestForWork(r.Group)
	done, err := commit(ctx, c, r.Group, func(d *state.Draft) (createResult[query.Claim], error) {
		given, is, refused := c.rules.Takeover().Claim(d,
			model.SubscriptionKey{Group: r.Group, Subscription: r.Subscription}, r.InstanceID)
		if refused != nil {
			return createResult[query.Claim]{}, refused
		}
		if r.Starting {
			given = takeover.ReplaceInheritedToken(d, given)
		}
		return createResult[query.Claim]{c.reader.DescribeClaim(&d.State, given), is}, nil
	})
	claim = done.record
	if done.created {
		c.opts.Metrics.ClaimGranted()
		c.opts.Logger.Info("claim granted", "group", r.Group, "subscription", r.Subscription,
			"instance_id", r.InstanceID,
			"claim_id", claim.ID, "fencing_token", claim.Token, "ready", claim.Ready)
	}
	return claim, done.created, err
}

// ReleaseClaim ends a claim at its holder's request. Repeating the call returns the same result.
func (c *Coordinator) ReleaseClaim(ctx context.Context, id string) (query.Claim, error) {
	lane := operatorLane
	if r := c.View().Claims.ByID(id); r != nil {
		lane = r.Group
	}
	return commit(ctx, c, lane, func(d *state.Draft) (claim query.Claim, refused error) {
		r := d.Claims.ByID(id)
		if r == nil {
			return claim, model.NotFound("claim", id)
		}
		r, refused = c.rules.Takeover().ReleaseClaim(d, r.Name(), id)
		if refused != nil {
			return claim, refused
		}
		return c.reader.DescribeClaim(&d.State, r), nil
	})
}
