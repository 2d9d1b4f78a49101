package coordinator

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxListsAtOnce is how many lists wait for the broker's confirmation side by side.
const maxListsAtOnce = 32

// addressee is a process on the bus that is owed its list.
func addressee(group, id, incarnation string) string { return state.Name(group, id, incarnation) }

// answerOnBus publishes a worker's list unless its heartbeat shows that it has it. That also replaces a lost message.
// A worker that stops when it is cut off needs an answer every time.
func (c *Coordinator) answerOnBus(hb *model.Heartbeat) {
	list := c.rules.Serve(c.View(), c.opts.Now(), hb.Key(), hb.Incarnation)
	if list == nil {
		return
	}
	runs := state.Set(hb.Subscriptions, hb.Pending)
	if list.StopWhenCutOff || hb.Follows == 0 || uint64(hb.Follows) < list.Changed || len(runs) != len(list.Grants) ||
		slices.ContainsFunc(list.Grants, func(g model.Grant) bool { return !runs[g.Subscription] }) {
		c.owed.add(addressee(hb.Group, hb.InstanceID, hb.Incarnation))
		c.listsOwed.Notify()
	}
}

// notifyOnBus publishes the lists that an entry changed.
func (c *Coordinator) notifyOnBus(d *state.Draft) {
	for _, name := range d.ChangedReplies() {
		if p := d.Peers.Get(name); p.Placed() && c.presence.OverBus(name) {
			c.owed.add(addressee(p.Group, p.ID, p.Incarnation))
			c.listsOwed.Notify()
		}
	}
}

// publishLists reads each list when it is sent, so several changes make one message.
func (c *Coordinator) publishLists(ctx context.Context) {
	for ctx.Err() == nil {
		more := c.listsOwed.Changed()
		var sending errgroup.Group
		sending.SetLimit(maxListsAtOnce)
		for _, to := range c.owed.take() {
			sending.Go(func() error { return c.publishList(ctx, state.Parts(to)) })
		}
		if err := sending.Wait(); err != nil && ctx.Err() == nil {
			c.opts.Logger.Warn("serve list not published; retrying at the next heartbeat", "error", err)
		}
		select {
		case <-more:
		case <-ctx.Done():
		}
	}
}

func (c *Coordinator) publishList(ctx context.Context, to []string) error {
	now := c.opts.Now()
	a := model.Assignment{Group: to[0], TargetInstanceID: to[1], TargetIncarnation: to[2], AssignedAt: now.UTC()}
	a.List = c.rules.Serve(c.View(), now, model.PeerKey{Group: a.Group, InstanceID: a.TargetInstanceID}, to[2])
	if a.List == nil {
		return nil
	}
	for _, g := range a.List.Grants {
		a.Subscriptions = append(a.Subscriptions, g.Subscription)
	}
	return c.opts.Bus.PublishAssignment(ctx, a)
}
