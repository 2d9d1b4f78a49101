package bus

import (
	"context"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
)

// PublishHeartbeat implements ports.Bus. It only queues the heartbeat, and the adapter reads the queue from Heartbeats.
func (c *Core) PublishHeartbeat(ctx context.Context, hb model.Heartbeat) {
	if !c.broker.CanSend() {
		c.Counts.Dropped.Add(1)
		return
	}
	for _, m := range c.outgoing(model.TopicHeartbeat, hb.Key(), EncodeHeartbeat(hb)) {
		_, span := c.startSendSpan(ctx, m)
		select {
		case c.heartbeats <- m:
		default:
			c.Counts.Dropped.Add(1)
		}
		span.End()
	}
}

// Heartbeats returns the queue of heartbeats that wait to be published.
func (c *Core) Heartbeats() <-chan *Message { return c.heartbeats }

// DropHeartbeats discards the queued heartbeats. Call it after a reconnect, so that old heartbeats are not published.
func (c *Core) DropHeartbeats() {
	for {
		select {
		case <-c.heartbeats:
			c.Counts.Dropped.Add(1)
		default:
			return
		}
	}
}

// PublishShutdown implements ports.Bus; nil means that the broker has it.
func (c *Core) PublishShutdown(ctx context.Context, n model.Shutdown) error {
	if err := c.publish(ctx, c.outgoing(model.TopicShutdown, n.Key(), EncodeShutdown(n))); err != nil {
		return fmt.Errorf("publish shutdown of %q: %w", n.InstanceID, err)
	}
	return nil
}

// PublishAssignment implements ports.Bus; nil means that the broker has it.
func (c *Core) PublishAssignment(ctx context.Context, a model.Assignment) error {
	target := model.PeerKey{Group: a.Group, InstanceID: a.TargetInstanceID}
	if err := c.publish(ctx, c.outgoing(model.TopicWorkAssignment, target, EncodeAssignment(a))); err != nil {
		return fmt.Errorf("publish assignment to %q: %w", a.TargetInstanceID, err)
	}
	return nil
}

// publish sends all messages, even if some fail. They are copies for different destinations, and a worker listens to
// only one of those.
func (c *Core) publish(ctx context.Context, messages []*Message) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	limit := c.options.ConfirmTimeout
	ctx, cancel := context.WithTimeoutCause(ctx, limit,
		fmt.Errorf("%w: %s did not confirm within %v", model.ErrUnavailable, c.broker.Address, limit))
	defer cancel()
	var failures []error
	for _, m := range messages {
		traced, span := c.startSendSpan(ctx, m)
		err := c.broker.Send(traced, m)
		setError(span, err)
		span.End()
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// outgoing returns the copies of a message to publish: one for the reserved topic, and an event for each of the group's
// bindings that has Replies set.
func (c *Core) outgoing(topic string, peer model.PeerKey, body []byte) []*Message {
	messages := []*Message{{
		Topic: topic, Source: c.broker.SourceOf(topic), Key: peer.InstanceID, Body: body, Headers: map[string]string{},
	}}
	for _, b := range c.options.Bindings {
		if b.Replies && b.Group == peer.Group {
			messages = append(messages, wrapInEvent(messages[0], b.Source, c.options.Now()))
		}
	}
	for _, m := range messages {
		m.RoutingKey = topic
		m.Headers[HeaderReplica] = c.run
	}
	return messages
}
