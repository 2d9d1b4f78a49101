package api

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"iter"
	"net/http"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) ExportGroup(
	_ context.Context, r apigen.ExportGroupRequestObject,
) (apigen.ExportGroupResponseObject, error) {
	return NewExport(h.service.View(), r.Group, time.Now(), false)
}

func (h *handlers) ExportGroupWithFormer(
	_ context.Context, r apigen.ExportGroupWithFormerRequestObject,
) (apigen.ExportGroupWithFormerResponseObject, error) {
	return NewExport(h.service.View(), r.Group, time.Now(), true)
}

// Export streams a group's export one subscription at a time, because its JSON can be larger than the service's spare
// memory.
type Export struct {
	from *state.State
	// head is the export without its lists.
	head       apigen.GroupExport
	names      []string
	withFormer bool
}

// NewExport prepares the export of a group from the service's state or a backup's. It returns ErrNotFound for an
// unknown group.
func NewExport(s *state.State, group string, takenAt time.Time, withFormer bool) (*Export, error) {
	if group == "" { // an empty group would select all groups
		return nil, model.Invalid("/group", "is empty")
	}
	names, running := s.NamesToExport(group)
	head := apigen.GroupExport{
		Format:       model.ExportFormat,
		Group:        group,
		TakenAt:      responseTime(takenAt),
		HighestToken: toInt64(s.NewestEntry()),
		Running:      running,
	}
	if w := s.Workloads.Get(group); w != nil {
		head.Workload = workloadRequest(&w.Workload)
	} else if len(names) == 0 && (!withFormer || s.FormerBytes(group) == 0) {
		return nil, model.NotFound("workload", group)
	}
	return &Export{from: s, head: head, names: names, withFormer: withFormer}, nil
}

// VisitExportGroupResponse sends the export.
func (e *Export) VisitExportGroupResponse(w http.ResponseWriter) error {
	w.Header().Set("Content-Type", "application/json")
	return e.Encode(w)
}

// VisitExportGroupWithFormerResponse sends the export.
func (e *Export) VisitExportGroupWithFormerResponse(w http.ResponseWriter) error {
	return e.VisitExportGroupResponse(w)
}

// Encode writes the JSON of an apigen.GroupExport.
func (e *Export) Encode(to io.Writer) error {
	head, err := json.Marshal(e.head)
	if err != nil {
		return err
	}
	before, after, _ := strings.Cut(string(head), `"subscriptions":null`) // the workload's own list is never null
	w := bufio.NewWriter(to)
	err = writeList(w, before+`"subscriptions":`, e.subscriptions)
	if err == nil && e.withFormer {
		err = writeList(w, `,"former_checkpoints":`, e.formerValues)
	}
	if err != nil {
		return err
	}
	_, _ = w.WriteString(after + "\n") // Flush returns the error
	return w.Flush()
}

// writeList writes a JSON array item by item. It need not check each write, because a bufio.Writer keeps returning its
// first error.
func writeList(w *bufio.Writer, prefix string, items iter.Seq[any]) error {
	_, _ = w.WriteString(prefix + "[")
	separator := ""
	for item := range items {
		text, err := json.Marshal(item)
		if err != nil {
			return err
		}
		_, _ = w.WriteString(separator)
		if _, err := w.Write(text); err != nil {
			return err
		}
		separator = ","
	}
	return w.WriteByte(']')
}

func (e *Export) subscriptions(yield func(any) bool) {
	for _, name := range e.names {
		if !yield(exportedBody(e.from.ExportOne(name))) {
			return
		}
	}
}

func (e *Export) formerValues(yield func(any) bool) {
	for f := range e.from.AllFormerCheckpoints(e.head.Group) {
		out := apigen.ExportedFormer{
			Subscription: f.Subscription, Cause: string(f.Cause), LostAt: responseTime(f.LostAt),
			CheckpointJSON: orNull(f.Value),
			Earlier:        &f.Earlier, PassedOver: &f.PassedOver,
		}
		out.PauseReason, out.PausedUntil = exportedPause(f.Pause)
		if f.Cause != model.LostByRollout && !yield(out) {
			return
		}
	}
}

func exportedPause(p *state.Pause) (reason *string, until *time.Time) {
	if p == nil {
		return nil, nil
	}
	return &p.Reason, timeOrNull(p.Until)
}

func workloadRequest(w *model.Workload) *apigen.WorkloadRequest {
	return new(withSettings(apigen.WorkloadRequest{Subscriptions: orEmpty(w.Subscriptions)}, w))
}

func exportedBody(e state.ExportedSubscription) apigen.ExportedSubscription {
	out := apigen.ExportedSubscription{
		Subscription: e.Subscription, Member: &e.IsMember, Config: configBody(e.Config),
		CheckpointJSON: orNull(e.Checkpoint.Value), SteppedAt: timeOrNull(e.Checkpoint.SteppedAt),
	}
	out.PauseReason, out.PausedUntil = exportedPause(e.Pause)
	if s := e.Step; s != nil {
		out.Step = &apigen.ExportedStep{
			EverySeconds: s.Every.Seconds(), DueAt: timeOrNull(s.DueAt), SucceededAt: timeOrNull(s.SucceededAt),
			DurationSeconds: orNull(s.Took.Seconds()),
		}
	}
	return out
}
