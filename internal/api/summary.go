package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// GetSummary implements apigen.StrictServerInterface.
func (h *handlers) GetSummary(
	context.Context, apigen.GetSummaryRequestObject,
) (apigen.GetSummaryResponseObject, error) {
	s := h.service.Summary()
	return apigen.GetSummary200JSONResponse{
		Now:         shown(s.Now),
		Peers:       peerCounts(s.Peers, s.Overdue, s.Stuck, s.Flapping),
		OpenOrphans: s.OpenOrphans,
		OpenClaims:  s.OpenClaims,
		Groups:      each(s.Groups, groupSummary),
		GraceUntil:  orNull(s.GraceUntil),
		Leader:      leader(s.Leader),
		Parts:       each(s.Parts, part),
		Replicas:    each(s.Replicas, replica),

		CrashDetectionSuspended: s.CrashDetectionSuspended,
	}, nil
}

// ListGroups implements apigen.StrictServerInterface.
func (h *handlers) ListGroups(
	_ context.Context, r apigen.ListGroupsRequestObject,
) (apigen.ListGroupsResponseObject, error) {
	at, err := page(r.Params.Limit, r.Params.Cursor)
	if err != nil {
		return nil, err
	}
	list, err := h.service.Groups(at)
	if err != nil {
		return nil, err
	}
	return apigen.ListGroups200JSONResponse{
		Items: each(list.Items, groupSummary), NextCursor: textOrNull(list.NextCursor), Total: list.Total,
	}, nil
}

func replica(r model.ReplicaView) apigen.Replica {
	return apigen.Replica{
		Identity: r.Identity, URL: textOrNull(r.URL), Version: textOrNull(r.Version),
		StartedAt: shown(r.StartedAt), SeenAt: shown(r.SeenAt), Leading: r.Leading, Self: r.Self,
		Parts: each(r.Parts, part),
	}
}

func groupSummary(g coordinator.GroupSummary) apigen.GroupSummary {
	return apigen.GroupSummary{
		Group:                   g.Group,
		Peers:                   peerCounts(g.Peers, g.Overdue, g.Stuck, g.Flapping),
		OpenOrphans:             g.OpenOrphans,
		Conflicts:               g.Conflicts,
		HeartbeatTimeoutSeconds: g.HeartbeatTimeout.Seconds(),
		MassStalenessUntil:      orNull(g.MassStaleUntil),
		SharedSubscriptions:     g.Shared,
	}
}

func peerCounts(counts map[model.Status]int, overdue, stuck, flapping int) apigen.PeerCounts {
	out := apigen.PeerCounts{
		Healthy:    counts[model.StatusHealthy],
		Stale:      counts[model.StatusStale],
		Draining:   counts[model.StatusDraining],
		Terminated: counts[model.StatusTerminated],
		Unknown:    counts[model.StatusUnknown],
		Overdue:    overdue,
		Stuck:      stuck,
		Flapping:   flapping,
	}
	out.Total = out.Healthy + out.Stale + out.Draining + out.Terminated + out.Unknown
	return out
}

func part(p model.PartHealth) apigen.Part {
	return apigen.Part{Name: p.Name, Kind: p.Kind, Ready: p.Ready, Reason: textOrNull(p.Reason), Since: orNull(p.Since)}
}
