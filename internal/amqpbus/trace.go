package amqpbus

import (
	"context"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// Spans are named and described as OpenTelemetry's conventions for messaging, and for RabbitMQ, say. Only what is part
// of a trace gets one: a worker's heartbeat that nobody traces does not begin a trace.

// sending begins the span of a message that is published in ctx.
func (b *Bus) sending(ctx context.Context, topic string) (context.Context, trace.Span) {
	if !trace.SpanContextFromContext(ctx).IsValid() {
		return ctx, trace.SpanFromContext(ctx)
	}
	return b.options.Tracer.Start(ctx, "send "+b.options.Exchange, trace.WithSpanKind(trace.SpanKindProducer),
		trace.WithAttributes(append(about(b.options.Exchange, topic), semconv.MessagingOperationName("send"),
			semconv.MessagingOperationTypeSend)...))
}

// processing begins the span of a message that came, as a part of its sender's trace and with a link to it.
func (b *Bus) processing(ctx context.Context, d *amqp.Delivery) (context.Context, trace.Span) {
	if d.Headers["traceparent"] == nil {
		return ctx, trace.SpanFromContext(ctx)
	}
	ctx = propagation.TraceContext{}.Extract(ctx, carrier(d.Headers))
	sender := trace.SpanContextFromContext(ctx)
	if !sender.IsValid() {
		return ctx, trace.SpanFromContext(ctx)
	}
	return b.options.Tracer.Start(ctx, "process "+d.Exchange, trace.WithSpanKind(trace.SpanKindConsumer),
		trace.WithLinks(trace.Link{SpanContext: sender}),
		trace.WithAttributes(append(about(d.Exchange, d.RoutingKey), semconv.MessagingOperationName("process"),
			semconv.MessagingOperationTypeProcess)...))
}

func about(exchange, topic string) []attribute.KeyValue {
	return []attribute.KeyValue{
		semconv.MessagingSystemRabbitMQ, semconv.MessagingDestinationName(strings.Trim(exchange+":"+topic, ":")),
		semconv.MessagingRabbitMQDestinationRoutingKey(topic),
	}
}

// setError says in a span what failed.
func setError(span trace.Span, err error) {
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
}
