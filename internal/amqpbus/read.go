package amqpbus

import (
	"context"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// readOwn reads the replica's own queue, which has heartbeats and assignments. It acknowledges messages in batches,
// once they are queued for the receiver.
func (c *consumer) readOwn(ctx context.Context, deliveries <-chan amqp.Delivery, deadLetters chan<- deadLetter) {
	live := c.bus.NewDispatcher(c.receiver, c.outages)
	ctx, stop := context.WithCancel(ctx)
	var handling sync.WaitGroup
	defer handling.Wait()
	defer stop()
	handling.Go(func() { live.Run(ctx) })
	idle := time.NewTimer(ackIdle)
	defer idle.Stop()
	var last *amqp.Delivery
	waiting := 0
	ack := func() {
		if last != nil {
			_ = last.Ack(true) // an error is harmless, because the queue is deleted with the connection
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
			c.handleDelivery(ctx, &d, live, deadLetters)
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

// handleDelivery delivers a message of the replica's own queue, without retries. A rejected one is dead-lettered by
// another goroutine, so that reading never waits for the broker.
func (c *consumer) handleDelivery(
	ctx context.Context, d *amqp.Delivery, live *bus.Dispatcher, deadLetters chan<- deadLetter,
) {
	refuse := func(reason error) {
		select {
		case deadLetters <- deadLetter{*d, reason}:
		default:
			c.bus.dropPoison(d, reason, errTooMany)
		}
	}
	switch m := toMessage(d); {
	case c.shouldSkip(m, false):
	case d.Headers[headerUnreadable] != nil:
		refuse(errHeaders)
	default:
		live.Dispatch(ctx, m, refuse)
	}
}
