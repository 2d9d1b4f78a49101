package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

func accountLabels(a model.UsageKey) []attribute.KeyValue {
	return []attribute.KeyValue{attribute.String("group", a.Group), attribute.String("resource", string(a.Resource))}
}

func showShares(s *State, show observeFunc) {
	for _, share := range s.Usages {
		show(int64(share.Amount), accountLabels(share.UsageKey)...)
	}
}

func observeLimited(o metric.Observer, counter metric.Int64Observable, counts query.LimitCounts) {
	for limited, count := range counts {
		action := "trimmed"
		if limited.Refused {
			action = "refused"
		}
		labels := append(accountLabels(limited.UsageKey), attribute.String("action", action))
		o.ObserveInt64(counter, int64(count.Times), metric.WithAttributes(labels...))
	}
}
