package telemetry

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// scope names the instrumentation in what is exported.
const scope = "github.com/coordsvc/coordsvc"

// TracingOptions identify this process in its traces.
type TracingOptions struct {
	// Version is the service's, Identity this replica's name.
	Version, Identity string
	// Getenv reads the environment that the exporter reads too; nil: tracing is off.
	Getenv func(string) string
	Logger *slog.Logger
}

// Tracing sends spans to an OpenTelemetry collector. A nil one is off and costs nothing.
type Tracing struct {
	provider *sdktrace.TracerProvider
}

// NewTracing reads the OTEL_* environment variables as OpenTelemetry's specification of the SDK and of the OTLP
// exporter has them: endpoint, protocol (http/protobuf or grpc), headers, TLS, sampler, resource attributes, service
// name, limits. It returns nil, tracing being off, where no endpoint is set, OTEL_TRACES_EXPORTER is none or
// OTEL_SDK_DISABLED is true. It ignores a value that it does not support, with a warning.
func NewTracing(ctx context.Context, o TracingOptions) (*Tracing, error) {
	env := environment{o.Getenv}
	if env.off() {
		return nil, nil //nolint:nilnil // off is no error
	}
	log := o.Logger.With("component", "tracing")
	env.choice(log, []string{"otlp"}, "OTEL_TRACES_EXPORTER")
	protocol := env.choice(log, []string{"http/protobuf", "grpc"},
		"OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL")
	exporter, err := newRenewing(ctx, func(ctx context.Context) (sdktrace.SpanExporter, error) {
		return newExporter(ctx, env, protocol)
	})
	if err != nil {
		return nil, err
	}
	about, err := resource.New(ctx,
		resource.WithAttributes(semconv.ServiceName("coordsvc"), semconv.ServiceVersion(o.Version),
			semconv.ServiceInstanceID(o.Identity)),
		resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil {
		log.Warn("ignoring an unsupported setting", "variable", "OTEL_RESOURCE_ATTRIBUTES", "error", err)
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { log.Warn("traces not sent", "error", err) }))
	log.Info("tracing", "endpoint", env.endpoint(), "protocol", protocol,
		"sampler", cmp.Or(env.get("OTEL_TRACES_SAMPLER"), "parentbased_always_on"))
	return &Tracing{
		provider: sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter), sdktrace.WithResource(about)),
	}, nil
}

type environment struct{ get func(string) string }

func (e environment) off() bool {
	return e.get == nil || e.endpoint() == "" || strings.EqualFold(e.get("OTEL_TRACES_EXPORTER"), "none") ||
		strings.EqualFold(e.get("OTEL_SDK_DISABLED"), "true")
}

func (e environment) endpoint() string {
	return cmp.Or(e.get("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"), e.get("OTEL_EXPORTER_OTLP_ENDPOINT"))
}

// choice is the first supported value among some variables, or else the first of supported.
func (e environment) choice(log *slog.Logger, supported []string, variables ...string) string {
	for _, name := range variables {
		switch value := strings.ToLower(strings.TrimSpace(e.get(name))); {
		case slices.Contains(supported, value):
			return value
		case value != "":
			log.Warn("ignoring an unsupported setting", "variable", name, "value", value, "supported", supported)
		}
	}
	return supported[0]
}

func newExporter(ctx context.Context, env environment, protocol string) (sdktrace.SpanExporter, error) {
	var exporter sdktrace.SpanExporter
	var err error
	if protocol == "grpc" {
		exporter, err = otlptracegrpc.New(ctx)
	} else {
		// With this option the exporter has connections of its own, which its successor does not inherit.
		exporter, err = otlptracehttp.New(ctx, otlptracehttp.WithProxy(http.ProxyFromEnvironment))
	}
	if err != nil {
		return nil, fmt.Errorf("send traces to OTEL_EXPORTER_OTLP_ENDPOINT %q: %w", env.endpoint(), err)
	}
	return exporter, nil
}

// Tracer records spans; nil while tracing is off.
func (t *Tracing) Tracer() trace.Tracer {
	if t == nil {
		return nil
	}
	return t.provider.Tracer(scope)
}

// Shutdown sends what waits.
func (t *Tracing) Shutdown(ctx context.Context) error {
	if t == nil {
		return nil
	}
	return t.provider.Shutdown(ctx)
}
