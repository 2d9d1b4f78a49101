package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Move begins to move a subscription to a worker, and pins it there. If to is "", the rules choose the worker.
func (c *Coordinator) Move(ctx context.Context, k model.SubscriptionKey, to string) (query.Placement, error) {
	ids := []idField{{"/group", k.Group}, {"/name", k.Subscription}}
	if to != "" {
		ids = append(ids, idField{"/to", to})
	}
	if err := c.checkIDs(ids...); err != nil {
		return query.Placement{}, err
	}
	moving, err := commit(ctx, c, k.Group, func(d *state.Draft) (*state.Placement, error) {
		return c.rules.Placement().Move(d, k, to)
	})
	if err != nil {
		return query.Placement{}, err
	}
	v := c.View()
	return c.reader.DescribePlacement(v, cmp.Or(v.Placements.Get(moving.Name()), moving)), nil
}

// Cordon makes a worker hand over its subscriptions, and gives it no others.
func (c *Coordinator) Cordon(ctx context.Context, k model.PeerKey, reason string) (query.Cordon, error) {
	if err := checkReason(reason); err != nil {
		return query.Cordon{}, err
	}
	p, err := commit(ctx, c, k.Group, func(d *state.Draft) (*state.Peer, error) {
		return placement.Cordon(d, k, reason)
	})
	if err != nil {
		return query.Cordon{}, err
	}
	return *query.DescribeCordon(c.View(), p), nil
}

// Uncordon lets a worker get subscriptions again.
func (c *Coordinator) Uncordon(ctx context.Context, k model.PeerKey) error {
	return c.changeIn(ctx, k.Group, func(d *state.Draft) error { return placement.Uncordon(d, k) })
}
