package amqpbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// readOwn takes the perishable messages. A message is acknowledged with those before it, once it is in its lane.
func (c *consumer) readOwn(ctx context.Context, deliveries <-chan amqp.Delivery, deadLetters chan<- deadLetter) {
	lanes := bus.NewLanes(bus.LaneOptions{
		MaxAge: c.bus.options.HeartbeatTimeout, BacklogAfter: c.bus.options.BacklogAfter, OnBacklog: c.seen.lags,
	})
	ctx, stop := context.WithCancel(ctx)
	var handling sync.WaitGroup
	defer handling.Wait()
	defer stop()
	handling.Go(func() { lanes.Run(ctx) })
	idle := time.NewTimer(ackIdle)
	defer idle.Stop()
	var last *amqp.Delivery
	waiting := 0
	ack := func() {
		if last != nil {
			_ = last.Ack(true) // fails with the connection, and then nothing waits any more
		}
		last = nil
		waiting = 0
	}
	defer ack()
	for {
		select {
		case d, open := <-deliveries:
			if !open || ctx.Err() != nil {
				return
			}
			c.take(ctx, &d, lanes, deadLetters)
			last = &d
			waiting++
			if waiting >= ackEvery {
				ack()
			}
			idle.Reset(ackIdle)
		case <-idle.C:
			ack()
		case <-ctx.Done():
			return
		}
	}
}

// take delivers a perishable message, once. Poison goes to the dead-letter queue beside the reading, which must not
// wait for the broker.
func (c *consumer) take(ctx context.Context, d *amqp.Delivery, lanes *bus.Lanes, deadLetters chan<- deadLetter) {
	if c.stray(d, false) || c.isEcho(d) {
		return
	}
	keepPoison := func(err error) {
		if !poison(err) {
			return
		}
		select {
		case deadLetters <- deadLetter{*d, err}:
		default:
			c.bus.losePoison(d, err, errTooMany)
		}
	}
	m, err := c.read(d)
	if err != nil {
		keepPoison(err)
		return
	}
	lanes.Push(ctx, m.instanceID(), len(d.Body), func() { keepPoison(c.hand(ctx, d, m)) })
}

// deliver decodes a message and hands it to the receiver.
func (c *consumer) deliver(ctx context.Context, d *amqp.Delivery) error {
	if c.isEcho(d) {
		return nil
	}
	m, err := c.read(d)
	if err != nil {
		return err
	}
	return c.hand(ctx, d, m)
}

// isEcho recognises and counts this replica's own messages.
func (c *consumer) isEcho(d *amqp.Delivery) bool {
	replica, _ := d.Headers[headerReplica].(string)
	if replica == c.bus.run {
		c.bus.counts.own.Add(1)
	}
	return replica == c.bus.run
}

func (c *consumer) read(d *amqp.Delivery) (incoming, error) {
	c.bus.counts.consumed.Add(1)
	if len(d.Body) > maxBody {
		return incoming{}, fmt.Errorf("%w: it has %d bytes, at most %d are read", errTooLarge, len(d.Body), maxBody)
	}
	body := d.Body
	group := model.DefaultGroup
	if replica, _ := d.Headers[headerReplica].(string); replica == "" { // replicas say what they mean
		body = unwrap(body)
		if bound := c.bus.groups[d.Exchange]; bound != "" {
			group = bound
		}
	}
	return decode(cmp.Or(topicOf(d), d.RoutingKey), body, group)
}

func (c *consumer) hand(ctx context.Context, d *amqp.Delivery, m incoming) error {
	ctx, span := c.bus.processing(ctx, d)
	defer span.End()
	err := contain(func() error {
		switch {
		case m.heartbeat != nil:
			return c.receiver.ReceiveHeartbeat(ctx, *m.heartbeat)
		case m.shutdown != nil:
			return c.receiver.ReceiveShutdown(ctx, *m.shutdown)
		default:
			return c.receiver.ReceiveAssignment(ctx, *m.assignment)
		}
	})
	setError(span, err)
	return err
}

var errPanicked = errors.New("the receiver panicked")

// contain makes an error of a receiver's panic: one message must not end the consuming of all.
func contain(receive func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanicked, p, debug.Stack())
		}
	}()
	return receive()
}
