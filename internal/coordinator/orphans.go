package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// DismissOrphan resolves an orphan at an operator's request. Repeating the call returns the same result.
func (c *Coordinator) DismissOrphan(ctx context.Context, id, reason string) (query.Orphan, error) {
	if err := checkReason(reason); err != nil {
		return query.Orphan{}, err
	}
	seen, _ := c.View().Orphan(id)
	return commit(ctx, c, cmp.Or(seen.Group, operatorLane), func(d *state.Draft) (query.Orphan, error) {
		o, known := d.Orphan(id)
		if !known {
			return query.Orphan{}, model.NotFound("orphan", id)
		}
		switch {
		case o.Resolution == model.ResolvedDismissed:
		case o.State == model.OrphanResolved:
			return query.Orphan{}, model.ErrEnded
		default:
			if refused := peers.DismissOrphan(d, state.Name(o.Group, o.InstanceID), id, reason); refused != nil {
				return query.Orphan{}, refused
			}
			o, _ = d.Orphan(id)
		}
		return c.reader.DescribeOrphan(&d.State, o), nil
	})
}

// DismissOutage ends a job's trouble, or else dismisses all orphans of a subscription, which it returns. It also ends
// the alarm of work that is failing or behind. Repeating the call changes nothing.
func (c *Coordinator) DismissOutage(
	ctx context.Context, k model.SubscriptionKey, reason string,
) ([]query.Orphan, error) {
	if err := checkReason(reason); err != nil {
		return nil, err
	}
	return commit(ctx, c, k.Group, func(d *state.Draft) (dismissed []query.Orphan, _ error) {
		if job := d.Jobs.Of(k.Group, k.Subscription); job != nil {
			peers.DismissJob(d, job, reason)
			return nil, nil
		}
		if stall := d.Stalls.OfWork(k.Group, k.Subscription); stall != nil {
			peers.EndStall(d, stall)
		}
		if d.Row(k.Group, k.Subscription) == state.NoRow && d.Peers.OrphanOwner(k.Group, k.Subscription) == nil {
			return nil, model.NotFound("subscription", k.Group+"/"+k.Subscription)
		}
		for p := peers.PeerWithOrphan(d, k); p != nil; p = peers.PeerWithOrphan(d, k) {
			id := p.Episode.Find(k.Subscription).ID
			if refused := peers.DismissOrphan(d, p.Name(), id, reason); refused != nil {
				return nil, refused
			}
			o, _ := d.Orphan(id)
			dismissed = append(dismissed, c.reader.DescribeOrphan(&d.State, o))
		}
		return dismissed, nil
	})
}
