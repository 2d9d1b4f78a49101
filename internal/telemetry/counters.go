package telemetry

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Counter adds n to a counter metric, under one label value. The values must come from a fixed set.
type Counter func(value string, n int)

// Inc adds one.
func (c Counter) Inc(value string) { c(value, 1) }

type counters struct {
	// Actions counts the objects that were changed, by dashboard action. Refusals counts rejected requests, by one of
	// auth.RefusalReasons.
	Actions, Refusals Counter

	shutdowns, pauses, claims, acquires, events, attempts, silenced, forwarded, dropped Counter

	heartbeats *prometheus.CounterVec
	// accepted caches the series of accepted heartbeats, which saves a label lookup on the hot path.
	accepted map[model.Transport]prometheus.Counter
}

func (m *Metrics) instrumentCounters(meter metric.Meter, o *Options) (faults error) {
	// The preset label values start at 0, because an alert on an increase would miss the first count of a new series.
	counter := func(name, help, label string, presets ...string) Counter {
		c, err := meter.Int64Counter(name, metric.WithDescription(help))
		faults = errors.Join(faults, err)
		if label == "" {
			c.Add(context.Background(), 0)
			return func(_ string, n int) { c.Add(context.Background(), int64(n)) }
		}
		add := func(value string, n int) {
			c.Add(context.Background(), int64(n), metric.WithAttributes(attribute.String(label, value)))
		}
		for _, value := range presets {
			add(value, 0)
		}
		return add
	}
	m.shutdowns = counter("coordsvc_shutdowns_total", "Shutdown notifications received, by outcome.", "outcome")
	m.pauses = counter("coordsvc_own_pauses_total",
		"Times that the coordsvc process was frozen, as by a VM pause.", "")
	m.claims = counter("coordsvc_claims_total", "Claims granted.", "")
	m.acquires = counter("coordsvc_election_acquires_total", "Requests to acquire an election, by result.", "result",
		"won", "renewed", "lost", "refused")
	m.events = counter("coordsvc_events_total", "Events emitted, by type.", "type")
	m.attempts = counter("coordsvc_webhook_attempts_total", "Webhook delivery attempts, by outcome.", "outcome",
		o.AttemptOutcomes...)
	m.silenced = counter("coordsvc_deliveries_silenced_total",
		"Webhook deliveries that were not made because of a silence.", "")
	m.Actions = counter("coordsvc_dashboard_actions_total",
		"Objects changed on the dashboard, by action.", "action")
	m.Refusals = counter("coordsvc_requests_refused_total",
		"Requests refused for missing credentials or permissions, by reason.", "reason", o.RefusalReasons...)
	m.forwarded = counter("coordsvc_passed_on_total",
		"Requests forwarded to the leader, by result.", "result", "answered", "refused")
	m.dropped = counter("coordsvc_dropped_total", "Requests and messages refused or dropped at a limit, by reason.", "reason",
		o.DropReasons...)
	for _, t := range model.EventTypes() {
		m.events(string(t), 0)
	}
	return faults
}

func (m *Metrics) instrumentHeartbeats() error {
	all := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "coordsvc_heartbeats_total", Help: "Heartbeats received. The label entrance is http or bus.",
	}, []string{"outcome", "entrance"})
	for _, outcome := range []string{"accepted", "ignored_older", "ignored_stale", "rejoined", "rejected"} {
		all.WithLabelValues(outcome, string(model.TransportHTTP))
		all.WithLabelValues(outcome, string(model.TransportBus))
	}
	m.heartbeats = all
	m.accepted = map[model.Transport]prometheus.Counter{}
	for _, entrance := range []model.Transport{model.TransportHTTP, model.TransportBus} {
		m.accepted[entrance] = all.WithLabelValues(string(model.OutcomeAccepted), string(entrance))
	}
	return m.registry.Register(all)
}

// Heartbeat implements ports.Metrics.
func (m *Metrics) Heartbeat(outcome model.Outcome, entrance model.Transport) {
	if accepted := m.accepted[entrance]; accepted != nil && outcome == model.OutcomeAccepted {
		accepted.Inc()
		return
	}
	m.heartbeats.WithLabelValues(string(outcome), string(entrance)).Inc()
}

// Shutdown implements ports.Metrics.
func (m *Metrics) Shutdown(outcome model.Outcome) { m.shutdowns.Inc(string(outcome)) }

// ClaimGranted implements ports.Metrics.
func (m *Metrics) ClaimGranted() { m.claims.Inc("") }

// Acquire implements ports.Metrics.
func (m *Metrics) Acquire(result string) { m.acquires.Inc(result) }

// Event implements ports.Metrics.
func (m *Metrics) Event(t model.EventType) { m.events.Inc(string(t)) }

// Paused implements ports.Metrics.
func (m *Metrics) Paused() { m.pauses.Inc("") }

// Silenced implements ports.Metrics.
func (m *Metrics) Silenced(deliveries int) { m.silenced("", deliveries) }

// Dropped implements ports.Metrics and webhook.Metrics.
func (m *Metrics) Dropped(reason string, n int) { m.dropped(reason, n) }

// Forwarded counts a request that was forwarded to the leader.
func (m *Metrics) Forwarded(answered bool) {
	m.forwarded.Inc(map[bool]string{true: "answered", false: "refused"}[answered])
}
