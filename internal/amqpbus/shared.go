package amqpbus

import (
	"context"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// readShared takes shutdown notifications. Each is acknowledged once it is committed, or in the dead-letter queue.
func (c *consumer) readShared(ctx context.Context, deliveries <-chan amqp.Delivery) {
	ctx, cancel := context.WithCancel(ctx)
	commits := c.bus.NewCommits(c.receiver)
	defer commits.Wait()
	defer cancel()
	var aside setAside
	refused := make(chan deadLetter, sharedPrefetch) // no more are unacknowledged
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

func (c *consumer) offer(ctx context.Context, commits *bus.Commits, d *amqp.Delivery, refused chan<- deadLetter) {
	done := func(refusal error) {
		if refusal != nil {
			refused <- deadLetter{*d, refusal}
			return
		}
		_ = d.Ack(false) // fails with the connection: then it comes again, and is known already
	}
	switch m := open(d); {
	case c.stray(m, true):
		done(nil)
	case d.Headers[headerUnreadable] != nil:
		done(errHeaders)
	default:
		commits.Take(ctx, m, done)
	}
}

// mostAside leaves room for others in what may be unacknowledged.
const mostAside = 8

// setAside are poisonous notifications that the dead-letter queue did not take yet. They are not acknowledged, and what
// comes after them does not wait for them.
type setAside struct{ waiting []deadLetter }

func (s *setAside) add(ctx context.Context, b *Bus, letter deadLetter) {
	s.waiting = append(s.waiting, letter)
	s.publish(ctx, b)
	if len(s.waiting) > mostAside {
		oldest := s.waiting[0]
		b.losePoison(&oldest.delivery, oldest.reason, errTooMany)
		s.done()
	}
}

// publish goes on until the dead-letter queue does not take one.
func (s *setAside) publish(ctx context.Context, b *Bus) {
	for len(s.waiting) > 0 {
		if b.publishDeadLetter(ctx, s.waiting[0]) != nil {
			return
		}
		s.done()
	}
}

// done acknowledges the first.
func (s *setAside) done() {
	_ = s.waiting[0].delivery.Ack(false) // fails with the connection: then it comes again
	s.waiting = s.waiting[1:]
}
