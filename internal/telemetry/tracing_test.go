package telemetry

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	collectorpb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"
)

func tracingOf(t *testing.T, env map[string]string) (*Tracing, error) {
	t.Helper()
	for _, name := range []string{
		"OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_TRACES_EXPORTER",
		"OTEL_SDK_DISABLED",
	} {
		t.Setenv(name, "")
	}
	for name, value := range env {
		t.Setenv(name, value)
	}
	return NewTracing(t.Context(), TracingOptions{
		Version: "1.2.3", Identity: "replica-1", Getenv: os.Getenv, Logger: slog.New(slog.DiscardHandler),
	})
}

func TestNewTracing_TracingIsOffUnlessThereIsSomebodyToSendTo(t *testing.T) {
	for name, env := range map[string]map[string]string{
		"no endpoint": {},
		"no exporter": {"OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:1", "OTEL_TRACES_EXPORTER": "none"},
		"disabled":    {"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://127.0.0.1:1", "OTEL_SDK_DISABLED": "TRUE"},
	} {
		t.Run(name, func(t *testing.T) {
			tracing, err := tracingOf(t, env)
			require.NoError(t, err)
			assert.Nil(t, tracing)
			assert.Nil(t, tracing.Tracer())
			assert.NoError(t, tracing.Shutdown(t.Context()))
		})
	}
}

func TestNewTracingWarnsOfWhatItDoesNotSupport(t *testing.T) {
	for name, value := range map[string]string{
		"OTEL_TRACES_EXPORTER": "console", "OTEL_EXPORTER_OTLP_PROTOCOL": "http/json", "OTEL_RESOURCE_ATTRIBUTES": "a",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
			t.Setenv(name, value)
			var log bytes.Buffer
			tracing, err := NewTracing(t.Context(), TracingOptions{
				Getenv: os.Getenv, Logger: slog.New(slog.NewTextHandler(&log, nil)),
			})
			require.NoError(t, err)
			require.NoError(t, tracing.Shutdown(t.Context()))
			assert.Regexp(t, "WARN.*variable="+name, log.String())
		})
	}
}

func TestNewTracing_SpansAreSentWithWhoSendsThem(t *testing.T) {
	sent := make(chan *collectorpb.ExportTraceServiceRequest, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		var req collectorpb.ExportTraceServiceRequest
		assert.NoError(t, proto.Unmarshal(body, &req))
		sent <- &req
	}))
	defer server.Close()
	tracing, err := tracingOf(t, map[string]string{
		"OTEL_EXPORTER_OTLP_ENDPOINT": server.URL, "OTEL_RESOURCE_ATTRIBUTES": "deployment.environment.name=test",
		"OTEL_SERVICE_NAME": "ours",
	})
	require.NoError(t, err)
	_, span := tracing.Tracer().Start(t.Context(), "work")
	span.End()
	require.NoError(t, tracing.Shutdown(t.Context()))
	req := <-sent
	about := map[string]string{}
	for _, kv := range req.GetResourceSpans()[0].GetResource().GetAttributes() {
		about[kv.GetKey()] = kv.GetValue().GetStringValue()
	}
	assert.Subset(t, about, map[string]string{
		"service.name": "ours", "service.version": "1.2.3", "service.instance.id": "replica-1",
		"deployment.environment.name": "test",
	})
	assert.Equal(t, "work", req.GetResourceSpans()[0].GetScopeSpans()[0].GetSpans()[0].GetName())
}

func TestNewLogger_RecordsOfATraceNameIt(t *testing.T) {
	tracing, err := tracingOf(t, map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:1"})
	require.NoError(t, err)
	ctx, span := tracing.Tracer().Start(t.Context(), "work")
	defer span.End() // after the end of tracing: it is not sent
	defer func() { assert.NoError(t, tracing.Shutdown(t.Context())) }()
	var out bytes.Buffer
	log, err := NewLogger(&out, LogFormatJSON, slog.LevelInfo)
	require.NoError(t, err)
	log.With("a", 1).InfoContext(ctx, "in a trace")
	assert.Contains(t, out.String(), `"trace_id":"`+span.SpanContext().TraceID().String()+`"`)
	assert.Contains(t, out.String(), `"span_id":"`+span.SpanContext().SpanID().String()+`"`)
	out.Reset()
	log.Info("in none")
	assert.NotContains(t, out.String(), "trace_id")
}
