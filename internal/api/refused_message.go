package api

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordInvalidMessage records why a heartbeat or a shutdown notification was rejected, so that operators can see it.
// It does so only if the caller may act for that worker.
func (a *API) recordInvalidMessage(ctx context.Context, sender model.PeerKey, message model.MessageKind, err error) {
	sender.Group = cmp.Or(sender.Group, model.DefaultGroup)
	refusal, invalid := model.AsMessageError(sender, message, err)
	if !invalid {
		return
	}
	p := auth.From(ctx).For(a.rules[opHeartbeat].Scopes...)
	if !a.rules[opHeartbeat].Permits(p.Scope) || !p.Team().Has(sender.Group) || !p.CoversInstance(sender.InstanceID) {
		return
	}
	a.service.ReceiveMessageError(ctx, refusal)
}

func refusedMessage(r *state.RefusedMessage) apigen.RefusedMessage {
	return apigen.RefusedMessage{
		Group: r.Group, InstanceID: r.InstanceID, Message: string(r.Message), Reason: r.Reason, At: responseTime(r.At),
	}
}
