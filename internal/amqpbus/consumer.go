package amqpbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

const (
	// prefetch and sharedPrefetch limit the unacknowledged messages of the replica's own queue, and of the shared
	// queue. The second is larger, because many shutdown notifications may wait for the store at once.
	prefetch, sharedPrefetch = 512, 4096
	// ackEvery is the largest number of messages that are acknowledged together.
	ackEvery = 128
	// ackIdle is the pause after which the remaining messages are acknowledged.
	ackIdle = 20 * time.Millisecond
)

// consumer reads the queues for one call of Run, and reconnects after failures.
type consumer struct {
	bus      *Bus
	receiver bus.Receiver
	outages  *bus.Outages
	// lacksShutdownQueue is true while the shared shutdown queue is unavailable. The replica's own queue then delivers
	// the shutdown notifications.
	lacksShutdownQueue bool
}

// consumeUntilClosed connects, declares everything and consumes until the connection ends.
func (c *consumer) consumeUntilClosed(ctx context.Context) (worked bool, err error) {
	worked, err = c.consume(ctx)
	if ctx.Err() == nil {
		c.bus.setConsumeErr(err)
		c.outages.Disconnected(err)
	}
	return worked, err
}

func (c *consumer) consume(ctx context.Context) (worked bool, err error) {
	var t topology
	var own, shared <-chan amqp.Delivery
	var lacking error // why the shared queue is not consumed
	ended := make(chan error, 8)
	conn, err := c.bus.open(ctx, "consume", func(conn *amqp.Connection) error {
		t, err = c.bus.declare(conn)
		if err == nil {
			own, err = subscribe(conn, t.own, prefetch, ended)
		}
		lacking = t.unavailable[c.bus.shutdownQueue()]
		if err == nil && lacking == nil {
			shared, err = subscribeInTime(conn, c.bus.shutdownQueue(), ended)
			if errors.Is(err, errNoResponse) {
				lacking, err = err, nil
			}
		}
		return err
	})
	if err != nil {
		return false, err
	}
	defer func() { _ = conn.CloseDeadline(time.Now().Add(closeTimeout)) }()
	if err = cmp.Or(lacking, t.unavailable[c.bus.deadLetterQueue()]); err != nil {
		err = fmt.Errorf("%w; heartbeats are still received", err)
	}
	c.bus.setConsumeErr(err)
	c.outages.Connected()
	c.lacksShutdownQueue = shared == nil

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

// subscribeInTime consumes the shared queue, or gives up with errNoResponse. A quorum queue without a leader accepts
// its declaration, and then leaves a consumer waiting. A late answer goes to ended, so that the bus starts again.
func subscribeInTime(conn *amqp.Connection, queue string, ended chan<- error) (<-chan amqp.Delivery, error) {
	var deliveries <-chan amqp.Delivery
	answer := make(chan error, 1)
	go func() {
		var err error
		deliveries, err = subscribe(conn, queue, sharedPrefetch, ended)
		answer <- err
	}()
	select {
	case err := <-answer:
		return deliveries, err
	case <-time.After(declareTimeout):
		go func() { ended <- cmp.Or(<-answer, availableAgain(queue)) }()
		return nil, fmt.Errorf("consume queue %q: %w", queue, errNoResponse)
	}
}

// subscribe consumes a queue on its own channel. It sends an error to ended when the consumer is cancelled or the
// channel closes.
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
	// The library closes both Go channels when the AMQP channel or its connection closes.
	go func() {
		for range cancelled {
			ended <- fmt.Errorf("RabbitMQ cancelled the consumer of queue %q: it was deleted, or its node is gone", queue)
		}
		ended <- closedError(<-closed)
	}()
	return deliveries, nil
}
