package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) GetExplanation(
	_ context.Context, r apigen.GetExplanationRequestObject,
) (apigen.GetExplanationResponseObject, error) {
	sub := wire.Value(r.Params.Subscription)
	e, err := h.reader.Explain(model.SubscriptionKey{Group: r.Group, Subscription: sub})
	return apigen.GetExplanation200JSONResponse{
		Group: r.Group, Subscription: orNull(sub), Summary: e.Summary, WorkerCount: e.WorkerCount,
		Workers: mapSlice(e.Workers, explainedWorker), Next: mapSlice(e.Next, explainedStep),
	}, err
}

func explainedWorker(c query.Candidate) apigen.ExplainedWorker {
	return apigen.ExplainedWorker{
		InstanceID: c.ID, Version: orNull(c.Version), Subscriptions: c.Subscriptions, Objection: orNull(c.Objection),
		Forbids: c.Forbids, Until: timeOrNull(c.Until),
	}
}

func explainedStep(s query.Step) apigen.ExplainedStep {
	return apigen.ExplainedStep{What: s.What, At: timeOrNull(s.At)}
}
