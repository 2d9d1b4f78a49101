package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

func startTraced(t *testing.T) (*harness, *tracetest.SpanRecorder) {
	t.Helper()
	spans := tracetest.NewSpanRecorder()
	tracer := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test")
	return startWith(t, setup{api: func(o *Options) { o.Tracer = tracer }}), spans
}

func TestTraced_RequestsAreTracedByRouteInTheClientsTrace(t *testing.T) {
	t.Parallel()
	h, spans := startTraced(t)
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	h.do(http.MethodPost, "/v1/heartbeats", map[string]any{"instance_id": "worker-1"}, "Traceparent", parent)
	h.do(http.MethodGet, "/v1/peers/worker-1", nil)
	h.do(http.MethodGet, "/v1/peers/nobody", nil)
	ended := spans.Ended()
	require.Len(t, ended, 3)
	names, statuses := []string{}, []int64{}
	for _, s := range ended {
		names = append(names, s.Name())
		assert.Equal(t, trace.SpanKindServer, s.SpanKind())
		set := attribute.NewSet(s.Attributes()...)
		status, _ := set.Value("http.response.status_code")
		statuses = append(statuses, status.AsInt64())
		route, _ := set.Value("http.route")
		assert.True(t, strings.HasSuffix(s.Name(), " "+route.AsString()), "%s has route %s", s.Name(), route.AsString())
	}
	assert.Equal(t, []string{"POST /v1/heartbeats", "GET /v1/peers/:instance_id", "GET /v1/peers/:instance_id"}, names)
	assert.Equal(t, []int64{200, 200, 404}, statuses)
	assert.Equal(t, "4bf92f3577b34da6a3ce929d0e0e4736", ended[0].SpanContext().TraceID().String())
	assert.Equal(t, "00f067aa0ba902b7", ended[0].Parent().SpanID().String())
	assert.False(t, ended[1].Parent().IsValid())
}

func TestTraced_ProbesAndStreamsAreNotTraced(t *testing.T) {
	t.Parallel()
	h, spans := startTraced(t)
	for _, path := range []string{"/livez", "/healthz", "/readyz", "/metrics"} {
		h.do(http.MethodGet, path, nil)
	}
	h.listen("").close()
	assert.Empty(t, spans.Started())
}

// allocations of one heartbeat at the entrance.
func allocations(t *testing.T, tracer trace.Tracer) float64 {
	t.Helper()
	a := &API{
		opts:          Options{Tracer: tracer}.withDefaults(),
		service:       start(t).service,
		bodies:        newBodyReader(1<<20, 8<<20),
		jsonType:      []string{"application/json"},
		errorMappings: errorMappings(),
		origins:       http.NewCrossOriginProtection(),
		rules:         calls(t),
	}
	body := strings.NewReader(benchBody)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, heartbeatPath, io.NopCloser(body))
	r.ContentLength = int64(len(benchBody))
	r.Header.Set("Content-Type", "application/json")
	w := &discardWriter{header: http.Header{}}
	return testing.AllocsPerRun(200, func() {
		body.Reset(benchBody)
		clear(w.header)
		a.ServeHTTP(w, r)
	})
}

// Not parallel: it counts allocations.
func TestTraced_TracingThatIsOffAddsNoAllocationToAHeartbeat(t *testing.T) {
	a := &API{}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, heartbeatPath, nil)
	assert.Zero(t, testing.AllocsPerRun(100, func() { a.shouldTrace(r) }))
	off := allocations(t, nil)
	on := allocations(t, sdktrace.NewTracerProvider(sdktrace.WithSampler(sdktrace.NeverSample())).Tracer("test"))
	assert.Less(t, off, on, "what is measured is traced")
}
