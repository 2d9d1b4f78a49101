package telemetry

import (
	"bytes"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	logspb "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	metricspb "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	tracepb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"
)

// exportOf sets real variables, because the exporters read them.
func exportOf(t *testing.T, env map[string]string, metrics *Metrics) *Export {
	t.Helper()
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "OTEL_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range env {
		t.Setenv(name, value)
	}
	export, err := NewExport(t.Context(), ExportOptions{
		Version: "1.2.3", Identity: "replica-1", Getenv: os.Getenv, Logger: slog.New(slog.DiscardHandler),
		Metrics: metrics,
	})
	require.NoError(t, err)
	return export
}

func TestDestinations(t *testing.T) {
	const endpoint = "EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:1 "
	const all = endpoint + "METRICS_EXPORTER=otlp LOGS_EXPORTER=otlp "
	for _, c := range []struct{ env, sent, ignored string }{
		{"", "", ""},
		{endpoint, "traces", ""},
		{endpoint + "TRACES_EXPORTER=none", "", ""},
		{all + "SDK_DISABLED=TRUE", "", ""},
		{all, "traces metrics logs", ""},
		{endpoint + "METRICS_EXPORTER=prometheus,OTLP TRACES_EXPORTER=none", "metrics", ""},
		{"EXPORTER_OTLP_LOGS_ENDPOINT=http://127.0.0.1:1 LOGS_EXPORTER=otlp", "logs", ""},
		{"EXPORTER_OTLP_LOGS_ENDPOINT=http://127.0.0.1:1", "", "EXPORTER_OTLP_LOGS_ENDPOINT"},
		{"METRICS_EXPORTER=otlp", "", "METRICS_EXPORTER"},
		{endpoint + "TRACES_EXPORTER=console", "traces", "TRACES_EXPORTER"},
		{endpoint + "PROPAGATORS=tracecontext,baggage", "traces", ""},
		{endpoint + "PROPAGATORS=b3,xray", "traces", "PROPAGATORS"},
		{endpoint + "EXPORTER_OTLP_PROTOCOL=http/json", "traces", ""},
		{all + "EXPORTER_OTLP_PROTOCOL=http/json", "traces metrics logs", "EXPORTER_OTLP_PROTOCOL"},
	} {
		variables := map[string]string{}
		for pair := range strings.FieldsSeq(c.env) {
			name, value, _ := strings.Cut(pair, "=")
			variables["OTEL_"+name] = value
		}
		var log bytes.Buffer
		env := environment{
			get: func(name string) string { return variables[name] },
			log: slog.New(slog.NewTextHandler(&log, nil)),
		}
		var sent []string
		for _, to := range env.destinations() {
			sent = append(sent, string(to.signal))
		}
		assert.Equal(t, c.sent, strings.Join(sent, " "), c.env)
		assert.Equal(t, c.ignored, strings.Join(matches(`variable=OTEL_(\w+)`, log.String()), " "), c.env)
	}
}

func matches(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func TestNewExport_WarnsOnceOfAMalformedValueAndHidesHeaders(t *testing.T) {
	for name, value := range map[string]string{
		"OTEL_RESOURCE_ATTRIBUTES": "a", "OTEL_TRACES_SAMPLER": "xray", "OTEL_EXPORTER_OTLP_COMPRESSION": "zstd",
		"OTEL_EXPORTER_OTLP_HEADERS": "Authorization:secret",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
			t.Setenv("OTEL_LOGS_EXPORTER", "otlp")
			t.Setenv(name, value)
			var log bytes.Buffer
			export, err := NewExport(t.Context(),
				ExportOptions{Getenv: os.Getenv, Logger: slog.New(slog.NewTextHandler(&log, nil))})
			require.NoError(t, err)
			require.NoError(t, export.Shutdown(t.Context()))
			assert.Equal(t, []string{name}, matches(`WARN(?:.*variable=(\w+))?`, log.String()))
			assert.NotContains(t, log.String(), "secret")
		})
	}
}

// collect runs work with one signal on, and merges what the collector has received into sent.
func collect(t *testing.T, s signal, metrics *Metrics, sent proto.Message, work func(*Export)) {
	t.Helper()
	var mu sync.Mutex
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		assert.Equal(t, "/v1/"+string(s), r.URL.Path)
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		assert.NoError(t, proto.UnmarshalOptions{Merge: true}.Unmarshal(body, sent))
	}))
	defer collector.Close()
	export := exportOf(t, map[string]string{
		"OTEL_EXPORTER_OTLP_ENDPOINT": collector.URL, s.variable("OTEL_*_EXPORTER"): "otlp",
		"OTEL_RESOURCE_ATTRIBUTES": "deployment.environment.name=test", "OTEL_SERVICE_NAME": "ours",
	}, metrics)
	work(export)
	require.NoError(t, export.Shutdown(t.Context()))
}

func TestNewExport_SpansNameTheirSender(t *testing.T) {
	var sent tracepb.ExportTraceServiceRequest
	collect(t, tracesSignal, nil, &sent, func(e *Export) {
		_, span := e.Tracer().Start(t.Context(), "work")
		span.End()
	})
	about := map[string]string{}
	for _, kv := range sent.GetResourceSpans()[0].GetResource().GetAttributes() {
		about[kv.GetKey()] = kv.GetValue().GetStringValue()
	}
	assert.Subset(t, about, map[string]string{
		"service.name": "ours", "service.version": "1.2.3", "service.instance.id": "replica-1",
		"deployment.environment.name": "test",
	})
	assert.Equal(t, "work", sent.GetResourceSpans()[0].GetScopeSpans()[0].GetSpans()[0].GetName())
}

func TestNewExport_MetricsHaveTheNamesOfAScrape(t *testing.T) {
	metrics, err := NewMetrics(Options{})
	require.NoError(t, err)
	metrics.ObserveRequest("/v1/heartbeats", http.MethodPost, http.StatusOK, time.Millisecond)
	var sent metricspb.ExportMetricsServiceRequest
	collect(t, metricsSignal, metrics, &sent, func(*Export) {})
	pushed := map[string]bool{}
	for _, scope := range sent.GetResourceMetrics()[0].GetScopeMetrics() {
		for _, metric := range scope.GetMetrics() {
			pushed[metric.GetName()] = true
		}
	}
	assert.Contains(t, pushed, "http_server_request_duration_seconds")
	scraped := assert.HTTPBody(metrics.Handler().ServeHTTP, http.MethodGet, "/metrics", nil)
	assert.ElementsMatch(t, matches(`# TYPE (\w+)`, scraped), slices.Collect(maps.Keys(pushed)))
}

func TestLogger_ExportsWhatTheLocalLevelAllows(t *testing.T) {
	var sent logspb.ExportLogsServiceRequest
	var local bytes.Buffer
	collect(t, logsSignal, nil, &sent, func(e *Export) {
		log := e.Logger(slog.New(slog.NewTextHandler(&local, nil))).With("group", "orders")
		log.Debug("heartbeat")
		log.Info("worker joined")
	})
	records := sent.GetResourceLogs()[0].GetScopeLogs()[0].GetLogRecords()
	require.Len(t, records, 1)
	assert.Equal(t, "worker joined", records[0].GetBody().GetStringValue())
	assert.Equal(t, "orders", records[0].GetAttributes()[0].GetValue().GetStringValue())
	assert.Contains(t, local.String(), "worker joined")
}

func TestNewLogger_RecordsOfATraceNameIt(t *testing.T) {
	tracing := exportOf(t, map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:1"}, nil)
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
