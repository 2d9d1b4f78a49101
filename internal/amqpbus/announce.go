package amqpbus

import (
	"cmp"
	"context"
	"fmt"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// send publishes a message and waits for the broker's confirmation. It fails at once if the broker blocks publishers.
func (b *Bus) send(ctx context.Context, exchange, key string, m amqp.Publishing) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	p, blocking, err := b.publishingConn()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, b.options.ConfirmTimeout,
		fmt.Errorf("%w: RabbitMQ did not confirm within %v", model.ErrUnavailable, b.options.ConfirmTimeout))
	defer cancel()
	response := make(chan error, 1)
	// Publish in a goroutine, because the library ignores the context while it writes to a broker that does not read.
	go func() { response <- b.publishAndConfirm(ctx, p, exchange, key, m) }()
	select {
	case err := <-response:
		return err
	case <-blocking:
		return fmt.Errorf("%w: %w", model.ErrUnavailable, blockedFor("the message may or may not have arrived"))
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// publishingConn returns the connection for publishing, and a channel that is closed when the broker begins to block
// publishers.
func (b *Bus) publishingConn() (*publisherConn, <-chan struct{}, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.publishing == nil || b.publishing.blocked != nil {
		return nil, nil, fmt.Errorf("%w: %w", model.ErrUnavailable, cmp.Or(b.problem(), bus.ErrNotYet))
	}
	return b.publishing, b.publishing.blocking, nil
}

func (b *Bus) publishAndConfirm(ctx context.Context, p *publisherConn, exchange, key string, m amqp.Publishing) error {
	confirm, err := p.messages.PublishWithDeferredConfirmWithContext(ctx, exchange, key, false, false, m)
	if err != nil {
		return fmt.Errorf("%w: %w", model.ErrUnavailable, err)
	}
	b.Counts.Published.Add(1)
	acked, err := confirm.WaitContext(ctx)
	switch {
	case err != nil:
		return context.Cause(ctx)
	case !acked && exchange != "" && !p.messages.IsClosed():
		// One of the exchange's queues has not taken the message, but the others have. RabbitMQ 4.2 answers so for as
		// long as a node is down, because it keeps that node's exclusive queues bound.
		b.Counts.Refused.Add(1)
		return nil
	case !acked:
		b.Counts.Refused.Add(1)
		return fmt.Errorf("%w: RabbitMQ did not accept the message: a queue is full, or the connection ended",
			model.ErrUnavailable)
	}
	b.Counts.Confirmed.Add(1)
	return nil
}
