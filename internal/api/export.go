package api

import (
	"context"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) ExportGroup(
	_ context.Context, r apigen.ExportGroupRequestObject,
) (apigen.ExportGroupResponseObject, error) {
	out, err := Export(h.service.View(), r.Group, time.Now())
	return apigen.ExportGroup200JSONResponse(out), err
}

// Export returns a group of the service's state or of a backup's, or ErrNotFound.
func Export(s *state.State, group string, takenAt time.Time) (apigen.GroupExport, error) {
	if group == "" { // it would list all groups
		return apigen.GroupExport{}, model.Invalid("/group", "is empty")
	}
	all, running := s.Export(group)
	out := apigen.GroupExport{
		Format: model.ExportFormat, Group: group, TakenAt: shown(takenAt), HighestToken: signed(s.NewestEntry()),
		Running: running, Subscriptions: each(all, exportedBody),
	}
	if w := s.Workloads.Get(group); w != nil {
		out.Workload = workloadRequest(&w.Workload)
	} else if len(all) == 0 {
		return out, model.NotFound("workload", group)
	}
	return out, nil
}

func workloadRequest(w *model.Workload) *apigen.WorkloadRequest {
	return &apigen.WorkloadRequest{
		Subscriptions: orEmpty(w.Subscriptions), Place: new(!w.WatchOnly), LogsURL: orNull(w.LogsURL),
		AlertAfterSeconds: new(w.AlertAfter.Seconds()), StartWithinSeconds: new(w.StartWithin.Seconds()),
		ReturnWithinSeconds: unlessZero(w.ReturnWithin.Seconds()),
		ReportWithinSeconds: unlessZero(w.ReportWithin.Seconds()),
		KeepRemovedSeconds:  unlessZero(w.KeepRemoved.Seconds()),
		WhenCutOff:          new(apigen.WhenCutOff(model.WhenCutOff(w.StopWhenCutOff))),
	}
}

func exportedBody(e state.Exported) apigen.ExportedSubscription {
	out := apigen.ExportedSubscription{
		Subscription: e.Subscription, Member: &e.IsMember, Config: configBody(e.Config),
		CheckpointJSON: orNull(e.Checkpoint.Value), SteppedAt: timeOrNull(e.Checkpoint.SteppedAt),
	}
	if e.Pause != nil {
		out.PauseReason = &e.Pause.Reason
		out.PausedUntil = timeOrNull(e.Pause.Until)
	}
	if s := e.Step; s != nil {
		out.Step = &apigen.ExportedStep{
			EverySeconds: s.Every.Seconds(), DueAt: timeOrNull(s.DueAt), SucceededAt: timeOrNull(s.SucceededAt),
			DurationSeconds: unlessZero(s.Took.Seconds()),
		}
	}
	return out
}

func (h *handlers) ImportGroup(
	ctx context.Context, r apigen.ImportGroupRequestObject,
) (apigen.ImportGroupResponseObject, error) {
	var wrong wire.Fields
	wrong.Require("/subscriptions", r.Body.Subscriptions != nil)
	in := coordinator.Import{
		Group: r.Group, HighestToken: uint64(max(r.Body.HighestToken, 0)), DryRun: wire.Value(r.Body.DryRun),
	}
	for i := range r.Body.Subscriptions {
		e := readExported(&wrong, "/subscriptions/"+strconv.Itoa(i), &r.Body.Subscriptions[i])
		in.Subscriptions = append(in.Subscriptions, e)
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	n, err := h.service.Import(ctx, in)
	return apigen.ImportGroup200JSONResponse{
		Members: n.Members, Checkpoints: n.Checkpoints, Pauses: n.Pauses, Running: n.Running,
		NeedsHandoff: n.NeedsHandoff,
	}, err
}

func readExported(wrong *wire.Fields, pointer string, b *apigen.ExportedSubscription) state.Exported {
	instant := func(key string, given *time.Time) time.Time {
		t := wire.Value(given).UTC()
		if given != nil && (t.Year() < 1900 || t.Year() > 2200) { // the indexes count in nanoseconds
			wrong.Add(pointer+key, "must be between the years 1900 and 2200")
		}
		return t
	}
	e := state.Exported{IsMember: wire.Value(b.Member)}
	e.Member = model.Member{Subscription: b.Subscription, Config: readConfig(wrong, pointer+"/config", b.Config)}
	e.Checkpoint.Value = model.CheckpointValue(wire.Value(b.CheckpointJSON))
	e.Checkpoint.SteppedAt = instant("/stepped_at", b.SteppedAt)
	if reason := wire.Value(b.PauseReason); reason != "" {
		e.Pause = &state.Pause{Reason: reason, Until: instant("/paused_until", b.PausedUntil)}
	}
	if s := b.Step; s != nil {
		e.Step = &state.Step{
			Schedule:    model.Schedule{Every: duration(s.EverySeconds), DueAt: instant("/step/due_at", s.DueAt)},
			SucceededAt: instant("/step/succeeded_at", s.SucceededAt), Took: duration(wire.Value(s.DurationSeconds)),
			NotRunYet: s.SucceededAt == nil && b.CheckpointJSON == nil,
		}
	}
	return e
}
