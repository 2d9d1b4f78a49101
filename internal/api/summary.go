package api

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) GetSummary(
	ctx context.Context, _ apigen.GetSummaryRequestObject,
) (apigen.GetSummaryResponseObject, error) {
	s := h.readerOf(ctx).Summary()
	return apigen.GetSummary200JSONResponse{
		Now:         responseTime(s.Now),
		Peers:       peerCounts(&s.GroupSummary),
		OpenOrphans: s.OpenOrphans,
		OpenClaims:  s.OpenClaims,
		Groups:      mapSlice(s.Groups, groupSummary),
		GraceUntil:  timeOrNull(s.GraceUntil),
		Leader:      leader(s.Leader),
		Alarms:      alarms(s.ServiceAlarms),
		Parts:       mapSlice(s.Parts, part),
		Replicas:    mapSlice(s.Replicas, replica),

		ReachesNobody:           orNull(s.ReachesNobody),
		FailingWebhooks:         orNull(h.webhooks(ctx).Failing()),
		CrashDetectionSuspended: s.CrashDetectionSuspended,
	}, nil
}

func (h *handlers) ListGroups(
	ctx context.Context, r apigen.ListGroupsRequestObject,
) (apigen.ListGroupsResponseObject, error) {
	if err := checkReliabilityDays(r.Params.ReliabilityDays); err != nil {
		return nil, err
	}
	list, err := h.readerOf(ctx).Groups(query.GroupQuery{
		Group: wire.Value(r.Params.Group), Page: page(r.Params.Limit, r.Params.Cursor),
	})
	items := mapSlice(list.Items, func(g query.GroupSummary) apigen.GroupSummary {
		out := groupSummary(g)
		if wire.Value(r.Params.WithRollouts) {
			records, _ := h.reader.Rollouts(g.Group) // a group that has just ended has none
			out.Rollouts = new(mapSlice(records, rolloutRecord))
		}
		if days := r.Params.ReliabilityDays; days != nil {
			out.Reliability = reliability(new(h.reader.Reliability(g.Group, *days)))
		}
		return out
	})
	return apigen.ListGroups200JSONResponse{Items: items, NextCursor: orNull(list.NextCursor), Total: list.Total}, err
}

func replica(r model.ReplicaView) apigen.Replica {
	return apigen.Replica{
		Identity: r.Identity, URL: orNull(r.URL), Version: orNull(r.Version),
		StartedAt: responseTime(r.StartedAt), SeenAt: responseTime(r.SeenAt), Leading: r.Leading, Self: r.Self,
		Parts: mapSlice(r.Parts, part),
	}
}

func groupSummary(g query.GroupSummary) apigen.GroupSummary {
	return apigen.GroupSummary{
		Group:                   g.Group,
		Peers:                   peerCounts(&g),
		OpenOrphans:             g.OpenOrphans,
		Conflicts:               g.Conflicts,
		HeartbeatTimeoutSeconds: g.HeartbeatTimeout.Seconds(),
		MassStalenessUntil:      timeOrNull(g.MassStaleUntil),
		SharedSubscriptions:     g.Shared,
		Subscriptions:           new(workloadCounts(g.Subscriptions)),
		CanLose:                 g.CanLose,
		Health:                  groupHealth(&g.Health),
	}
}

func groupHealth(g *health.Group) *apigen.GroupHealth {
	t := &g.Tally
	return &apigen.GroupHealth{
		State: g.Level.String(), Reason: g.Reason, Since: timeOrNull(g.Since), Working: g.Working, Total: g.Total,
		Alarms: alarms(g.Problems),
		Tally: &apigen.Tally{
			Running: t[state.RowRunning], HandingOver: t[state.RowHandingOver],
			WithoutWorker: t[state.RowWithoutWorker], Unserved: t[state.RowUnserved],
			Stalled: t[state.RowStalled], CrashLooping: t[state.RowCrashLoop], Paused: t[state.RowPaused],
			Idle: orNull(t[state.RowIdle]),
		},
	}
}

func alarms(open []health.Problem) *[]apigen.Alarm {
	if len(open) == 0 {
		return nil
	}
	return new(mapSlice(open, func(t health.Problem) apigen.Alarm {
		return apigen.Alarm{
			Type: string(t.Event), Count: t.Count, Since: timeOrNull(t.Since), Reason: t.String(),
			Advice: orNull(t.Advice),
		}
	}))
}

func peerCounts(g *query.GroupSummary) apigen.PeerCounts {
	out := apigen.PeerCounts{
		Healthy:    g.Peers[model.StatusHealthy],
		Stale:      g.Peers[model.StatusStale],
		Draining:   g.Peers[model.StatusDraining],
		Terminated: g.Peers[model.StatusTerminated],
		Unknown:    g.Peers[model.StatusUnknown],
		Overdue:    g.Overdue,
		Stuck:      g.Stuck,
		Flapping:   g.Flapping,
	}
	out.Total = out.Healthy + out.Stale + out.Draining + out.Terminated + out.Unknown
	return out
}

func part(p model.PartHealth) apigen.Part {
	return apigen.Part{
		Name: p.Name, Kind: p.Kind, Ready: p.Ready, Reason: orNull(p.Reason), Since: timeOrNull(p.Since),
		Caution: orNull(p.Caution), Filling: orNull(p.Fill.Warning()), Overload: orNull(p.OverloadWarning()),
		LosesData: orNull(p.Forgets),
	}
}
