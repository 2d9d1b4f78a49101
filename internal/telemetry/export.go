package telemetry

import (
	"context"
	"fmt"
	"log/slog"

	"go.opentelemetry.io/contrib/bridges/otelslog"
	promBridge "go.opentelemetry.io/contrib/bridges/prometheus"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sync/errgroup"
)

// ExportOptions identify this process in what it sends.
type ExportOptions struct {
	// Version is the service's, Identity this replica's name.
	Version, Identity string
	// Getenv reads the environment that the exporters read too. If it is nil, nothing is sent.
	Getenv  func(string) string
	Logger  *slog.Logger
	Metrics *Metrics
}

// Export sends traces, metrics and logs to an OpenTelemetry collector. A signal that is off costs nothing.
type Export struct {
	traces  *sdktrace.TracerProvider
	metrics *sdkmetric.MeterProvider
	logs    *sdklog.LoggerProvider
}

// NewExport reads the OTEL_* variables of OpenTelemetry's specification. It warns of each one that it ignores.
func NewExport(ctx context.Context, o ExportOptions) (*Export, error) {
	e := &Export{}
	if o.Getenv == nil {
		return e, nil
	}
	env := &environment{get: o.Getenv, log: o.Logger.With("component", "telemetry")}
	destinations := env.destinations()
	if len(destinations) == 0 {
		return e, nil
	}
	env.logSDKErrors()
	about, err := resource.New(ctx,
		resource.WithAttributes(semconv.ServiceName("coordsvc"), semconv.ServiceVersion(o.Version),
			semconv.ServiceInstanceID(o.Identity)),
		resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil {
		env.ignore("OTEL_RESOURCE_ATTRIBUTES", err.Error())
	}
	for _, to := range destinations {
		if err := e.start(ctx, to, about, o.Metrics); err != nil {
			return e, fmt.Errorf("send %s to %q: %w", to.signal, to.shownEndpoint(), err)
		}
		env.log.Info("sending telemetry", "signal", to.signal, "endpoint", to.shownEndpoint(), "protocol", to.protocol)
	}
	return e, nil
}

func (e *Export) start(ctx context.Context, to destination, about *resource.Resource, m *Metrics) error {
	switch to.signal {
	case tracesSignal:
		exporter, err := newRenewing(ctx, to, newSpanExporter)
		if err != nil {
			return err
		}
		e.traces = sdktrace.NewTracerProvider(sdktrace.WithBatcher(spanExporter{exporter}),
			sdktrace.WithResource(about))
	case metricsSignal:
		exporter, err := newRenewing(ctx, to, newMetricExporter)
		if err != nil {
			return err
		}
		// Reading the registry of /metrics keeps the names and labels the same in both.
		registry := sdkmetric.WithProducer(promBridge.NewMetricProducer(promBridge.WithGatherer(m.registry)))
		e.metrics = sdkmetric.NewMeterProvider(sdkmetric.WithResource(about),
			sdkmetric.WithReader(sdkmetric.NewPeriodicReader(metricExporter{exporter}, registry)))
	case logsSignal:
		exporter, err := newRenewing(ctx, to, newLogExporter)
		if err != nil {
			return err
		}
		e.logs = sdklog.NewLoggerProvider(sdklog.WithResource(about),
			sdklog.WithProcessor(sdklog.NewBatchProcessor(logExporter{exporter})))
	}
	return nil
}

// Tracer returns nil if traces are off.
func (e *Export) Tracer() trace.Tracer {
	if e.traces == nil {
		return nil
	}
	return e.traces.Tracer(scopeName)
}

// Logger returns a logger that writes to local. If logs are on, it also exports the same records.
func (e *Export) Logger(local *slog.Logger) *slog.Logger {
	if e.logs == nil {
		return local
	}
	exported := otelslog.NewHandler(scopeName, otelslog.WithLoggerProvider(e.logs))
	return slog.New(sharedLevelHandler{slog.NewMultiHandler(local.Handler(), exported), local.Handler()})
}

// Shutdown sends what is still queued.
func (e *Export) Shutdown(ctx context.Context) error {
	var all errgroup.Group
	if e.traces != nil {
		all.Go(func() error { return e.traces.Shutdown(ctx) })
	}
	if e.metrics != nil {
		all.Go(func() error { return e.metrics.Shutdown(ctx) })
	}
	if e.logs != nil {
		all.Go(func() error { return e.logs.Shutdown(ctx) })
	}
	return all.Wait()
}
