package amqpbus

import (
	"context"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

// readShared takes shutdown notifications. Each is acknowledged once it is committed, or in the dead-letter queue.
func (c *consumer) readShared(ctx context.Context, deliveries <-chan amqp.Delivery) {
	var aside setAside
	again := time.NewTicker(c.bus.options.RetryMax)
	defer again.Stop()
	for {
		select {
		case d, open := <-deliveries:
			if !open || ctx.Err() != nil {
				return
			}
			err := c.offer(ctx, &d)
			switch {
			case err == nil:
				_ = d.Ack(false) // fails with the connection: then it comes again, and is known already
			case ctx.Err() == nil:
				aside.add(ctx, c.bus, deadLetter{d, err})
			}
		case <-again.C:
			aside.publish(ctx, c.bus)
		case <-ctx.Done():
			return
		}
	}
}

// offer offers a message until it is committed or refused, or ctx ends.
func (c *consumer) offer(ctx context.Context, d *amqp.Delivery) error {
	m := open(d)
	if c.stray(m, true) {
		return nil
	}
	return c.bus.Offer(ctx, c.receiver, m)
}

// mostAside leaves room for others in what may be unacknowledged.
const mostAside = sharedPrefetch / 2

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
