package web

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const lagsShown = 10

// lagTable renders the table of the subscriptions with the largest lag. plot may be nil.
func (p *screen) lagTable(plot node) node {
	lags := slices.DeleteFunc(
		slices.Clone(p.Reader.Lags(p.group(), lagsShown)),
		func(l query.Lag) bool { return l.BehindSeconds <= 0 },
	)
	t := tableExcerpt(p, "behind", "Furthest behind",
		lagColumns(), listOf(lags, lagsShown),
		func(l *query.Lag) views.Row {
			return row(
				elementID("g", l.Group, l.InstanceID, l.Subscription),
				all(p.subscriptionLink(l.Group, l.Subscription), p.inGroup(l.Group)),
				behindText(l.BehindSeconds),
				sparkNode(
					curve(l.Curve),
				),
				when(l.HasPosition, l.Position, subline(p.stalled(l))),
				p.peerLink(l.Group, l.InstanceID),
			)
		})
	t.Form = plot
	return when(len(lags) > 0 || plot != nil, t.ifEmpty("Nothing is behind now."))
}

// lagPlot draws a group's largest lag in each minute of the last hour. It is nil if nothing was behind.
func (p *screen) lagPlot(group string) node {
	var values []float32
	var limit float32
	for _, m := range p.Reader.LastHour(group) {
		values = append(values, pick(m.Level == health.Unknown, unknownValue, m.BehindSeconds))
		limit = max(limit, m.BehindSeconds)
	}
	return when(limit > 0, block("plot", sparkNode(curve(values)), block("axis", span("", "1 h ago"),
		span("", textf("at most {} behind", behindText(float64(limit)))), span("", "now"))))
}

func lagColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Behind", Width: views.WidthStatus},
		{Name: "Trend", Width: views.WidthSparkline, Wide: true},
		{Name: "Position", Width: views.WidthWhen},
		{Name: "Worker", Width: views.WidthFate, Wide: true},
	}
}

func (m renderTime) stalled(l *query.Lag) node {
	return when(l.Stalled, span("late", textf("stalled for {}", m.age(l.AdvancedAt))))
}
