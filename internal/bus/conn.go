package bus

import (
	"context"
	"sync"
)

// Dial connects. Everything that is published after its return reaches Conn.Live, and nothing older does.
type Dial func(ctx context.Context) (Conn, error)

// Conn is one connection to a broker that keeps messages in a log. After an error of Live or Check, it is closed.
type Conn interface {
	// Live calls take, maybe concurrently, with the messages of all sources as they come. kept is true if a Cursor
	// returns the message too.
	Live(ctx context.Context, take func(m *Message, kept bool)) error
	// Check returns nil if workers can publish heartbeats, and Live has handed over all that came before the call.
	Check(ctx context.Context) error
	// Publish returns nil when the broker has the messages.
	Publish(ctx context.Context, messages ...*Message) error
	// Open continues a source at the stored position. Without one, it starts one heartbeat timeout back: the beginning
	// would replay days of shutdowns.
	Open(ctx context.Context, source string) (Cursor, error)
	// Close ends all calls.
	Close()
}

// Cursor reads one source. It joins no consumer group, so a new leader waits for no rebalance, and a deposed leader
// takes nothing away.
type Cursor interface {
	// Next returns the next messages, or none after a few seconds.
	Next(ctx context.Context) ([]*Message, error)
	// Store stores the position after all that Next has returned.
	Store(ctx context.Context) error
	Close()
}

// Progress lets Conn.Check wait for Conn.Live. Its zero value is ready for use.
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

// Await returns when a source's position is far enough.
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
