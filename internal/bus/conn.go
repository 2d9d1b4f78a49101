package bus

import (
	"context"
	"sync"
)

// Dial connects to the broker. Conn.Live receives every message that is published after Dial returns, and no older one.
type Dial func(ctx context.Context) (Conn, error)

// Conn is one connection to a broker that keeps messages in a log. After an error of Live or Check, it is closed.
type Conn interface {
	// Live calls take for each new message of any source, possibly concurrently. kept is true if a Cursor also returns
	// the message.
	Live(ctx context.Context, take func(m *Message, kept bool)) error
	// Check returns nil if workers can publish heartbeats, and Live has delivered every message that was published
	// before the call.
	Check(ctx context.Context) error
	// Publish returns nil when the broker has the messages.
	Publish(ctx context.Context, messages ...*Message) error
	// Open returns a cursor at the source's stored position. Without a stored position, it starts one heartbeat timeout
	// ago, so as not to replay days of old shutdowns.
	Open(ctx context.Context, source string) (Cursor, error)
	// Close closes the connection, which ends all running calls.
	Close()
}

// Cursor reads one source. It joins no consumer group, so a new leader waits for no rebalance, and a deposed leader
// takes nothing away.
type Cursor interface {
	// Next returns the next messages, or none after a few seconds.
	Next(ctx context.Context) ([]*Message, error)
	// Store saves the position after the last message that Next has returned.
	Store(ctx context.Context) error
	Close()
}

// Progress tracks how far each source has been read, so that Conn.Check can wait for Conn.Live to catch up. Its zero
// value is ready for use.
type Progress[Source comparable, Position any] struct {
	mu      sync.Mutex
	at      map[Source]Position
	changed chan struct{}
}

// Set records how far a source was read.
func (p *Progress[Source, Position]) Set(source Source, at Position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at == nil {
		p.at = map[Source]Position{}
	}
	p.at[source] = at
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// Await waits until reached returns true for a source's position.
func (p *Progress[Source, Position]) Await(ctx context.Context, source Source, reached func(Position) bool) error {
	for {
		at, changed := p.watch(source)
		if reached(at) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (p *Progress[Source, Position]) watch(source Source) (at Position, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	return p.at[source], p.changed
}
