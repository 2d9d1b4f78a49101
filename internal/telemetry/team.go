package telemetry

import (
	"context"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// TeamHandler serves /metrics from the state of one team's groups. Filtering the service's own series would lose the
// groups that are summed up as "other".
func (m *Metrics) TeamHandler(s State) http.Handler {
	return m.handlerFor(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		registry := prometheus.NewRegistry()
		provider, err := providerFor(registry)
		if err != nil {
			return nil, err
		}
		defer provider.Shutdown(context.Background()) //nolint:errcheck // it has nothing to flush
		var own gauges
		own.source.Store(new(func() State { return s }))
		if err := own.instrument(provider.Meter(scopeName)); err != nil {
			return nil, err
		}
		families, err := registry.Gather()
		return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return !isForTeams(f) }), err
	}))
}

// isForTeams reports whether a team may see a metric. That includes coordsvc_leader, which explains why a standby has
// no series for groups.
func isForTeams(f *dto.MetricFamily) bool {
	isGroup := func(l *dto.LabelPair) bool { return l.GetName() == "group" }
	return f.GetName() == "coordsvc_leader" || slices.ContainsFunc(f.GetMetric()[0].GetLabel(), isGroup)
}
