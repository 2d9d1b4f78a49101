package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func (h *handlers) CreateSilence(
	ctx context.Context, r apigen.CreateSilenceRequestObject,
) (apigen.CreateSilenceResponseObject, error) {
	b := r.Body
	var wrong wire.Fields
	for _, name := range []struct {
		pointer string
		text    *string
	}{{"/group", b.Group}, {"/instance_id", b.InstanceID}, {"/subscription", b.Subscription}} {
		if name.text != nil && *name.text == "" {
			wrong.Add(name.pointer, "is empty; set it or leave it out")
		}
	}
	until := wrong.Time("/until", b.Until)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	made, err := h.webhooks(ctx).CreateSilence(ctx, webhook.SilenceCreate{
		Group: wire.Value(b.Group), InstanceID: wire.Value(b.InstanceID), Subscription: wire.Value(b.Subscription),
		Until: until, Duration: optional(b.DurationSeconds, wire.Duration), Reason: b.Reason,
	})
	return apigen.CreateSilence201JSONResponse{
		Body:    h.silence(made),
		Headers: apigen.CreateSilence201ResponseHeaders{Location: h.location("/v1/silences", made.ID)},
	}, err
}

func (h *handlers) ListSilences(
	ctx context.Context, _ apigen.ListSilencesRequestObject,
) (apigen.ListSilencesResponseObject, error) {
	list := h.webhooks(ctx).Silences()
	return apigen.ListSilences200JSONResponse{Items: mapSlice(list, h.silence), Total: len(list)}, nil
}

func (h *handlers) GetSilence(
	ctx context.Context, r apigen.GetSilenceRequestObject,
) (apigen.GetSilenceResponseObject, error) {
	s, err := h.webhooks(ctx).Silence(r.ID)
	return apigen.GetSilence200JSONResponse(h.silence(s)), err
}

func (h *handlers) EndSilence(
	ctx context.Context, r apigen.EndSilenceRequestObject,
) (apigen.EndSilenceResponseObject, error) {
	return apigen.EndSilence204Response{}, h.webhooks(ctx).EndSilence(ctx, r.ID)
}

func (h *handlers) silence(s state.Silence) apigen.Silence {
	return apigen.Silence{
		ID: s.ID, Group: orNull(s.Group), InstanceID: orNull(s.InstanceID),
		Subscription: orNull(s.Subscription), Reason: s.Reason, CreatedAt: responseTime(s.CreatedAt),
		Until: responseTime(s.Until), EndedAt: timeOrNull(s.EndedAt), Active: s.Active(h.opts.Now()),
		SilencedDeliveries: s.Silenced,
	}
}
