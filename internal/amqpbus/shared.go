package amqpbus

import (
	"context"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// readShared reads the shutdown queue. It acknowledges a notification once that is committed or dead-lettered.
func (c *consumer) readShared(ctx context.Context, deliveries <-chan amqp.Delivery) {
	ctx, cancel := context.WithCancel(ctx)
	commits := c.bus.NewShutdownQueue(c.receiver)
	defer commits.Wait()
	defer cancel()
	var aside deadLetterBacklog
	refused := make(chan deadLetter, sharedPrefetch) // as many as can be unacknowledged
	again := time.NewTicker(c.bus.options.RetryMax)
	defer again.Stop()
	for {
		select {
		case d, open := <-deliveries:
			if !open || ctx.Err() != nil {
				return
			}
			c.offer(ctx, commits, &d, refused)
		case letter := <-refused:
			aside.add(ctx, c.bus, letter)
		case <-again.C:
			aside.publish(ctx, c.bus)
		case <-ctx.Done():
			return
		}
	}
}

func (c *consumer) offer(ctx context.Context, commits *bus.ShutdownQueue, d *amqp.Delivery, refused chan<- deadLetter) {
	done := func(refusal error) {
		if refusal != nil {
			refused <- deadLetter{*d, refusal}
			return
		}
		_ = d.Ack(false) // if this fails, the broker redelivers it, and it is ignored as a duplicate
	}
	switch m := toMessage(d); {
	case c.shouldSkip(m, true):
		done(nil)
	case d.Headers[headerUnreadable] != nil:
		done(errHeaders)
	default:
		commits.Enqueue(ctx, m, done)
	}
}

// maxBacklog limits the notifications that wait to be dead-lettered, so that they cannot use up the prefetch limit.
const maxBacklog = 8

// deadLetterBacklog has the rejected notifications that could not be dead-lettered yet. They stay unacknowledged, and
// do not delay later ones.
type deadLetterBacklog struct{ waiting []deadLetter }

func (s *deadLetterBacklog) add(ctx context.Context, b *Bus, letter deadLetter) {
	s.waiting = append(s.waiting, letter)
	s.publish(ctx, b)
	if len(s.waiting) > maxBacklog {
		oldest := s.waiting[0]
		b.dropPoison(&oldest.delivery, oldest.reason, errTooMany)
		s.done()
	}
}

// publish dead-letters the waiting notifications, up to the first failure.
func (s *deadLetterBacklog) publish(ctx context.Context, b *Bus) {
	for len(s.waiting) > 0 {
		if b.publishDeadLetter(ctx, s.waiting[0]) != nil {
			return
		}
		s.done()
	}
}

// done acknowledges and removes the oldest notification.
func (s *deadLetterBacklog) done() {
	_ = s.waiting[0].delivery.Ack(false) // if this fails, the broker redelivers it
	s.waiting = s.waiting[1:]
}
