package webhook

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/state"
)

// beginAttempt starts the span of an attempt, if the event belongs to a trace.
func (c *client) beginAttempt(ctx context.Context, receiver string, d *state.Delivery) (context.Context, trace.Span) {
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": traceparentOf(d.Event)})
	if !trace.SpanContextFromContext(ctx).IsValid() {
		return ctx, trace.SpanFromContext(ctx)
	}
	ctx, span := c.tracer.Start(ctx, "POST", trace.WithSpanKind(trace.SpanKindClient), trace.WithAttributes(
		semconv.HTTPRequestMethodPost, attribute.String("coordsvc.webhook_id", d.WebhookID),
		attribute.String("coordsvc.delivery_id", d.ID)),
		trace.WithAttributes(serverAttributes(receiver)...))
	if d.AttemptCount > 0 { // OpenTelemetry defines the attribute only for a repeated request
		span.SetAttributes(semconv.HTTPRequestResendCount(d.AttemptCount))
	}
	return ctx, span
}

// serverAttributes returns a receiver's attributes for a span. It omits the credentials, the path and the query,
// because each may be a secret.
func serverAttributes(receiver string) []attribute.KeyValue {
	u, err := url.Parse(receiver)
	if err != nil {
		return nil
	}
	port, _ := strconv.Atoi(u.Port())
	return []attribute.KeyValue{
		semconv.ServerAddress(u.Hostname()), semconv.URLFull(u.Scheme + "://" + u.Host + "/REDACTED"),
		semconv.ServerPort(cmp.Or(port, map[string]int{"http": 80, "https": 443}[u.Scheme])),
	}
}

// traceparentOf returns the traceparent from an event's JSON.
func traceparentOf(event []byte) string {
	if !bytes.Contains(event, []byte(`"traceparent"`)) {
		return ""
	}
	var e struct {
		Traceparent string `json:"traceparent"`
	}
	if json.Unmarshal(event, &e) != nil {
		return ""
	}
	return e.Traceparent
}

// addResponseToSpan adds the receiver's response to a span.
func addResponseToSpan(span trace.Span, a *state.Attempt, outcome string) {
	if a.Status != 0 {
		span.SetAttributes(semconv.HTTPResponseStatusCode(a.Status))
	}
	if a.Error != "" {
		span.SetStatus(codes.Error, a.Error)
		if a.Status != 0 {
			outcome = strconv.Itoa(a.Status)
		}
		span.SetAttributes(semconv.ErrorTypeKey.String(outcome))
	}
}
