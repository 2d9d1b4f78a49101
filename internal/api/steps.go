package api

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) PostResults(
	ctx context.Context, r apigen.PostResultsRequestObject,
) (apigen.PostResultsResponseObject, error) {
	var wrong wire.Fields
	peer := model.PeerKey{Group: wrong.Group(r.Body.Group), InstanceID: r.Body.InstanceID}
	who := model.Saver{PeerKey: peer, Follows: wire.Value(r.Body.Follows)}
	wrong.Require("/checkpoints", r.Body.Checkpoints != nil)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	done, err := h.service.SaveResults(ctx, who, mapSlice(r.Body.Checkpoints, saveOf))
	return apigen.PostResults200JSONResponse{
		Saved: mapSlice(done.Receipts, receipt), CheckpointWaitSeconds: orNull(done.Wait.Seconds()),
		GatherSeconds: orNull(done.Gather.Seconds()),
	}, err
}

func saveOf(s apigen.CheckpointSave) model.Save {
	id := model.SaveID{Subscription: s.Subscription, Token: s.FencingToken, Sequence: s.Sequence}
	return model.Save{SaveID: id, JSON: s.JSON, StepAgeSeconds: s.StepAgeSeconds, Step: optional(s.Step, reportOf)}
}

func reportOf(s apigen.StepReport) model.StepReport {
	return model.StepReport{
		EverySeconds: wire.Value(s.EverySeconds), TimeoutSeconds: wire.Value(s.TimeoutSeconds),
		DueInSeconds: s.DueInSeconds, Succeeded: wire.Value(s.Succeeded),
		SuccessAgeSeconds: wire.Value(s.SuccessAgeSeconds), DurationSeconds: wire.Value(s.DurationSeconds),
		Failed: wire.Value(s.Failed), Errors: wire.Value(s.Errors), Error: wire.Value(s.Error),
		ErrorAgeSeconds: wire.Value(s.ErrorAgeSeconds), ExtraStep: wire.Value(s.ExtraStep),
		StopInSeconds: s.StopInSeconds, CutBy: wire.Value(s.CutBy),
	}
}

func (h *handlers) RunSteps(
	ctx context.Context, r apigen.RunStepsRequestObject,
) (apigen.RunStepsResponseObject, error) {
	out, err := h.remedy(ctx, r.Group, r.Body, model.Remedy{Kind: model.RemedyRun})
	return apigen.RunSteps200JSONResponse(out), err
}

func grantedStep(s *model.Schedule, now time.Time) *apigen.GrantedStep {
	if s == nil {
		return nil
	}
	out := &apigen.GrantedStep{EverySeconds: s.Every.Seconds(), Errors: s.Errors}
	if !s.DueAt.IsZero() {
		out.DueInSeconds = new(s.DueAt.Sub(now).Seconds())
	}
	return out
}

func stepBody(p *query.Placement) *apigen.Step {
	s := p.Step
	if s == nil {
		return nil
	}
	out := &apigen.Step{
		EverySeconds: s.Every.Seconds(), DueAt: timeOrNull(s.DueAt), LateSeconds: p.Late.Seconds(),
		NotRunYet: s.NotRunYet, RunRequested: p.ExtraStep != 0, SucceededAt: timeOrNull(s.SucceededAt),
		Errors: s.Errors, Error: orNull(s.Error), ErrorAt: timeOrNull(s.ErrorAt),
	}
	if out.SucceededAt != nil {
		out.DurationSeconds = new(s.Took.Seconds())
	}
	return out
}
