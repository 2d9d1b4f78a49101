package amqpbus

import (
	"cmp"
	"context"
	"sync"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// Bus implements bus.Adapter for RabbitMQ.
type Bus struct {
	*bus.Core

	options Options
	// address is the URL without credentials.
	address string

	mu sync.Mutex
	// publishing is nil while there is no connection to publish on.
	publishing *publisherConn
	// consumeErr and publishErr are the current errors of the two connections, or nil while they work.
	consumeErr, publishErr error
}

// New returns a bus that is not connected yet; Run connects it.
func New(options Options) (*Bus, error) {
	options, err := options.withDefaults()
	if err != nil {
		return nil, err
	}
	b := &Bus{options: options, address: redacted(options.URL), consumeErr: bus.ErrNotYet, publishErr: bus.ErrNotYet}
	b.Core = bus.NewCore(options.Options, bus.Broker{
		Kind: "rabbitmq", Address: b.address, Describe: describe,
		SourceOf: func(string) string { return options.Prefix },
		CanSend: func() bool {
			_, _, err := b.publishingConn()
			return err == nil
		},
		Send: func(ctx context.Context, m *bus.Message) error {
			return b.send(ctx, m.Source, m.RoutingKey, b.toPublishing(m))
		},
	})
	return b, nil
}

// Run implements bus.Adapter. It has one connection to publish on, and one to consume.
func (b *Bus) Run(ctx context.Context, r bus.Receiver) error {
	return b.RunExclusive(r, func(outages *bus.Outages) {
		var publisher sync.WaitGroup
		// Keep publishing until the consumer has stopped, because its last messages may go to the dead-letter queue.
		publishCtx, stopPublishing := context.WithCancel(context.WithoutCancel(ctx))
		publish := func(ctx context.Context) (bool, error) { return b.publishUntilClosed(ctx, outages) }
		publisher.Go(func() { b.Reconnect(publishCtx, publish, b.setPublishErr) })
		c := &consumer{bus: b, receiver: r, outages: outages}
		b.Reconnect(ctx, c.consumeUntilClosed, b.setConsumeErr)
		outages.End()
		stopPublishing()
		publisher.Wait()
	})
}

func (b *Bus) setConsumeErr(err error) { b.updateState(func() { b.consumeErr = err }) }

func (b *Bus) setPublishErr(err error) { b.updateState(func() { b.publishErr = err }) }

// updateState applies a change to the connections' state under the lock, and updates the bus's health.
func (b *Bus) updateState(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
	b.SetProblem(b.problem())
}

// problem returns the reason why the bus is unavailable, or nil. The caller must hold b.mu.
func (b *Bus) problem() error {
	var blocked error
	if b.publishing != nil {
		blocked = b.publishing.blocked
	}
	return cmp.Or(b.consumeErr, b.publishErr, blocked)
}
