package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func (h *handlers) PauseSubscription(
	ctx context.Context, r apigen.PauseSubscriptionRequestObject,
) (apigen.PauseSubscriptionResponseObject, error) {
	m, err := pause(r.Body.Reason, r.Body.DurationSeconds)
	if err != nil {
		return nil, err
	}
	p, err := h.service.RemedyOne(ctx, model.SubscriptionKey{Group: r.Group, Subscription: r.Name}, m)
	return apigen.PauseSubscription200JSONResponse(placement(p)), err
}

func pause(reason string, seconds *float64) (model.Remedy, error) {
	m := model.Remedy{Kind: model.RemedyPause, Reason: reason, Length: wire.Duration(wire.Value(seconds))}
	if seconds != nil && *seconds < 1 {
		return m, model.Invalid("/duration_seconds", "must be at least 1; leave it out for a pause without an end")
	}
	return m, nil
}

func (h *handlers) ResumeSubscription(
	ctx context.Context, r apigen.ResumeSubscriptionRequestObject,
) (apigen.ResumeSubscriptionResponseObject, error) {
	k := model.SubscriptionKey{Group: r.Group, Subscription: r.Name}
	p, err := h.service.RemedyOne(ctx, k, model.Remedy{Kind: model.RemedyResume})
	return apigen.ResumeSubscription200JSONResponse(placement(p)), err
}

func (h *handlers) ForceHandover(
	ctx context.Context, r apigen.ForceHandoverRequestObject,
) (apigen.ForceHandoverResponseObject, error) {
	k := model.SubscriptionKey{Group: r.Group, Subscription: r.Name}
	p, err := h.service.RemedyOne(ctx, k, model.Remedy{Kind: model.RemedyForce})
	return apigen.ForceHandover200JSONResponse(placement(p)), err
}

func (h *handlers) PauseSubscriptions(
	ctx context.Context, r apigen.PauseSubscriptionsRequestObject,
) (apigen.PauseSubscriptionsResponseObject, error) {
	m, err := pause(r.Body.Reason, r.Body.DurationSeconds)
	if err != nil {
		return nil, err
	}
	out, err := h.remedy(ctx, r.Group, &apigen.Selection{Subscriptions: r.Body.Subscriptions, All: r.Body.All}, m)
	return apigen.PauseSubscriptions200JSONResponse(out), err
}

func (h *handlers) ResumeSubscriptions(
	ctx context.Context, r apigen.ResumeSubscriptionsRequestObject,
) (apigen.ResumeSubscriptionsResponseObject, error) {
	out, err := h.remedy(ctx, r.Group, r.Body, model.Remedy{Kind: model.RemedyResume})
	return apigen.ResumeSubscriptions200JSONResponse(out), err
}

func (h *handlers) RetrySubscriptions(
	ctx context.Context, r apigen.RetrySubscriptionsRequestObject,
) (apigen.RetrySubscriptionsResponseObject, error) {
	out, err := h.remedy(ctx, r.Group, r.Body, model.Remedy{Kind: model.RemedyRetry})
	return apigen.RetrySubscriptions200JSONResponse(out), err
}

func (h *handlers) RestartSubscriptions(
	ctx context.Context, r apigen.RestartSubscriptionsRequestObject,
) (apigen.RestartSubscriptionsResponseObject, error) {
	out, err := h.remedy(ctx, r.Group, r.Body, model.Remedy{Kind: model.RemedyRestart})
	return apigen.RestartSubscriptions200JSONResponse(out), err
}

func (h *handlers) remedy(
	ctx context.Context, group string, s *apigen.Selection, m model.Remedy,
) (out apigen.Remedied, err error) {
	var names []string
	switch patterns, all := wire.Value(s.Subscriptions), wire.Value(s.All); {
	case all == (len(patterns) > 0):
		err = model.Invalid("/subscriptions", `needs names or ranges. For the whole group, send only "all": true`)
	case all:
		m.InBulk = true
		names, err = h.reader.Names(group)
	default:
		names, err = h.service.ExpandNames(group, patterns)
	}
	if err != nil {
		return out, err
	}
	changed, err := h.service.Remedy(ctx, group, names, m)
	return apigen.Remedied{Changed: orEmpty(changed), Skipped: len(names) - len(changed)}, err
}
