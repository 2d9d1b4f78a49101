package telemetry

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

type exporter interface{ Shutdown(context.Context) error }

// renewing wraps an exporter, and replaces it after each failure. OTLP's exporters use HTTP/2, and would otherwise keep
// a dead connection until the kernel gives up.
type renewing[E exporter] struct {
	to     destination
	create func(ctx context.Context, protocol string) (E, error)

	mu      sync.Mutex
	current E
}

func newRenewing[E exporter](
	ctx context.Context, to destination, create func(context.Context, string) (E, error),
) (*renewing[E], error) {
	first, err := create(ctx, to.protocol)
	return &renewing[E]{to: to, create: create, current: first}, err
}

func (r *renewing[E]) use(ctx context.Context, export func(E) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	failure := export(r.current)
	if failure == nil {
		return nil
	}
	ctx = context.WithoutCancel(ctx) // it has usually timed out; neither call below waits for the network
	next, err := r.create(ctx, r.to.protocol)
	if err == nil {
		err = r.current.Shutdown(ctx)
		r.current = next
	}
	return fmt.Errorf("%w %s: %w", errSend, r.to.signal, errors.Join(failure, err))
}

// ForceFlush has nothing to do, because OTLP's exporters keep no queue.
func (*renewing[E]) ForceFlush(context.Context) error { return nil }

// Shutdown ends the current exporter.
func (r *renewing[E]) Shutdown(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current.Shutdown(ctx)
}
