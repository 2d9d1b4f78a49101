package coordinator

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
)

// ReceiveHeartbeat handles a heartbeat from the bus.
func (c *Coordinator) ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error {
	hb.Group = groupOf(&hb)
	err := c.receive(ctx, &hb, model.TransportBus, 0, new(HeartbeatReply))
	if err == nil && hb.CanServe != nil {
		c.outbox.RespondTo(&hb)
	}
	return err
}

// ReceiveShutdown handles a shutdown notification from the bus. If it returns nil, the notification is stored and the
// message may be acknowledged. After ErrUnavailable, the bus must offer it again.
func (c *Coordinator) ReceiveShutdown(ctx context.Context, n model.Shutdown) error {
	n.Group = cmp.Or(n.Group, model.DefaultGroup)
	n.Subscriptions = model.RemoveDuplicates(n.Subscriptions)
	if err := c.opts.Limits.CheckShutdownFromBus(&n); err != nil {
		return err
	}
	if c.mustAwaitHeartbeat(&n) {
		return errPremature
	}
	_, err := c.storeShutdown(ctx, &n)
	return err
}

var errPremature = fmt.Errorf("%w: it is older than the connection, so it waits for a heartbeat of the peer", model.ErrUnavailable)

// mustAwaitHeartbeat reports whether a shutdown notification that was queued in the broker must wait for its worker's
// next heartbeat. The worker may have restarted under the same id since, which would make the notification obsolete. A
// placed worker's new process runs nothing unasked, so its notification need not wait, and neither need a run's result.
func (c *Coordinator) mustAwaitHeartbeat(n *model.Shutdown) bool {
	timeout := c.rules.Timeout(c.View(), n.Group)
	name := c.recordName(n.Key(), n.Incarnation)
	return n.NextRunWithin == 0 && !c.monitor.Peer(name).Placed() &&
		c.monitor.Presence.MayHaveMissedHeartbeat(name, timeout, n.InitiatedAt)
}

// ReceiveAssignment only logs an assignment from the bus. Workers may send assignments to each other, and the service
// does not track those.
func (c *Coordinator) ReceiveAssignment(_ context.Context, a model.Assignment) error {
	c.opts.Logger.Debug("assignment received", "group", a.Group, "target_instance_id", a.TargetInstanceID,
		"source_instance_id", a.SourceInstanceID)
	return nil
}

// BusUp reports that the message bus is connected. After an outage, workers that send their heartbeats over it get a
// full timeout.
func (c *Coordinator) BusUp() {
	c.monitor.BusUp()
	c.opts.Logger.Info("bus consuming")
}

// BusDown reports that the message bus is disconnected, or has a backlog. Workers that send their heartbeats over it do
// not turn stale until it is back.
func (c *Coordinator) BusDown(reason error) {
	c.monitor.BusDown(reason)
	c.opts.Logger.Warn("message bus unavailable; stale detection paused for its peers", "error", reason)
}

// BusStillDown updates the reason for an ongoing outage of the bus, which its alarm shows.
func (c *Coordinator) BusStillDown(reason error) { c.monitor.BusDown(reason) }
