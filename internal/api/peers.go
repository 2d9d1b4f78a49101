package api

import (
	"context"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) ListPeers(
	ctx context.Context, r apigen.ListPeersRequestObject,
) (apigen.ListPeersResponseObject, error) {
	p := r.Params
	statuses := enums[model.Status](p.Status)
	labels, err := labelFilter(wire.Value(p.Label))
	if err != nil {
		return nil, err
	}
	list, err := h.readerOf(ctx).Peers(query.PeerQuery{
		Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), Status: statuses,
		Subscription: wire.Value(p.Subscription),
		Q:            wire.Value(p.Q),
		Labels:       labels, Overdue: wire.Value(p.Overdue), Stuck: wire.Value(p.Stuck),
		Flapping: wire.Value(p.Flapping),
	})
	out := apigen.ListPeers200JSONResponse{
		Items: mapSlice(list.Items, peer), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}
	if unlisted := h.reader.UnlistedRefusals(auth.TeamOf(ctx), wire.Value(p.Group)); len(unlisted) > 0 {
		out.UnlistedRefusals = new(mapSlice(unlisted, refusedMessage))
	}
	return out, err
}

// labelFilter reads key=value pairs.
func labelFilter(pairs []string) (map[string]string, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	labels := make(map[string]string, len(pairs))
	for _, pair := range pairs {
		key, val, ok := strings.Cut(pair, "=")
		if !ok || key == "" {
			return nil, model.Invalid("/label", "must be key=value")
		}
		if before, twice := labels[key]; twice && before != val {
			return nil, model.Invalid("/label", "asks for two values of one key, which no peer has")
		}
		labels[key] = val
	}
	return labels, nil
}

func (h *handlers) GetPeer(
	_ context.Context, r apigen.GetPeerRequestObject,
) (apigen.GetPeerResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	p, err := h.reader.Peer(key)
	return apigen.GetPeer200JSONResponse(peer(p)), err
}

func (h *handlers) DeletePeer(
	ctx context.Context, r apigen.DeletePeerRequestObject,
) (apigen.DeletePeerResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	return apigen.DeletePeer204Response{}, h.service.RemovePeer(ctx, key)
}

func (h *handlers) CancelShutdown(
	ctx context.Context, r apigen.CancelShutdownRequestObject,
) (apigen.CancelShutdownResponseObject, error) {
	key, err := peerKey(r.InstanceID, r.Params.Group)
	if err != nil {
		return nil, err
	}
	p, err := h.service.CancelDrain(ctx, key)
	return apigen.CancelShutdown200JSONResponse(peer(p)), err
}

func peer(p query.Peer) apigen.Peer {
	out := apigen.Peer{
		Group:                p.Group,
		InstanceID:           p.InstanceID,
		Status:               apigen.PeerStatus(p.Status),
		Overdue:              p.Overdue,
		CrashDetection:       crashDetection(&p),
		EndUncertain:         &p.EndUncertain,
		Vanished:             orNull(p.Vanished),
		Stuck:                p.Stuck,
		ProgressAt:           timeOrNull(p.ProgressAt),
		Flapping:             p.Flapping,
		FlappingUntil:        timeOrNull(p.FlappingUntil),
		Replacement:          orNull(p.Replacement != nil),
		Incarnation:          orNull(p.Incarnation),
		FirstSeen:            timeOrNull(p.FirstSeen),
		LastSeen:             timeOrNull(p.LastSeen),
		TimeRemainingSeconds: seconds(p.TimeRemaining),
		Subscriptions:        orEmpty(p.Subscriptions),
		ClockSkewSeconds:     seconds(p.ClockSkew),
		Labels:               orEmptyMap(p.Labels),
		Directives:           mapSlice(p.Directives, directive),
	}
	if hb := p.LastHeartbeat; hb != nil {
		out.LastHeartbeat = &apigen.HeartbeatMessage{
			Group:         p.Group,
			InstanceID:    p.InstanceID,
			Timestamp:     responseTime(hb.Timestamp),
			ReceivedAt:    responseTime(hb.ReceivedAt),
			Subscriptions: orEmpty(hb.Subscriptions),
			InFlightCount: hb.InFlightCount,
			IsLeader:      hb.IsLeader,
			LoadFactor:    hb.LoadFactor,
			Progress:      hb.Progress,
		}
	}
	out.Cordon = cordon(p.Cordon)
	if p.Refusals != nil {
		out.Refusals = new(mapSlice(p.Refusals, refusedMessage))
	}
	if p.Shutdown != nil {
		n := notification(p.Shutdown)
		out.Shutdown = &n
	}
	return out
}

func crashDetection(p *query.Peer) *apigen.CrashDetection {
	d := p.CrashDetection
	if d.By == "" {
		return nil
	}
	return &apigen.CrashDetection{Seconds: d.After.Seconds(), By: d.By, Reason: d.Reason}
}
