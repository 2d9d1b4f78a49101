package monitor

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// logEvent counts an event in the metrics, and logs it with its main fields.
func (m *Monitor) logEvent(e *model.Event) {
	m.opts.Metrics.Event(e.Type)
	d := &e.Data
	attrs := make([]slog.Attr, 0, 10)
	attrs = append(attrs,
		slog.String("type", string(e.Type)), slog.String("event_id", e.ID), slog.Uint64("epoch", d.Epoch))
	for _, a := range []struct{ name, value string }{
		{"group", d.Group},
		{"instance_id", d.InstanceID},
		{"status", string(d.Status)},
		{"previous_status", string(d.PreviousStatus)},
		{"cause", string(d.Cause)},
		{"intent", string(d.Intent)},
		{"resolution", string(d.Resolution)},
		{"claimant", d.Claimant},
		{"subscription", d.Subscription},
		{"assignment_id", d.AssignmentID},
		{"identity", d.Identity},
		{"reason", d.Reason},
		{"version", d.Version},
		{"verdict", string(d.Verdict)},
		{"end", string(d.End)},
		{"detail", d.Detail},
	} {
		if a.value != "" {
			attrs = append(attrs, slog.String(a.name, a.value))
		}
	}
	aboutWork := strings.HasPrefix(string(e.Type), "subscription.") || e.Type == model.EventRunFailed
	if aboutWork && len(d.Subscriptions) > 0 {
		attrs = append(attrs, slog.Any("subscriptions", d.Subscriptions))
	}
	if len(d.Uncovered) > 0 {
		attrs = append(attrs, slog.Any("uncovered", d.Uncovered))
	}
	if d.Deadline != nil {
		attrs = append(attrs, slog.Time("deadline", *d.Deadline))
	}
	if _, rest, traced := strings.Cut(e.Traceparent, "-"); traced { // version-traceid-spanid-flags
		traceID, _, _ := strings.Cut(rest, "-")
		attrs = append(attrs, slog.String("trace_id", traceID))
	}
	m.opts.Logger.LogAttrs(context.Background(), slog.LevelInfo, "event", attrs...)
}

func (m *Monitor) logAudit(r *state.AuditRecord) {
	changes, _ := json.Marshal(r.Changes) //nolint:errchkjson // they are stored already
	m.opts.Logger.Info("audit", "audit_id", r.ID, "action", r.Action, "by", r.By, "scope", r.Scope,
		"address", r.Address, "via", r.Via, "group", r.Group, "changes", json.RawMessage(changes))
}

func (m *Monitor) logRollout(r *state.Rollout) {
	if r.End == "" {
		m.opts.Logger.Info("rollout began", "group", r.Group, "version", r.Version, "from", r.From)
		return
	}
	m.opts.Logger.Info("rollout ended", "group", r.Group, "version", r.Version, "verdict", r.End, "reason", r.Left,
		"duration_seconds", r.EndedAt.Sub(r.Start()).Seconds(), "longest_gap_seconds", r.LongestGap.Seconds())
}

// logEntry writes the log lines and metrics for a stored ledger entry.
func (m *Monitor) logEntry(d *state.Draft) {
	for _, r := range d.Audited {
		m.logAudit(r)
	}
	for _, e := range d.DecodedEvents() {
		m.logEvent(e)
	}
	for _, group := range d.Restored {
		m.opts.Logger.Warn("store was restored: the group's subscriptions restart with new fencing tokens", "group", group)
	}
	for _, x := range d.Granted() {
		m.opts.Logger.Info("subscription placed", "group", x.Group, "subscription", x.Subscription,
			"instance_id", x.Owner.ID, "fencing_token", x.Token)
	}
	for _, r := range d.BegunOrEnded {
		m.logRollout(r)
	}
	for _, s := range d.ExpiredSilences {
		m.opts.Logger.Info("silence ended", "silence_id", s.ID, "silenced_deliveries", s.Silenced)
	}
	for _, key := range d.Trimmed {
		m.RecordTrim(key)
	}
	m.opts.Metrics.Silenced(d.Silenced)
	m.opts.Metrics.Dropped("webhook_"+notify.DeadQueueFull, d.Refused)
}
