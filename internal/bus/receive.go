package bus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

var (
	errUnknownTopic = errors.New("it is no heartbeat, shutdown notification or assignment")
	errTooLarge     = errors.New("the message is too large")
	errPanicked     = errors.New("the receiver panicked")
	errSender       = errors.New("the sender is refused")
)

// isPoison reports whether an error is the message's own fault, so that a retry would fail again. A full group or an
// unavailable store is not.
func isPoison(err error) bool {
	return errors.Is(err, model.ErrInvalid) || errors.Is(err, errUnknownTopic) || errors.Is(err, errPanicked) ||
		errors.Is(err, errTooLarge) || errors.Is(err, errSender)
}

// isTemporary reports whether a failed delivery should be retried.
func isTemporary(err error) bool {
	return errors.Is(err, model.ErrUnavailable) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// incoming is one decoded message; exactly one field is set.
type incoming struct {
	heartbeat  *model.Heartbeat
	shutdown   *model.Shutdown
	assignment *model.Assignment
}

// instanceID returns the peer that the message is about.
func (m incoming) instanceID() string {
	switch {
	case m.heartbeat != nil:
		return m.heartbeat.InstanceID
	case m.shutdown != nil:
		return m.shutdown.InstanceID
	}
	return m.assignment.TargetInstanceID
}

// decode decodes an unwrapped message. It belongs to group, unless it names another.
func decode(topic string, body []byte, group string) (incoming, error) {
	var m incoming
	var named *string
	var err error
	switch topic {
	case model.TopicHeartbeat:
		var hb model.Heartbeat
		hb, err = DecodeHeartbeat(body)
		m.heartbeat = &hb
		named = &hb.Group
	case model.TopicShutdown:
		var n model.Shutdown
		n, err = DecodeShutdown(body)
		m.shutdown = &n
		named = &n.Group
	case model.TopicWorkAssignment:
		var a model.Assignment
		a, err = DecodeAssignment(body)
		m.assignment = &a
		named = &a.Group
	default:
		err = errUnknownTopic
	}
	if err != nil {
		return incoming{}, err
	}
	if group != model.DefaultGroup && !namesGroup(body) {
		*named = group
	}
	return m, nil
}

// Ignore counts a message that is no heartbeat, shutdown or assignment. That is no error, because a source may carry
// all of an application's events.
func (c *Core) Ignore(m *Message) {
	total := c.Counts.Unrecognised.Add(1)
	c.ignoredWarnings.Do(func() {
		c.options.Logger.Warn("ignoring a message that is not a heartbeat, shutdown notification or assignment",
			"source", m.Source, "routing_key", m.RoutingKey, "ignored_total", total)
	})
}

// isEcho reports whether this replica published a message itself, and counts it if so. If senders are authorised, it
// also returns true for an earlier leader's messages, which have no sender and are already stored.
func (c *Core) isEcho(m *Message) bool {
	replica := m.Headers[HeaderReplica]
	own := replica == c.run || replica != "" && c.options.Admit != nil
	if own {
		c.Counts.Own.Add(1)
	}
	return own
}

// read decodes a message on which Open has been called.
func (c *Core) read(m *Message) (incoming, error) {
	c.Counts.Consumed.Add(1)
	if len(m.Body) > MaxBody {
		return incoming{}, fmt.Errorf("%w: it has %d bytes, at most %d are read", errTooLarge, len(m.Body), MaxBody)
	}
	in, err := decode(m.Topic, m.Body, c.groupOf(m))
	if err == nil && c.options.Admit != nil {
		err = c.admit(m, in)
	}
	return in, err
}

// groupOf returns the group of a message that names none.
func (c *Core) groupOf(m *Message) string {
	group, bound := c.groups[m.Source]
	if !bound || m.Headers[HeaderReplica] != "" { // replicas omit the group only if it is the default one
		return model.DefaultGroup
	}
	return group
}

// reportInvalid tells the receiver about an invalid message, if its sender is authorised for the worker that it names.
func (c *Core) reportInvalid(ctx context.Context, r Receiver, m *Message, err error) {
	kinds := map[string]model.MessageKind{
		model.TopicHeartbeat: model.MessageHeartbeat, model.TopicShutdown: model.MessageShutdown,
	}
	if !errors.Is(err, model.ErrInvalid) || kinds[m.Topic] == "" {
		return
	}
	sender := wire.SenderOf(m.Body)
	sender.Group = cmp.Or(sender.Group, c.groupOf(m))
	refusal, invalid := model.AsMessageError(sender, kinds[m.Topic], err)
	if invalid && (c.options.Admit == nil || c.options.Admit(m.Sender, sender.Group, sender.InstanceID) == nil) {
		r.ReceiveMessageError(ctx, refusal)
	}
}

// admit checks that a message's sender is authorised for its worker. It skips assignments, because the service only
// logs them.
func (c *Core) admit(m *Message, in incoming) (err error) {
	switch {
	case in.heartbeat != nil:
		err = c.options.Admit(m.Sender, in.heartbeat.Group, in.instanceID())
	case in.shutdown != nil:
		err = c.options.Admit(m.Sender, in.shutdown.Group, in.instanceID())
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errSender, err)
	}
	return nil
}

// deliver passes a message to the receiver. It turns a panic into an error, so that one message cannot stop the
// consumer.
func (c *Core) deliver(ctx context.Context, r Receiver, m *Message, in incoming) (err error) {
	ctx, span := c.startProcessSpan(ctx, m)
	defer span.End()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanicked, p, debug.Stack())
		}
		setError(span, err)
		if err != nil {
			c.reportInvalid(ctx, r, m, err)
		}
	}()
	switch {
	case in.heartbeat != nil:
		return r.ReceiveHeartbeat(ctx, *in.heartbeat)
	case in.shutdown != nil:
		return r.ReceiveShutdown(ctx, *in.shutdown)
	default:
		return r.ReceiveAssignment(ctx, *in.assignment)
	}
}
