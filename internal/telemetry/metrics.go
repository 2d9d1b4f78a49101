package telemetry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/otlptranslator"
	"go.opentelemetry.io/otel/attribute"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/metric"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
)

const scopeName = "github.com/coordsvc/coordsvc"

// Options configure the metrics.
type Options struct {
	// Version, Revision and GoVersion label coordsvc_build_info.
	Version   string
	Revision  string
	GoVersion string
	// Scheme is the listener's scheme. The default is http.
	Scheme string
	// DropReasons, RefusalReasons and AttemptOutcomes are shown as 0 before their first count.
	DropReasons     []string
	RefusalReasons  []string
	AttemptOutcomes []string
	Logger          *slog.Logger
}

// Metrics records the service's metrics. All methods are safe for concurrent use.
type Metrics struct {
	provider *sdkmetric.MeterProvider
	registry *prometheus.Registry
	logger   *slog.Logger

	counters
	durations
	gauges gauges
}

// NewMetrics creates the instruments, and the Prometheus registry that exposes them.
func NewMetrics(o Options) (*Metrics, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	m := &Metrics{registry: prometheus.NewRegistry(), logger: o.Logger.With("component", "telemetry")}
	m.instrumentDurations(cmp.Or(o.Scheme, "http"))
	if err := m.start(o); err != nil {
		return nil, fmt.Errorf("set up metrics: %w", err)
	}
	return m, nil
}

func providerFor(registry *prometheus.Registry) (*sdkmetric.MeterProvider, error) {
	// The names are already in Prometheus's form, so the exporter must not translate them.
	exporter, err := otelprometheus.New(
		otelprometheus.WithRegisterer(registry),
		otelprometheus.WithTranslationStrategy(otlptranslator.NoTranslation),
		otelprometheus.WithoutScopeInfo(), otelprometheus.WithoutTargetInfo())
	if err != nil {
		return nil, err
	}
	return sdkmetric.NewMeterProvider(sdkmetric.WithReader(exporter)), nil
}

func (m *Metrics) start(o Options) (err error) {
	if m.provider, err = providerFor(m.registry); err != nil {
		return err
	}
	meter := m.provider.Meter(scopeName)
	return errors.Join(
		m.instrumentCounters(meter, &o), m.instrumentHeartbeats(),
		m.gauges.instrument(meter), instrumentBuild(meter, &o),
		m.registry.Register(collectors.NewGoCollector()),
		m.registry.Register(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})))
}

func instrumentBuild(meter metric.Meter, o *Options) error {
	build := metric.WithAttributes(attribute.String("version", o.Version),
		attribute.String("revision", o.Revision), attribute.String("go_version", o.GoVersion))
	_, err := meter.Int64ObservableGauge("coordsvc_build_info",
		metric.WithDescription("Always 1; the labels identify the build."),
		metric.WithInt64Callback(func(_ context.Context, obs metric.Int64Observer) error {
			obs.Observe(1, build)
			return nil
		}))
	return err
}

// ReadState sets the function from which the gauges read. Until then, they are absent.
func (m *Metrics) ReadState(source func() State) { m.gauges.source.Store(&source) }

// Handler serves /metrics.
func (m *Metrics) Handler() http.Handler { return m.handlerFor(m.registry) }

func (m *Metrics) handlerFor(source prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(source, promhttp.HandlerOpts{
		ErrorLog: promLog{m.logger}, ErrorHandling: promhttp.HTTPErrorOnError,
		EnableOpenMetrics: true, MaxRequestsInFlight: 4,
	})
}

type promLog struct{ logger *slog.Logger }

// Println implements promhttp.Logger.
func (l promLog) Println(v ...any) {
	l.logger.Error("metrics cannot be shown", "error", fmt.Sprint(v...))
}

// Close shuts the meter provider down.
func (m *Metrics) Close(ctx context.Context) error {
	if err := m.provider.Shutdown(ctx); err != nil {
		return fmt.Errorf("shut metrics down: %w", err)
	}
	return nil
}
