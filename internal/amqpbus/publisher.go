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

// closeTimeout is the timeout for closing a connection. It is short, because a stop closes two in a row.
const closeTimeout = 400 * time.Millisecond

// publisherConn is a connection for publishing. Heartbeats have their own channel, so that they delay no other message.
type publisherConn struct {
	conn            *amqp.Connection
	beats, messages *amqp.Channel
	// probes is the name of an exclusive queue to which this connection publishes, to learn whether the broker blocks
	// publishers.
	probes string
	// probed is closed when the first probe has come back.
	probed chan struct{}
	// blocked says why the broker blocks publishers, or is nil. blocking is closed when a block begins. Bus.mu guards
	// both.
	blocked  error
	blocking chan struct{}
}

// publishUntilClosed connects and publishes until the connection ends.
func (b *Bus) publishUntilClosed(ctx context.Context, outages *bus.Outages) (worked bool, err error) {
	p, err := b.openPublishing(ctx)
	if err != nil {
		return false, err
	}
	ended := p.watch(b, outages)
	stop := context.AfterFunc(ctx, p.close) // a write to a broker that does not read would last for ever
	defer func() {
		b.setPublishing(nil)
		stop()
		p.close()
	}()
	b.DropHeartbeats()
	b.setPublishing(p)
	b.setPublishErr(nil)
	return true, b.publishUntil(ctx, p, ended)
}

func (b *Bus) openPublishing(ctx context.Context) (*publisherConn, error) {
	p := &publisherConn{blocking: make(chan struct{}), probed: make(chan struct{})}
	var err error
	p.conn, err = b.open(ctx, "publish", func(conn *amqp.Connection) error {
		err := b.declareExchange(conn, b.options.Prefix)
		if err == nil {
			p.beats, err = conn.Channel()
		}
		if err == nil {
			p.probes, err = declareProbeQueue(p.beats, sync.OnceFunc(func() { close(p.probed) }))
		}
		if err == nil {
			p.messages, err = openConfirmChannel(conn)
		}
		return err
	})
	return p, err
}

// declareProbeQueue declares a queue for probes, and discards its messages. A probe needs a queue, because RabbitMQ
// would count it as unroutable, which common alert rules report.
func declareProbeQueue(ch *amqp.Channel, received func()) (string, error) {
	queue, err := ch.QueueDeclare("", false, true, true, false, nil)
	if err != nil {
		return "", fmt.Errorf("declare the queue for probes: %w", err)
	}
	probes, err := ch.Consume(queue.Name, "", true, true, false, false, nil)
	if err != nil {
		return "", fmt.Errorf("consume the queue for probes: %w", err)
	}
	go func() {
		for range probes {
			received()
		}
	}()
	return queue.Name, nil
}

func openConfirmChannel(conn *amqp.Connection) (*amqp.Channel, error) {
	ch, err := conn.Channel()
	if err != nil {
		return nil, fmt.Errorf("open a channel: %w", err)
	}
	if err := ch.Confirm(false); err != nil {
		return nil, fmt.Errorf("ask for confirms: %w", err)
	}
	return ch, nil
}

func (p *publisherConn) close() { _ = p.conn.CloseDeadline(time.Now().Add(closeTimeout)) }

func (b *Bus) setPublishing(p *publisherConn) { b.updateState(func() { b.publishing = p }) }

// setBlocked records why the broker blocks publishers, or nil when the block has ended.
func (b *Bus) setBlocked(p *publisherConn, reason error) {
	b.updateState(func() {
		switch {
		case p.blocked == nil && reason != nil:
			close(p.blocking)
		case p.blocked != nil && reason == nil:
			p.blocking = make(chan struct{})
		}
		p.blocked = reason
	})
}

func (b *Bus) blocks(p *publisherConn) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return p.blocked != nil
}

func blockedFor(reason string) error { return errors.New("RabbitMQ blocks publishers: " + reason) }

// watch returns a channel that gets an error when the connection or one of its channels closes, and tracks whether the
// broker blocks publishers. It reads the library's notifications in their own goroutines, because the library blocks on
// them while a publish waits for the library.
func (p *publisherConn) watch(b *Bus, outages *bus.Outages) <-chan error {
	ended := make(chan error, 3)
	for _, closed := range []chan *amqp.Error{
		p.conn.NotifyClose(make(chan *amqp.Error, 1)), p.beats.NotifyClose(make(chan *amqp.Error, 1)),
		p.messages.NotifyClose(make(chan *amqp.Error, 1)),
	} {
		go func() { ended <- closedError(<-closed) }()
	}
	go p.trackBlocks(b, outages, p.conn.NotifyBlocked(make(chan amqp.Blocking, 1)))
	return ended
}

// trackBlocks tracks whether the broker blocks publishers. A block is remembered after the connection ends, because
// workers may still be blocked. It is cleared when the next connection's first probe comes back.
func (p *publisherConn) trackBlocks(b *Bus, outages *bus.Outages, blocked <-chan amqp.Blocking) {
	for probed := p.probed; ; probed = nil {
		var reason error
		select {
		case <-probed:
		case state, open := <-blocked:
			if !open {
				return
			}
			if state.Active {
				reason = blockedFor(cmp.Or(state.Reason, "no reason given"))
			}
		}
		b.setBlocked(p, reason)
		outages.Blocked(reason)
	}
}

// publishUntil sends heartbeats until the connection ends, but none while the broker blocks publishers.
func (b *Bus) publishUntil(ctx context.Context, p *publisherConn, ended <-chan error) error {
	probes := time.NewTicker(b.options.probeEvery())
	defer probes.Stop()
	err := b.probe(p)
	for err == nil {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case reason := <-ended:
			return reason
		case <-probes.C:
			err = b.probe(p)
		case m := <-b.Heartbeats():
			err = b.publishBeat(ctx, p, m)
		}
	}
	return closeReason(err, ended)
}

func (b *Bus) publishBeat(ctx context.Context, p *publisherConn, m *bus.Message) error {
	if b.blocks(p) {
		b.Counts.Dropped.Add(1)
		return nil
	}
	b.Counts.Published.Add(1)
	return p.beats.PublishWithContext(ctx, m.Source, m.RoutingKey, false, false, b.toPublishing(m))
}

// closeReason returns the real cause of a failed publish. The library's own error only says that the connection is
// closed, and the cause arrives on ended.
func closeReason(err error, ended <-chan error) error {
	select {
	case reason := <-ended:
		return reason
	case <-time.After(closeTimeout):
		return err
	}
}

// probe publishes a message to this connection's own queue. A broker announces a block only to connections that
// publish, and an idle replica must know too that workers' heartbeats cannot arrive.
func (b *Bus) probe(p *publisherConn) error {
	if b.blocks(p) {
		return nil
	}
	return p.beats.PublishWithContext(context.Background(), "", p.probes, false, false, amqp.Publishing{})
}

// closedError returns the error for a closed connection or channel.
func closedError(err *amqp.Error) error {
	if err == nil {
		return errors.New("the connection was closed")
	}
	return fmt.Errorf("the connection was lost: %w", err)
}
