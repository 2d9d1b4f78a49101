package api

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func (h *handlers) PutMember(
	ctx context.Context, r apigen.PutMemberRequestObject,
) (apigen.PutMemberResponseObject, error) {
	var wrong wire.Fields
	m := model.Member{Subscription: r.Name}
	if r.Body != nil {
		m.Config = readConfig(&wrong, "/config", r.Body.Config)
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	counts, err := h.service.PutMember(ctx, r.Group, m)
	return apigen.PutMember200JSONResponse(counts), err
}

func (h *handlers) DeleteMember(
	ctx context.Context, r apigen.DeleteMemberRequestObject,
) (apigen.DeleteMemberResponseObject, error) {
	k := model.SubscriptionKey{Group: r.Group, Subscription: r.Name}
	if err := h.protectDeclaredJobs(ctx, r.Group, r.Name); err != nil {
		return nil, err
	}
	return apigen.DeleteMember204Response{}, h.service.RemoveMember(ctx, k)
}

func (h *handlers) EditMembers(
	ctx context.Context, r apigen.EditMembersRequestObject,
) (apigen.EditMembersResponseObject, error) {
	var wrong wire.Fields
	if r.Body.Put == nil && r.Body.Remove == nil {
		wrong.Add("/put", "or /remove is required")
	}
	e := model.MemberEdit{Remove: wire.Value(r.Body.Remove)}
	for i, m := range wire.Value(r.Body.Put) {
		config := readConfig(&wrong, "/put/"+strconv.Itoa(i)+"/config", m.Config)
		e.Put = append(e.Put, model.Member{Subscription: m.Subscription, Config: config})
	}
	if err := cmp.Or(wrong.Err(), h.protectDeclaredJobs(ctx, r.Group, e.Remove...)); err != nil {
		return nil, err
	}
	counts, err := h.service.EditMembers(ctx, r.Group, e)
	return apigen.EditMembers200JSONResponse(counts), err
}

// protectDeclaredJobs keeps a token that may only edit members from changing the workload.
func (h *handlers) protectDeclaredJobs(ctx context.Context, group string, removed ...string) error {
	if who := auth.From(ctx).For(auth.Operator); who.Scope.Allows(auth.Operator) && who.Team().Has(group) {
		return nil
	}
	w, _ := h.reader.Workload(group) // a group without one declares no job
	for _, name := range removed {
		if w.Jobs[name] > 0 {
			return model.Invalid("/remove", "has the declared job "+name+", which only an operator's token may retire")
		}
	}
	return nil
}

func (h *handlers) ListMembers(
	_ context.Context, r apigen.ListMembersRequestObject,
) (apigen.ListMembersResponseObject, error) {
	if r.Group == "" { // an empty group would select all groups
		return nil, model.Invalid("/group", "is empty")
	}
	list, err := h.reader.Members(r.Group, wire.Value(r.Params.Prefix), page(r.Params.Limit, r.Params.Cursor))
	return apigen.ListMembers200JSONResponse{
		Items: mapSlice(list.Items, func(m model.Member) apigen.Member {
			return apigen.Member{Subscription: m.Subscription, Config: configBody(m.Config)}
		}),
		NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

// readConfig returns a member's JSON config in canonical form, so that only a real change restarts its subscription.
// Numbers stay as they were written, because rounding would change large ones.
func readConfig(wrong *wire.Fields, pointer string, raw *jsontext.Value) string {
	if raw == nil {
		return ""
	}
	value := raw.Clone()
	if err := value.Format(jsontext.ReorderRawObjects(true)); err != nil {
		wrong.Add(pointer, "repeats a key, or has text that is not UTF-8")
	}
	if value.Kind() == 'n' {
		return ""
	}
	return string(value)
}

func configBody(config string) *jsontext.Value {
	if config == "" {
		return nil
	}
	return new(jsontext.Value(config))
}
