package telemetry

import (
	"context"
	"errors"
	"sync"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// renewing replaces its exporter after each failure. OTLP's exporters use HTTP/2, and would keep a connection that has
// gone silent until the kernel gives up.
type renewing struct {
	create func(context.Context) (sdktrace.SpanExporter, error)

	mu      sync.Mutex
	current sdktrace.SpanExporter
}

func newRenewing(
	ctx context.Context, create func(context.Context) (sdktrace.SpanExporter, error),
) (*renewing, error) {
	first, err := create(ctx)
	return &renewing{create: create, current: first}, err
}

// ExportSpans implements sdktrace.SpanExporter.
func (r *renewing) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	failure := r.current.ExportSpans(ctx, spans)
	if failure == nil {
		return nil
	}
	ctx = context.WithoutCancel(ctx) // it has usually timed out; neither call below waits for the network
	next, err := r.create(ctx)
	if err == nil {
		err = r.current.Shutdown(ctx)
		r.current = next
	}
	return errors.Join(failure, err)
}

// Shutdown implements sdktrace.SpanExporter.
func (r *renewing) Shutdown(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current.Shutdown(ctx)
}
