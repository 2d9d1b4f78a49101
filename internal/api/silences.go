package api

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/webhook"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// CreateSilence implements apigen.StrictServerInterface.
func (h *handlers) CreateSilence(
	ctx context.Context, request apigen.CreateSilenceRequestObject,
) (apigen.CreateSilenceResponseObject, error) {
	b := request.Body
	var wrong wire.Fields
	for _, name := range []struct {
		pointer string
		text    *string
	}{{"/group", b.Group}, {"/instance_id", b.InstanceID}, {"/subscription", b.Subscription}} {
		if name.text != nil && *name.text == "" {
			wrong.Add(name.pointer, "is empty; leave it out where it is not to narrow the silence")
		}
	}
	until := wrong.Time("/until", b.Until)
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	made, err := h.opts.Webhooks.CreateSilence(ctx, webhook.SilenceCreate{
		Group: wire.Value(b.Group), InstanceID: wire.Value(b.InstanceID), Subscription: wire.Value(b.Subscription),
		Until: until, Duration: silenceDuration(b.DurationSeconds), Reason: b.Reason,
	})
	if err != nil {
		return nil, err
	}
	return apigen.CreateSilence201JSONResponse{
		Body:    silence(made),
		Headers: apigen.CreateSilence201ResponseHeaders{Location: h.location("/v1/silences", made.ID)},
	}, nil
}

func silenceDuration(seconds *float64) *time.Duration {
	if seconds == nil {
		return nil
	}
	d := duration(*seconds)
	return &d
}

// ListSilences implements apigen.StrictServerInterface.
func (h *handlers) ListSilences(
	ctx context.Context, _ apigen.ListSilencesRequestObject,
) (apigen.ListSilencesResponseObject, error) {
	list, err := h.opts.Webhooks.Silences(ctx)
	if err != nil {
		return nil, err
	}
	return apigen.ListSilences200JSONResponse{Items: each(list, silence), Total: len(list)}, nil
}

// GetSilence implements apigen.StrictServerInterface.
func (h *handlers) GetSilence(
	ctx context.Context, request apigen.GetSilenceRequestObject,
) (apigen.GetSilenceResponseObject, error) {
	s, err := h.opts.Webhooks.Silence(ctx, request.ID)
	if err != nil {
		return nil, err
	}
	return apigen.GetSilence200JSONResponse(silence(s)), nil
}

// EndSilence implements apigen.StrictServerInterface.
func (h *handlers) EndSilence(
	ctx context.Context, request apigen.EndSilenceRequestObject,
) (apigen.EndSilenceResponseObject, error) {
	if err := h.opts.Webhooks.EndSilence(ctx, request.ID); err != nil {
		return nil, err
	}
	return apigen.EndSilence204Response{}, nil
}

func silence(s webhook.Silence) apigen.Silence {
	return apigen.Silence{
		ID: s.ID, Group: textOrNull(s.Group), InstanceID: textOrNull(s.InstanceID),
		Subscription: textOrNull(s.Subscription), Reason: s.Reason, CreatedAt: shown(s.CreatedAt),
		Until: shown(s.Until), EndedAt: orNull(s.EndedAt), Active: s.Active, SilencedDeliveries: s.Silenced,
	}
}
