package coordinator

import (
	"encoding/json"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// log tells metrics and the log of an event.
func (c *Coordinator) log(stored *state.Event) {
	c.opts.Metrics.Event(stored.Type)
	var e model.Event
	if err := json.Unmarshal(stored.JSON, &e); err != nil {
		panic(err) // Emit wrote it
	}
	d := &e.Data
	attrs := []any{"type", e.Type, "event_id", e.ID, "epoch", d.Epoch}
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
	} {
		if a.value != "" {
			attrs = append(attrs, a.name, a.value)
		}
	}
	if strings.HasPrefix(string(e.Type), "subscription.") && len(d.Subscriptions) > 0 {
		attrs = append(attrs, "subscriptions", d.Subscriptions)
	}
	if len(d.Uncovered) > 0 {
		attrs = append(attrs, "uncovered", d.Uncovered)
	}
	if d.Deadline != nil {
		attrs = append(attrs, "deadline", *d.Deadline)
	}
	if parts := strings.Split(e.Traceparent, "-"); len(parts) == 4 {
		attrs = append(attrs, "trace_id", parts[1])
	}
	c.opts.Logger.Info("event", attrs...)
}
