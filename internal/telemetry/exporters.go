package telemetry

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// WithProxy gives each HTTP exporter its own connections, so that
// a replacement does not inherit a dead one.

func newSpanExporter(ctx context.Context, protocol string) (sdktrace.SpanExporter, error) {
	if protocol == overGRPC {
		return otlptracegrpc.New(ctx)
	}
	return otlptracehttp.New(ctx, otlptracehttp.WithProxy(http.ProxyFromEnvironment))
}

func newMetricExporter(ctx context.Context, protocol string) (sdkmetric.Exporter, error) {
	if protocol == overGRPC {
		return otlpmetricgrpc.New(ctx)
	}
	return otlpmetrichttp.New(ctx, otlpmetrichttp.WithProxy(http.ProxyFromEnvironment))
}

func newLogExporter(ctx context.Context, protocol string) (sdklog.Exporter, error) {
	if protocol == overGRPC {
		return otlploggrpc.New(ctx)
	}
	return otlploghttp.New(ctx, otlploghttp.WithProxy(http.ProxyFromEnvironment))
}

type spanExporter struct {
	*renewing[sdktrace.SpanExporter]
}

// ExportSpans implements sdktrace.SpanExporter.
func (r spanExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	return r.use(ctx, func(e sdktrace.SpanExporter) error { return e.ExportSpans(ctx, spans) })
}

type logExporter struct{ *renewing[sdklog.Exporter] }

// Export implements sdklog.Exporter.
func (r logExporter) Export(ctx context.Context, records []sdklog.Record) error {
	return r.use(ctx, func(e sdklog.Exporter) error { return e.Export(ctx, records) })
}

type metricExporter struct{ *renewing[sdkmetric.Exporter] }

// Export implements sdkmetric.Exporter.
func (r metricExporter) Export(ctx context.Context, metrics *metricdata.ResourceMetrics) error {
	return r.use(ctx, func(e sdkmetric.Exporter) error { return e.Export(ctx, metrics) })
}

// Temporality implements sdkmetric.Exporter.
func (metricExporter) Temporality(kind sdkmetric.InstrumentKind) metricdata.Temporality {
	return sdkmetric.DefaultTemporalitySelector(kind)
}

// Aggregation implements sdkmetric.Exporter.
func (metricExporter) Aggregation(kind sdkmetric.InstrumentKind) sdkmetric.Aggregation {
	return sdkmetric.DefaultAggregationSelector(kind)
}
