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
	for i, b := range wire.Value(r.Body.FormerCheckpoints) {
		at := "/former_checkpoints/" + strconv.Itoa(i)
		in.FormerValues = append(in.FormerValues, state.FormerCheckpoint{
			Checkpoint: model.Checkpoint{Value: model.CheckpointValue(wire.Value(b.CheckpointJSON))},
			Group:      r.Group, Subscription: b.Subscription, Cause: model.FormerCause(b.Cause),
			LostAt:  readTime(&wrong, at+"/lost_at", &b.LostAt),
			Pause:   readPause(&wrong, at, b.PauseReason, b.PausedUntil),
			Earlier: wire.Value(b.Earlier), PassedOver: wire.Value(b.PassedOver),
		})
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	n, err := h.service.Import(ctx, in)
	return apigen.ImportGroup200JSONResponse{
		Members: n.Members, Checkpoints: n.Checkpoints, Pauses: n.Pauses, Running: n.Running,
		NeedsHandoff: n.NeedsHandoff, FormerCheckpoints: new(len(in.FormerValues)),
	}, err
}

func readTime(wrong *wire.Fields, pointer string, given *time.Time) time.Time {
	t := wire.Value(given).UTC()
	if given != nil && (t.Year() < 1900 || t.Year() > 2200) { // the indexes count in nanoseconds
		wrong.Add(pointer, "must be between the years 1900 and 2200")
	}
	return t
}

func readPause(wrong *wire.Fields, pointer string, reason *string, until *time.Time) *state.Pause {
	if wire.Value(reason) == "" {
		return nil
	}
	return &state.Pause{Reason: *reason, Until: readTime(wrong, pointer+"/paused_until", until)}
}

func readExported(wrong *wire.Fields, pointer string, b *apigen.ExportedSubscription) state.ExportedSubscription {
	instant := func(key string, given *time.Time) time.Time { return readTime(wrong, pointer+key, given) }
	e := state.ExportedSubscription{IsMember: wire.Value(b.Member)}
	e.Member = model.Member{Subscription: b.Subscription, Config: readConfig(wrong, pointer+"/config", b.Config)}
	e.Checkpoint.Value = model.CheckpointValue(wire.Value(b.CheckpointJSON))
	e.Checkpoint.SteppedAt = instant("/stepped_at", b.SteppedAt)
	e.Pause = readPause(wrong, pointer, b.PauseReason, b.PausedUntil)
	if s := b.Step; s != nil {
		e.Step = &state.Step{
			Schedule:    model.Schedule{Every: wire.Duration(s.EverySeconds), DueAt: instant("/step/due_at", s.DueAt)},
			SucceededAt: instant("/step/succeeded_at", s.SucceededAt),
			Took:        wire.Duration(wire.Value(s.DurationSeconds)),
			NotRunYet:   s.SucceededAt == nil && b.CheckpointJSON == nil,
		}
	}
	return e
}
