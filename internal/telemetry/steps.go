package telemetry

import (
	"errors"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/coordsvc/coordsvc/internal/query"
)

// stepInstruments describe the steps of each group.
type stepInstruments struct {
	results, late     metric.Int64Observable
	seconds, lateness metric.Float64Observable
}

func newStepInstruments(meter metric.Meter) (s stepInstruments, _ error) {
	var faults [4]error
	s.results, faults[0] = meter.Int64ObservableCounter("coordsvc_steps_total",
		metric.WithDescription("Steps that succeeded, failed or were interrupted, by group and result."))
	s.seconds, faults[1] = meter.Float64ObservableCounter("coordsvc_step_seconds_total",
		metric.WithDescription("Time that successful steps took, by group. It is an estimate if a worker reports steps in batches."))
	s.late, faults[2] = meter.Int64ObservableGauge("coordsvc_steps_late",
		metric.WithDescription("Periodic steps that are at least 5 s late, by group. It counts up to 1,000."))
	s.lateness, faults[3] = meter.Float64ObservableGauge("coordsvc_step_lateness_seconds",
		metric.WithDescription("How late the most delayed periodic step is, by group."))
	return s, errors.Join(faults[:]...)
}

func (s *stepInstruments) observe(o metric.Observer, g *query.GroupSummary) {
	group := attribute.String("group", g.Group)
	results := map[string]int64{"succeeded": g.Steps.Succeeded, "failed": g.Steps.Failed, "cut": g.Steps.Cut}
	for result, n := range results {
		o.ObserveInt64(s.results, n, metric.WithAttributes(group, attribute.String("result", result)))
	}
	o.ObserveFloat64(s.seconds, g.Steps.Seconds, metric.WithAttributes(group))
	o.ObserveInt64(s.late, int64(g.Health.Late.Count), metric.WithAttributes(group))
	o.ObserveFloat64(s.lateness, g.Health.Late.Longest.Seconds(), metric.WithAttributes(group))
}
