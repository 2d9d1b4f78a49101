package api

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// withAuditInfo marks an operator's request so that it is recorded in the audit log. Without authentication, a request
// counts as an operator's only if no worker may make that call.
func (a *API) withAuditInfo(r *http.Request, operation string) *http.Request {
	call := a.rules[operation]
	if call == nil || !call.Audited() {
		return r
	}
	byOperator := !call.Permits(auth.Worker)
	if p := auth.From(r.Context()); p.Authenticated() {
		byOperator = p.Scope != auth.Worker
	}
	if !byOperator {
		return r
	}
	return author.WithAuthor(r, model.ViaAPI, call.Audit)
}

func (h *handlers) ListAudit(
	ctx context.Context, r apigen.ListAuditRequestObject,
) (apigen.ListAuditResponseObject, error) {
	p := r.Params
	var wrong wire.Fields
	q := query.AuditQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), By: wire.Value(p.By), Address: wire.Value(p.Address),
		Action: wire.Value(p.Action), Name: wire.Value(p.Name), Q: wire.Value(p.Q),
		Since: wrong.Time("/since", restorePlusSign(p.Since)), Until: wrong.Time("/until", restorePlusSign(p.Until)),
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	list, err := h.readerOf(ctx).Audit(q)
	return apigen.ListAudit200JSONResponse{
		Items: mapSlice(list.Items, auditRecord), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func auditRecord(r state.AuditRecord) apigen.AuditRecord {
	return apigen.AuditRecord{
		ID:        r.ID,
		At:        responseTime(r.At),
		By:        orNull(r.By),
		Scope:     orNull(r.Scope),
		Address:   r.Address,
		Via:       string(r.Via),
		UserAgent: orNull(r.UserAgent),
		Action:    r.Action,
		Group:     orNull(r.Group),
		Changes:   mapSlice(r.Changes, auditChange),
	}
}

func auditChange(c model.Change) apigen.AuditChange {
	return apigen.AuditChange{
		Kind: c.Kind, Name: c.Name, Before: objectOrNull(c.Before), After: objectOrNull(c.After), Partial: c.Partial,
		Label: orNull(c.Label),
	}
}

func objectOrNull(text []byte) *json.RawMessage {
	if len(text) == 0 {
		return nil
	}
	return new(json.RawMessage(text))
}
