package coordinator

import (
	"cmp"
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// ReceiveHeartbeat takes in one that a worker published.
func (c *Coordinator) ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error {
	hb.Group = groupOf(&hb)
	_, err := c.receive(ctx, hb, model.EntranceBus)
	if err == nil && hb.CanServe != nil {
		c.answerOnBus(&hb)
	}
	return err
}

// ReceiveShutdown takes in a notification that a worker published: it is durable, and may be acknowledged, after nil.
func (c *Coordinator) ReceiveShutdown(ctx context.Context, n model.Shutdown) error {
	n.Group = cmp.Or(n.Group, model.DefaultGroup)
	n.Subscriptions = model.FoldDuplicates(n.Subscriptions)
	if err := c.opts.Limits.CheckShutdownFromBus(&n); err != nil {
		return err
	}
	_, err := c.announce(ctx, &n)
	return err
}

// ReceiveAssignment hears of one that somebody else published: it is between its sender and its target.
func (c *Coordinator) ReceiveAssignment(_ context.Context, a model.Assignment) error {
	c.opts.Logger.Debug("assignment received", "group", a.Group, "target_instance_id", a.TargetInstanceID,
		"source_instance_id", a.SourceInstanceID)
	return nil
}

// BusUp tells that consuming began, or began again: what comes now may have waited, and who is heard over the bus has
// a full timeout.
func (c *Coordinator) BusUp() {
	timeout := c.rules.Default.HeartbeatTimeout
	c.presence.BusUp(c.opts.Now().Add(timeout))
	if c.intake.busAway.Swap(false) {
		c.grantGrace()
	}
	c.opts.Logger.Info("bus consuming")
}

// BusDown tells that consuming stopped.
func (c *Coordinator) BusDown(reason error) {
	c.presence.BusDown()
	c.intake.busAway.Store(true)
	c.opts.Logger.Warn("message bus disconnected; stale detection paused for its peers", "error", reason)
}

// grantGrace notes when the first of the timeouts that restart now can end.
func (c *Coordinator) grantGrace() {
	timeout := c.rules.Default.HeartbeatTimeout
	for group := range c.rules.Groups {
		timeout = min(timeout, c.rules.Timeout(group))
	}
	c.intake.grace.Store(c.opts.Now().Add(timeout).UnixNano())
}

// graceUntil is the end of that; zero when it is over.
func (c *Coordinator) graceUntil(now time.Time) time.Time {
	if until := time.Unix(0, c.intake.grace.Load()); now.Before(until) {
		return until
	}
	return time.Time{}
}
