package bus

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// Spans follow OpenTelemetry's conventions for messaging. Only a message that is part of a trace gets one, so a
// worker's heartbeat begins no trace.

const headerTraceParent = "traceparent"

// startSendSpan begins the span of a message that is published in ctx, and writes it into the message's headers.
func (c *Core) startSendSpan(ctx context.Context, m *Message) (context.Context, trace.Span) {
	if !trace.SpanContextFromContext(ctx).IsValid() {
		return ctx, trace.SpanFromContext(ctx)
	}
	ctx, span := c.startSpan(ctx, "send", m, trace.WithSpanKind(trace.SpanKindProducer),
		trace.WithAttributes(semconv.MessagingOperationTypeSend))
	propagation.TraceContext{}.Inject(ctx, propagation.MapCarrier(m.Headers))
	return ctx, span
}

// startProcessSpan begins the span of an incoming message, as a part of its sender's trace and with a link to it.
func (c *Core) startProcessSpan(ctx context.Context, m *Message) (context.Context, trace.Span) {
	if m.Headers[headerTraceParent] == "" {
		return ctx, trace.SpanFromContext(ctx)
	}
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier(m.Headers))
	sender := trace.SpanContextFromContext(ctx)
	if !sender.IsValid() {
		return ctx, trace.SpanFromContext(ctx)
	}
	return c.startSpan(ctx, "process", m, trace.WithSpanKind(trace.SpanKindConsumer),
		trace.WithLinks(trace.Link{SpanContext: sender}), trace.WithAttributes(semconv.MessagingOperationTypeProcess))
}

func setError(span trace.Span, err error) {
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
}

// startSpan names a span after its operation and its destination.
func (c *Core) startSpan(
	ctx context.Context, operation string, m *Message, options ...trace.SpanStartOption,
) (context.Context, trace.Span) {
	about := attribute.NewSet(c.broker.Describe(m)...)
	destination, _ := about.Value(semconv.MessagingDestinationNameKey)
	options = append(options, trace.WithAttributes(about.ToSlice()...),
		trace.WithAttributes(semconv.MessagingOperationName(operation)))
	return c.options.Tracer.Start(ctx, operation+" "+destination.AsString(), options...)
}
