package coordinator

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// traceparent returns the W3C traceparent of the span in ctx, or "" if it is not sampled. Events carry it, so that
// their webhooks join the same trace.
func traceparent(ctx context.Context) string {
	if !trace.SpanContextFromContext(ctx).IsSampled() {
		return ""
	}
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, carrier)
	return carrier["traceparent"]
}

// problemTracer starts traces for crashes, failed runs and alarms, which do not result from any traced request. Only
// the ledger's writer uses it.
type problemTracer struct {
	tracer trace.Tracer
	// entry is the number of the ledger entry to which the traces in byWorker belong.
	entry    uint64
	byWorker map[string]string
}

// traceOf returns the traceparent for an event, or "". A worker's events in one ledger entry share a trace.
func (t *problemTracer) traceOf(d *state.Draft, e *model.Event) string {
	if t.entry != d.Number {
		t.entry = d.Number
		t.byWorker = nil
	}
	if len(t.byWorker) == 0 && !isProblemEvent(e) {
		return ""
	}
	worker := state.Name(e.Data.Group, e.Data.InstanceID)
	if parent, begun := t.byWorker[worker]; begun || !isProblemEvent(e) {
		return parent
	}
	ctx, span := t.tracer.Start(context.Background(), string(e.Type), trace.WithAttributes(
		attribute.String("coordsvc.event_id", e.ID), attribute.String("coordsvc.group", e.Data.Group),
		attribute.String("coordsvc.instance_id", e.Data.InstanceID)))
	defer span.End()
	if t.byWorker == nil {
		t.byWorker = map[string]string{}
	}
	t.byWorker[worker] = traceparent(ctx)
	return t.byWorker[worker]
}

func isProblemEvent(e *model.Event) bool {
	isCrash := e.Type == model.EventPeerStale ||
		e.Type == model.EventOrphanDetected && e.Data.Cause == model.StatusStale
	return isCrash || e.Type == model.EventRunFailed || notify.RaisesAlarm(e.Type)
}
