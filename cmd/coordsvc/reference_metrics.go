//go:build reference

package main

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"

	"github.com/prometheus/common/expfmt"
	prommodel "github.com/prometheus/common/model"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/telemetry"
)

type metricRow struct {
	Name, Type, Help string
	Labels           []string
}

func metricsPage() (any, error) {
	scraped, err := scrape()
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(prommodel.UTF8Validation)
	families, err := parser.TextToMetricFamilies(scraped.Body)
	var rows []metricRow
	for _, name := range slices.Sorted(maps.Keys(families)) {
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") {
			continue
		}
		family := families[name]
		row := metricRow{
			Name: name, Type: strings.ToLower(family.GetType().String()),
			Help: escapeCell(family.GetHelp()),
		}
		for _, label := range family.GetMetric()[0].GetLabel() {
			row.Labels = append(row.Labels, label.GetName())
		}
		rows = append(rows, row)
	}
	return map[string]any{"Metrics": rows}, err
}

// scrape records a value for every metric and returns /metrics. A metric without a value would not show its labels.
func scrape() (*httptest.ResponseRecorder, error) {
	const some = "some"
	m, err := telemetry.NewMetrics(telemetry.Options{})
	if err != nil {
		return nil, err
	}
	m.Shutdown(some)
	m.Actions.Inc(some)
	m.Refusals.Inc(some)
	m.Dropped(some, 1)
	m.Attempt(some, 0)
	m.ObserveRequest(some, http.MethodGet, http.StatusOK, 0)
	s := telemetry.State{
		BusMessages: map[string]uint64{some: 1}, Elections: map[model.ElectionState]int{some: 1},
		Lags: make([]query.Lag, 1), Usages: make([]query.Usage, 1), Limited: query.LimitCounts{{}: {}},
	}
	s.Groups = []query.GroupSummary{{Group: some, Peers: map[model.Status]int{some: 1}}}
	s.Parts = []model.PartHealth{{Name: "bus"}, {Name: "store"}}
	m.ReadState(func() telemetry.State { return s })
	answer := httptest.NewRecorder()
	m.Handler().ServeHTTP(answer, &http.Request{Method: http.MethodGet, URL: new(url.URL)})
	return answer, nil
}
