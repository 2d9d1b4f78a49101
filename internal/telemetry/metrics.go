package telemetry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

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
	// Scheme is what the service listens with (http).
	Scheme string
	// EventTypes, DropReasons, RefusalReasons and AttemptOutcomes are shown as 0 before their first count.
	EventTypes      []string
	DropReasons     []string
	RefusalReasons  []string
	AttemptOutcomes []string
	Logger          *slog.Logger
	Now             func() time.Time
}

// Metrics counts what the service does. All methods are safe for concurrent use.
type Metrics struct {
	provider *sdkmetric.MeterProvider
	registry *prometheus.Registry
	logger   *slog.Logger

	counters  counters
	durations durations
	gauges    gauges
}

// NewMetrics makes the instruments and the registry they are shown from.
func NewMetrics(o Options) (*Metrics, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	m := &Metrics{
		registry: prometheus.NewRegistry(), logger: o.Logger.With("component", "telemetry"),
		durations: durations{scheme: cmp.Or(o.Scheme, "http"), start: o.Now(), now: o.Now},
	}
	m.counters.begin(&o)
	if err := m.start(o); err != nil {
		return nil, fmt.Errorf("set up metrics: %w", err)
	}
	return m, nil
}

func (m *Metrics) start(o Options) error {
	// The names are written out as Prometheus wants them; no translation may touch them.
	exporter, err := otelprometheus.New(
		otelprometheus.WithRegisterer(m.registry), otelprometheus.WithProducer(&m.durations),
		otelprometheus.WithTranslationStrategy(otlptranslator.NoTranslation),
		otelprometheus.WithoutScopeInfo(), otelprometheus.WithoutTargetInfo())
	if err != nil {
		return err
	}
	m.provider = sdkmetric.NewMeterProvider(sdkmetric.WithReader(exporter))
	meter := m.provider.Meter(scopeName)
	return errors.Join(
		m.counters.instrument(meter), m.gauges.instrument(meter), instrumentBuild(meter, &o),
		m.registry.Register(collectors.NewGoCollector()),
		m.registry.Register(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})))
}

func instrumentBuild(meter metric.Meter, o *Options) error {
	build := metric.WithAttributes(attribute.String("version", o.Version),
		attribute.String("revision", o.Revision), attribute.String("go_version", o.GoVersion))
	_, err := meter.Int64ObservableGauge("coordsvc_build_info",
		metric.WithDescription("Always 1; the labels tell which build this is."),
		metric.WithInt64Callback(func(_ context.Context, obs metric.Int64Observer) error {
			obs.Observe(1, build)
			return nil
		}))
	return err
}

// ReadState sets where the gauges read from; until then they are absent.
func (m *Metrics) ReadState(source func() State) { m.gauges.source.Store(&source) }

// Heartbeats counts n heartbeats of one outcome that came through one entrance.
func (m *Metrics) Heartbeats(outcome, entrance string, n int) {
	m.counters.heartbeats.add(outcome, entrance, int64(n))
}

// ClaimGranted counts a claim.
func (m *Metrics) ClaimGranted() { m.counters.claims.Add(1) }

// ElectionAcquire counts a request to acquire an election.
func (m *Metrics) ElectionAcquire(result string) { m.counters.acquires.add(result, 1) }

// PassedOn counts a request that was passed on to the replica that leads.
func (m *Metrics) PassedOn(answered bool) {
	result := "refused"
	if answered {
		result = "answered"
	}
	m.counters.passedOn.add(result, 1)
}

// EventRaised counts an event.
func (m *Metrics) EventRaised(eventType string) { m.counters.events.add(eventType, 1) }

// ShutdownReceived counts a shutdown notification.
func (m *Metrics) ShutdownReceived(outcome string) { m.counters.shutdowns.add(outcome, 1) }

// PauseMadeUpFor counts an interruption of the service's own observation.
func (m *Metrics) PauseMadeUpFor() { m.counters.pauses.Add(1) }

// WebhookAttempt counts an attempt at a delivery.
func (m *Metrics) WebhookAttempt(outcome string, took time.Duration) {
	m.counters.attempts.add(outcome, 1)
	m.durations.attempts.record(took)
}

// WebhookFirstAttempt records how long after its event a delivery was attempted first.
func (m *Metrics) WebhookFirstAttempt(delay time.Duration) { m.durations.firstAttempts.record(delay) }

// Dropped counts what was refused or dropped at a limit.
func (m *Metrics) Dropped(reason string, n int) { m.counters.dropped.add(reason, int64(n)) }

// DeliveriesSilenced counts deliveries that were not made because of a silence.
func (m *Metrics) DeliveriesSilenced(n int) { m.counters.silenced.Add(int64(n)) }

// DashboardAction counts what somebody did on the dashboard.
func (m *Metrics) DashboardAction(action string, objects int) {
	m.counters.actions.add(action, int64(objects))
}

// Refused counts a request that was refused for want of credentials or rights.
func (m *Metrics) Refused(reason string) { m.counters.refusals.add(reason, 1) }

// CommitTook records how long a durable commit took.
func (m *Metrics) CommitTook(d time.Duration) { m.durations.commits.record(d) }

// RequestTook records one answered request. Route is the pattern that matched, never the path of the request.
func (m *Metrics) RequestTook(route, method string, status int, d time.Duration) {
	m.durations.request(route, method, status, d)
}

// Handler serves /metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{
		ErrorLog: promLog{m.logger}, ErrorHandling: promhttp.HTTPErrorOnError,
		EnableOpenMetrics: true, MaxRequestsInFlight: 4,
	})
}

type promLog struct{ logger *slog.Logger }

// Println implements promhttp.Logger.
func (l promLog) Println(v ...any) {
	l.logger.Error("metrics cannot be shown", "error", fmt.Sprint(v...))
}

// Shutdown ends the metrics; a later scrape shows nothing of ours.
func (m *Metrics) Shutdown(ctx context.Context) error {
	if err := m.provider.Shutdown(ctx); err != nil {
		return fmt.Errorf("shut metrics down: %w", err)
	}
	return nil
}
