package bus

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

const (
	dialLimit = 5 * time.Second
	// maxBatch bounds the heartbeats that are published together.
	maxBatch = 512
)

// ProbedBus is the Adapter for brokers that do not report their own failures. It calls Conn.Check periodically, and
// treats a failed check as an outage. So an outage is known within half of the shortest heartbeat timeout.
type ProbedBus struct {
	*Core

	dial Dial
	// durableSources lists the streams or topics that may have shutdown notifications, and so are read from a stored
	// position.
	durableSources []string

	mu sync.Mutex
	// conn is nil during an outage, and lost is its cause.
	conn Conn
	lost error
	// unread has the error of each durable source that cannot be read.
	unread map[string]error
}

// NewProbedBus returns a bus that is not connected yet. Call WithDefaults on the options first. kind names the broker
// in health reports and spans.
func NewProbedBus(o Options, kind string, broker *endpoint.URL, dial Dial) (*ProbedBus, error) {
	for _, b := range o.Bindings {
		if o.Topics()[b.Source] != "" {
			return nil, fmt.Errorf("%q names a reserved topic, which needs no binding", b.String())
		}
	}
	b := &ProbedBus{
		dial: dial, durableSources: append(o.BoundSources(), o.Name(model.TopicShutdown)), lost: ErrNotYet,
		unread: map[string]error{},
	}
	b.Core = NewCore(o, Broker{
		Kind: kind, Address: broker.String(), SourceOf: o.Name, CanSend: b.canSend, Send: b.send,
		Describe: func(m *Message) []attribute.KeyValue {
			return []attribute.KeyValue{
				semconv.MessagingSystemKey.String(kind), semconv.MessagingDestinationName(m.Source),
			}
		},
	})
	return b, nil
}

// Run implements Adapter.
func (b *ProbedBus) Run(ctx context.Context, r Receiver) error {
	return b.RunExclusive(r, func(outages *Outages) {
		lose := func(reason error) {
			if ctx.Err() != nil {
				reason = ErrStopped
				outages.End()
			}
			b.setConn(nil, reason)
			outages.Disconnected(reason)
		}
		b.Reconnect(ctx, func(ctx context.Context) (bool, error) { return b.consume(ctx, r, outages, lose) }, lose)
	})
}

// consume reads from one connection until it fails. It calls lose before it closes the connection, because closing may
// take long.
func (b *ProbedBus) consume(ctx context.Context, r Receiver, outages *Outages, lose func(error)) (bool, error) {
	conn, err := b.connect(ctx)
	if err != nil {
		return false, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	var tasks sync.WaitGroup
	live := b.NewDispatcher(r, outages)
	tasks.Go(func() { live.Run(ctx) })
	tasks.Go(func() { fail(conn.Live(ctx, func(m *Message, kept bool) { b.take(ctx, live, m, kept) })) })
	err = b.check(ctx, conn)
	worked := err == nil
	if worked {
		b.DropHeartbeats()
		outages.Connected()
		b.setConn(conn, nil)
		tasks.Go(func() { b.publishHeartbeats(ctx, conn) })
		for _, source := range b.durableSources {
			tasks.Go(func() { b.readDurable(ctx, r, conn, source) })
		}
	}
	for err == nil {
		SleepWithJitter(ctx, b.options.BacklogAfter/2)
		err = b.check(ctx, conn)
	}
	fail(err)
	lose(err)
	conn.Close()
	tasks.Wait()
	return worked, err
}

func (b *ProbedBus) connect(ctx context.Context) (Conn, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, dialLimit, fmt.Errorf("no answer within %v", dialLimit))
	defer cancel()
	conn, err := b.dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", b.broker.Address, cmp.Or(context.Cause(ctx), err))
	}
	return conn, nil
}

func (b *ProbedBus) check(ctx context.Context, conn Conn) error {
	limit := b.options.BacklogAfter
	ctx, cancel := context.WithTimeoutCause(ctx, limit,
		fmt.Errorf("%s did not answer, or its messages were not read, within %v", b.broker.Address, limit))
	defer cancel()
	return Await(ctx, func() error { return conn.Check(ctx) })
}

func (b *ProbedBus) take(ctx context.Context, live *Dispatcher, m *Message, kept bool) {
	m.Open()
	switch {
	case m.Topic == "":
		b.Ignore(m)
	case m.Topic != model.TopicShutdown || !kept:
		live.Dispatch(ctx, m, func(reason error) { b.logInvalid(m, reason) })
	}
}

// logInvalid logs an unreadable message. Redis and Kafka need no dead-letter queue, because the message stays in their
// log.
func (b *ProbedBus) logInvalid(m *Message, reason error) {
	if m.Position == "" {
		b.Counts.PoisonLost.Add(1)
	} else {
		b.Counts.Poison.Add(1)
	}
	b.LogRefusal("a message was refused", reason, "source", m.Source, "position", m.Position)
}

func (b *ProbedBus) setConn(conn Conn, lost error) {
	b.update(func() {
		b.conn = conn
		b.lost = lost
	})
}

func (b *ProbedBus) update(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
	problem := b.lost
	for _, source := range b.durableSources {
		problem = cmp.Or(problem, b.unread[source])
	}
	b.SetProblem(problem)
}

func (b *ProbedBus) canSend() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.conn != nil
}

func (b *ProbedBus) send(ctx context.Context, m *Message) error {
	b.mu.Lock()
	conn, lost := b.conn, b.lost
	b.mu.Unlock()
	if conn == nil {
		return fmt.Errorf("%w: %w", model.ErrUnavailable, lost)
	}
	b.Counts.Published.Add(1)
	return Await(ctx, func() error {
		if err := conn.Publish(ctx, m); err != nil {
			b.Counts.Refused.Add(1)
			return fmt.Errorf("%w: %s: %w", model.ErrUnavailable, m.Source, err)
		}
		b.Counts.Confirmed.Add(1)
		return nil
	})
}

func (b *ProbedBus) publishHeartbeats(ctx context.Context, conn Conn) {
	for {
		select {
		case m := <-b.heartbeats:
			batch := []*Message{m}
			for len(batch) < maxBatch && len(b.heartbeats) > 0 {
				batch = append(batch, <-b.heartbeats)
			}
			count := &b.Counts.Published
			if conn.Publish(ctx, batch...) != nil {
				count = &b.Counts.Dropped
			}
			count.Add(uint64(len(batch)))
		case <-ctx.Done():
			return
		}
	}
}
