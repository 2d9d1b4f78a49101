package amqpbus

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

const (
	// prefetch bounds the messages that were received and not acknowledged: of the replica's own queue, which are
	// acknowledged together, and of the shared one, of which many may be held at once.
	prefetch, sharedPrefetch = 512, 4096
	// ackEvery is after how many messages they are acknowledged at the latest.
	ackEvery = 128
	// ackIdle acknowledges the rest when nothing comes any more.
	ackIdle = 20 * time.Millisecond
)

// consumer is one Run's way in.
type consumer struct {
	bus      *Bus
	receiver bus.Receiver
	outages  *bus.Outages
	// shutdownQueueAway is true while the replica's own queue must deliver the shutdown notifications.
	shutdownQueueAway bool
}

// once connects, declares everything and consumes until the connection ends.
func (c *consumer) once(ctx context.Context) (worked bool, err error) {
	worked, err = c.consume(ctx)
	if ctx.Err() == nil {
		c.bus.setConsumes(err)
		c.outages.Gone(err)
	}
	return worked, err
}

func (c *consumer) consume(ctx context.Context) (worked bool, err error) {
	var t topology
	var own, shared <-chan amqp.Delivery
	ended := make(chan error, 8)
	conn, err := c.bus.open(ctx, "consume", func(conn *amqp.Connection) error {
		t, err = c.bus.declare(conn)
		if err == nil {
			own, err = subscribe(conn, t.own, prefetch, ended)
		}
		if err == nil && t.away[c.bus.shutdownQueue()] == nil {
			shared, err = subscribe(conn, c.bus.shutdownQueue(), sharedPrefetch, ended)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	defer func() { _ = conn.CloseDeadline(time.Now().Add(closeLimit)) }()
	c.bus.setConsumes(cmp.Or(t.away[c.bus.shutdownQueue()], t.away[c.bus.deadLetterQueue()]))
	c.outages.Consuming()
	c.shutdownQueueAway = shared == nil

	ctx, cancel := context.WithCancelCause(ctx)
	go c.bus.keepBound(ctx, conn, t, ended) // ends with the connection
	var readers sync.WaitGroup
	deadLetters := make(chan deadLetter, maxDeadLetters)
	readers.Go(func() { c.readOwn(ctx, own, deadLetters) })
	readers.Go(func() { c.bus.publishDeadLetters(ctx, deadLetters) })
	readers.Go(func() { c.readShared(ctx, shared) })
	select {
	case err = <-ended:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	cancel(err)
	readers.Wait()
	return true, err
}

// subscribe consumes a queue on a channel of its own, and reports when that ends.
func subscribe(conn *amqp.Connection, queue string, prefetch int, ended chan<- error) (<-chan amqp.Delivery, error) {
	ch, err := conn.Channel()
	if err != nil {
		return nil, fmt.Errorf("open a channel: %w", err)
	}
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))
	cancelled := ch.NotifyCancel(make(chan string, 1))
	if err := ch.Qos(prefetch, 0, false); err != nil {
		return nil, fmt.Errorf("set the prefetch limit of queue %q: %w", queue, err)
	}
	deliveries, err := ch.Consume(queue, "", false, false, false, false, nil)
	if err != nil {
		return nil, fmt.Errorf("consume queue %q: %w", queue, err)
	}
	// Both end when the channel does, which it does with its connection.
	go func() {
		for range cancelled {
			ended <- fmt.Errorf("RabbitMQ cancelled the consumer of queue %q: it was deleted, or its node is gone", queue)
		}
		ended <- lost(<-closed)
	}()
	return deliveries, nil
}
