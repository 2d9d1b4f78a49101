package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
)

// ReceiveHeartbeat handles a heartbeat from the bus.
func (c *Coordinator) ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error {
	hb.Group = groupOf(&hb)
	_, err := c.receive(ctx, hb, model.EntranceBus)
	if err == nil && hb.CanServe != nil {
		c.outbox.Answer(&hb)
	}
	return err
}

// ReceiveShutdown handles a shutdown notification from the bus. If it returns nil, the notification is stored and the
// message may be acknowledged.
func (c *Coordinator) ReceiveShutdown(ctx context.Context, n model.Shutdown) error {
	n.Group = cmp.Or(n.Group, model.DefaultGroup)
	n.Subscriptions = model.FoldDuplicates(n.Subscriptions)
	if err := c.opts.Limits.CheckShutdownFromBus(&n); err != nil {
		return err
	}
	_, err := c.announce(ctx, &n)
	return err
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

// BusDown reports that the message bus is disconnected. Workers that send their heartbeats over it do not turn stale
// until it is back.
func (c *Coordinator) BusDown(reason error) {
	c.monitor.BusDown()
	c.opts.Logger.Warn("message bus disconnected; stale detection paused for its peers", "error", reason)
}
