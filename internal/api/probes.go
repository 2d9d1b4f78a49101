package api

import (
	"context"
	"errors"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
)

var errStuck = errors.New("the writer is stuck")

func (h *handlers) GetLivez(context.Context, apigen.GetLivezRequestObject) (apigen.GetLivezResponseObject, error) {
	if h.service.Stuck() {
		return nil, errStuck
	}
	return apigen.GetLivez200JSONResponse{Status: apigen.Ok}, nil
}

func (h *handlers) GetHealthz(
	context.Context, apigen.GetHealthzRequestObject,
) (apigen.GetHealthzResponseObject, error) {
	if h.service.Stuck() {
		return nil, errStuck
	}
	return apigen.GetHealthz200JSONResponse{Status: apigen.Ok}, nil
}

// GetReadyz reports whether this replica should get traffic. An unavailable dependency does not make it unready,
// because it still serves what it can. The reasons name addresses, so only an authenticated caller gets them.
func (h *handlers) GetReadyz(
	ctx context.Context, r apigen.GetReadyzRequestObject,
) (apigen.GetReadyzResponseObject, error) {
	ready, reasons := h.opts.Ready()
	out := apigen.Readiness{Ready: ready, Reasons: append([]string{}, reasons...)}
	parts := h.service.Health()
	caller := auth.From(ctx)
	if caller.Team().Restricted() {
		parts = model.WithoutReasons(parts)
	}
	for _, p := range parts {
		switch {
		case p.Ready:
		case caller.Scope.Valid():
			out.Reasons = append(out.Reasons, p.Name+": "+p.Reason)
		default:
			out.Reasons = append(out.Reasons, p.Name+": not ready; ?verbose with a token shows the cause")
		}
	}
	if v := r.Params.Verbose; v != nil && *v != "false" && *v != "0" {
		shownParts := mapSlice(parts, part)
		out.Parts = &shownParts
	}
	if !ready {
		return apigen.GetReadyz503JSONResponse{
			Body: out, Headers: apigen.GetReadyz503ResponseHeaders{RetryAfter: new(1)},
		}, nil
	}
	return apigen.GetReadyz200JSONResponse(out), nil
}
