package api

import (
	"context"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (h *handlers) ListIncidents(
	ctx context.Context, r apigen.ListIncidentsRequestObject,
) (apigen.ListIncidentsResponseObject, error) {
	p := r.Params
	var wrong wire.Fields
	q := query.IncidentQuery{Page: page(p.Limit, p.Cursor), Group: wire.Value(p.Group), Open: p.Open}
	q.Subscription = wire.Value(p.Subscription)
	q.Period.From = wrong.Time("/since", restorePlusSign(p.Since))
	q.Period.To = wrong.Time("/until", restorePlusSign(p.Until))
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	list, err := h.readerOf(ctx).Incidents(q)
	return apigen.ListIncidents200JSONResponse{
		Items: mapSlice(list.Items, incident), NextCursor: orNull(list.NextCursor), Total: list.Total,
	}, err
}

func (h *handlers) GetIncident(
	ctx context.Context, r apigen.GetIncidentRequestObject,
) (apigen.GetIncidentResponseObject, error) {
	found, err := h.readerOf(ctx).Incident(r.ID)
	if err != nil {
		return nil, err
	}
	return apigen.GetIncident200JSONResponse(incident(found)), nil
}

func (h *handlers) AcknowledgeIncident(
	ctx context.Context, r apigen.AcknowledgeIncidentRequestObject,
) (apigen.AcknowledgeIncidentResponseObject, error) {
	changed, err := h.service.Acknowledge(ctx, r.ID, wire.Value(wire.Value(r.Body).Note))
	if err != nil {
		return nil, err
	}
	return apigen.AcknowledgeIncident200JSONResponse(incident(changed.SeenBy(auth.TeamOf(ctx)))), nil
}

func incident(r query.Incident) apigen.Incident {
	what, cause := r.Summary()
	out := apigen.Incident{
		ID: r.ID, Group: orNull(r.Group), State: r.State(), Summary: what, Cause: orNull(cause), Error: orNull(r.Error),
		StoppedAt: responseTime(r.StoppedAt), OpenedAt: responseTime(r.OpenedAt), EndedAt: timeOrNull(r.EndedAt),
		ResumedAt: timeOrNull(r.OverAt()), DurationSeconds: r.Length.Seconds(),
		Subscriptions:     append([]string{}, r.Subscriptions...),
		SubscriptionCount: r.Count, Alarms: mapSlice(r.Kinds, func(t model.EventType) string { return string(t) }),
		Findings: mapSlice(r.Findings, finding), Messages: mapSlice(r.Messages, incidentMessage),
	}
	if !r.IsOpen() {
		out.Outcome = new(health.DescribeOutcome(&r.Incident))
	}
	if d := r.Deploy; d != nil {
		out.Rollout = &apigen.IncidentRollout{Version: orNull(d.Version), BeganAt: responseTime(d.BeganAt)}
	}
	if ack := r.Acknowledgement; ack != nil {
		out.Acknowledgement = &apigen.Acknowledgement{
			At: responseTime(ack.At), By: orNull(ack.By), Note: orNull(ack.Note),
		}
	}
	return out
}

func finding(f state.Finding) apigen.IncidentFinding {
	return apigen.IncidentFinding{At: responseTime(f.At), Type: string(f.Kind), Summary: f.What, Cause: orNull(f.Cause)}
}

func incidentMessage(m state.Message) apigen.IncidentMessage {
	return apigen.IncidentMessage{
		At: responseTime(m.At), Kind: string(m.Kind), Result: string(m.Result), Repeats: m.Repeats,
		Format: orNull(string(m.Format)), WebhookID: orNull(m.WebhookID), WebhookName: orNull(m.Name),
	}
}

func checkReliabilityDays(days *int) error {
	if days != nil && (*days < 1 || *days > incidents.DaysKept) {
		return model.Invalid("/reliability_days", fmt.Sprintf("must be 1 to %d", incidents.DaysKept))
	}
	return nil
}

func reliability(r *incidents.Report) *apigen.Reliability {
	out := &apigen.Reliability{
		Since: responseTime(r.Since), Incidents: r.Total.Incidents, MeasuredIncidents: r.Measured,
		OutageSeconds: float64(r.Total.Down),
	}
	if share, known := incidents.Share(r.Total); known {
		out.ShareWithoutOutage = &share
	}
	if r.Measured > 0 {
		out.MedianDurationSeconds = new(r.Median.Seconds())
	}
	return out
}
