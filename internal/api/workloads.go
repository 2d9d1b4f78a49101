package api

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) PutWorkload(
	ctx context.Context, r apigen.PutWorkloadRequestObject,
) (apigen.PutWorkloadResponseObject, error) {
	b := r.Body
	w := model.DefaultWorkload(r.Group)
	var wrong wire.Fields
	wrong.Require("/subscriptions", b.Subscriptions != nil)
	readSettings(*b, &w, &wrong)
	opts := coordinator.DeclareOptions{
		DryRun: wire.Value(r.Params.DryRun), Source: optional(b.Source, strings.TrimSpace), KeepsJobs: b.Jobs == nil,
	}
	if wire.Value(b.Applied) {
		opts.AppliedBy = auth.TeamOf(ctx).Applier()
	}
	if text := b.IfUpdatedAt; text != nil {
		opts.IfUpdatedAt = new(time.Time)
		if *text != "" && opts.IfUpdatedAt.UnmarshalText([]byte(*text)) != nil {
			wrong.Add("/if_updated_at", "must be the workload's updated_at, or empty")
		}
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	w.Subscriptions = b.Subscriptions
	w.Jobs = readPeriods(wire.Value(b.Jobs))
	change, err := h.service.Declare(ctx, w, opts)
	out := workload(&change.Workload)
	out.Changes = &apigen.WorkloadChanges{
		Added: orEmpty(change.Added), Removed: orEmpty(change.Removed),
		Moves: mapSlice(change.Moves, func(m query.Move) apigen.Move {
			return apigen.Move{Subscription: m.Subscription, From: orNull(m.From), To: orNull(m.To)}
		}),
	}
	return apigen.PutWorkload200JSONResponse(out), err
}

func (h *handlers) ListWorkloads(
	ctx context.Context, r apigen.ListWorkloadsRequestObject,
) (apigen.ListWorkloadsResponseObject, error) {
	list, err := h.reader.Workloads(auth.TeamOf(ctx), page(r.Params.Limit, r.Params.Cursor))
	pruner := auth.From(ctx).For(auth.Operator)
	show := func(w *state.Workload) apigen.ListedWorkload {
		team := pruner.Team()
		return apigen.ListedWorkload{
			Group: w.Group, Source: orNull(w.Source), AppliedBy: orNull(string(w.AppliedBy)),
			Prunable: orNull(w.AppliedBy == team.Applier() && team.Has(w.Group)),
		}
	}
	return apigen.ListWorkloads200JSONResponse{
		Items: mapSlice(list.Items, show), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetWorkload(
	_ context.Context, r apigen.GetWorkloadRequestObject,
) (apigen.GetWorkloadResponseObject, error) {
	w, err := h.reader.Workload(r.Group)
	return apigen.GetWorkload200JSONResponse(workload(&w)), err
}

func (h *handlers) DeleteWorkload(
	ctx context.Context, r apigen.DeleteWorkloadRequestObject,
) (apigen.DeleteWorkloadResponseObject, error) {
	return apigen.DeleteWorkload204Response{}, h.service.Undeclare(ctx, r.Group)
}

func (h *handlers) ListPlacements(
	_ context.Context, r apigen.ListPlacementsRequestObject,
) (apigen.ListPlacementsResponseObject, error) {
	if r.Group == "" { // an empty group would select all groups
		return nil, model.Invalid("/group", "is empty")
	}
	list, err := h.reader.Placements(r.Group, page(r.Params.Limit, r.Params.Cursor),
		enums[state.Condition](r.Params.Condition)...)
	return apigen.ListPlacements200JSONResponse{
		Items: mapSlice(list.Items, placement), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetPlacement(
	_ context.Context, r apigen.GetPlacementRequestObject,
) (apigen.GetPlacementResponseObject, error) {
	k := model.SubscriptionKey{Group: r.Group, Subscription: r.Name}
	p, err := h.reader.Placement(k)
	return apigen.GetPlacement200JSONResponse(h.placementWithRuns(&p, h.reader.Runs(k))), err
}

func workload(w *query.Workload) apigen.Workload {
	var warnings *[]string
	if len(w.Warnings) > 0 {
		warnings = &w.Warnings
	}
	return withSettings(apigen.Workload{
		Warnings: warnings, Group: w.Group, Subscriptions: orEmpty(w.Subscriptions),
		UpdatedAt: timeOrNull(w.UpdatedAt), Counts: workloadCounts(w.Counts),
		Capacity: capacity(w.Capacity), Health: groupHealth(&w.Health),
		Source: orNull(w.Source), AppliedBy: orNull(string(w.AppliedBy)),
		Watched: orNull(w.Watched), Jobs: periodsBody(w.Jobs),
	}, w.Settings())
}

func workloadCounts(c query.Counts) apigen.WorkloadCounts {
	return apigen.WorkloadCounts{
		Declared: c.Declared, Served: c.Served, Missing: c.Missing, Unserved: c.Unserved, Paused: c.Paused,
	}
}

func placement(p query.Placement) apigen.Placement {
	out := apigen.Placement{
		Group: p.Group, Subscription: p.Subscription, Condition: apigen.PlacementCondition(p.Condition()),
		Phase: string(p.Phase), Since: responseTime(p.Since), Owner: orNull(p.Owner.ID), FencingToken: toInt64(p.Token),
		NextOwner: orNull(p.Next), ServedBy: orEmpty(p.ServedBy), MissingSince: timeOrNull(p.DownSince),
		State: new(string(p.Status.State)), StateSince: timeOrNull(p.Status.Since), Cause: orNull(p.Status.Cause),
		Reason: orNull(p.Status.Obstacle), Stalled: p.Status.State == health.Stalled,
		RetryAt: timeOrNull(cmp.Or(p.StoppedBy, p.NotBefore)), Step: stepBody(&p), Job: jobBody(p.Job),
	}
	if p.Member != nil {
		out.Member = new(true)
		out.Config = configBody(p.Member.Config)
	}
	if p.Undeclared {
		out.Undeclared = new(true)
	}
	out.LeftBy = orNull(p.LeftBy)
	out.PinnedTo = orNull(p.PinnedTo)
	if p.StoredWeight != 0 {
		out.Weight = new(float64(p.StoredWeight) / state.AverageWeight)
	}
	if p.FailedOn != "" {
		out.Failure = &p.Failure
	}
	if p.Pause != nil {
		out.Pause = &apigen.Pause{
			Reason: p.Pause.Reason, Since: responseTime(p.Pause.Since),
			Until: timeOrNull(p.Pause.Until),
		}
	}
	if lag := p.Lag; lag != nil {
		out.Work = &apigen.Work{BehindSeconds: &lag.BehindSeconds, InFlight: &lag.InFlight}
		if lag.HasPosition {
			out.Work.Position = &lag.Position
		}
	}
	return out
}

func runBody(r query.Run) apigen.Run {
	out := apigen.Run{
		InstanceID: r.ID, Version: orNull(r.Version), FencingToken: toInt64(r.GivenToken()),
		GrantedAt: responseTime(r.GrantedAt), ReadyAt: timeOrNull(r.ReadyAt), EndedAt: timeOrNull(r.EndedAt),
		End: orNull(string(r.End)), WorkerEnd: orNull(string(r.WorkerEnding())),
		Detail: orNull(r.Detail), LogsURL: orNull(r.LogsURL),
	}
	if r.Gap != nil {
		out.GapSeconds = new(r.Gap.Seconds())
	}
	if first := r.Repeats; first != nil {
		out.Repeats = &apigen.Repeats{
			Count: first.Count, FirstGrantedAt: responseTime(first.GrantedAt), FirstDetail: orNull(first.Detail),
		}
	}
	return out
}

func capacity(c query.Capacity) *apigen.Capacity {
	out := &apigen.Capacity{Workers: c.Workers, Places: c.Places, Used: c.Used, CanLose: c.CanLose}
	if c.ServiceLimit > 0 {
		out.ServiceLimit = &c.ServiceLimit
	}
	return out
}
