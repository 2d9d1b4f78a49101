package webhook

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestBeginAttempt_AttemptsContinueTheTraceOfTheEvent(t *testing.T) {
	t.Parallel()
	const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	rc := newReceiver(t, statuses(http.StatusInternalServerError, http.StatusOK))
	spans := tracetest.NewSpanRecorder()
	r := newRig(t, func(o *Options) {
		o.RetrySchedule = []time.Duration{time.Millisecond}
		o.Tracer = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test")
	})
	hook := r.create(Registration{URL: rc.URL + "/secret", EventTypes: []string{"orphan.*"}})
	traced := orphanEvent(1)
	traced.Traceparent = traceparent
	r.awaitDelivery(deliveryID(r.emit(traced), hook.ID), state.DeliveryDelivered)
	r.awaitDelivery(deliveryID(r.raise(2), hook.ID), state.DeliveryDelivered)

	ended := spans.Ended()
	require.Len(t, ended, 2, "one an attempt, none where nobody traces")
	for i, s := range ended {
		assert.Subset(t, s.Attributes(), []attribute.KeyValue{
			attribute.String("server.address", "127.0.0.1"), attribute.String("url.full", rc.URL+"/REDACTED"),
		})
		attributes := attribute.NewSet(s.Attributes()...)
		assert.Equal(t, i > 0, attributes.HasValue("http.request.resend_count"), "only a retry has it")
		assert.Equal(t, "00f067aa0ba902b7", s.Parent().SpanID().String())
		assert.Equal(t, "00-"+s.SpanContext().TraceID().String()+"-"+s.SpanContext().SpanID().String()+"-01",
			rc.next(t).header.Get("Traceparent"), "attempt %d", i)
	}
	assert.Empty(t, rc.next(t).header.Get("Traceparent"))
}
