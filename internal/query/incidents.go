package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Incident is a stored incident, with what is wrong now.
type Incident struct {
	state.Incident

	// Problems has its open alarms, the most urgent kind first. Level is its group's health, while it is open.
	Problems []health.Problem
	Level    health.Level
	// Length is its duration, so far.
	Length time.Duration
	// SilencedUntil is set while silences cover all of its open alarms.
	SilencedUntil time.Time
}

// Summary returns what is wrong and why. After the end, it returns the largest finding, with the first cause.
func (r *Incident) Summary() (what, cause string) {
	switch {
	case len(r.Problems) > 0:
		return r.Problems[0].What, r.Problems[0].Cause
	case len(r.Findings) > 0:
		largest := slices.MaxFunc(r.Findings, func(a, b state.Finding) int { return a.Count - b.Count })
		return largest.What, r.Findings[0].Cause
	}
	return "the alarm " + string(r.Kinds[0]) + " was open during an upgrade", ""
}

// State returns "open", "resolved", or "ended" if not all of its work has run again.
func (r *Incident) State() string {
	switch {
	case r.IsOpen():
		return "open"
	case r.IsResolved():
		return "resolved"
	}
	return "ended"
}

// IncidentQuery filters and pages the incidents. Empty fields match every incident.
type IncidentQuery struct {
	model.Page
	Team  model.Team
	Group string
	// Open selects either the open or the ended ones.
	Open *bool
	// Period selects those that lasted for a part of it.
	Period Period
	// Rollout is the Number of the group's rollout that they have followed.
	Rollout uint64
	// Subscription selects those of one of the group's subscriptions.
	Subscription string
}

// Incidents returns one page of incidents: the open ones and then the ended ones, each newest first.
func (rd *Reader) Incidents(q IncidentQuery) (model.List[Incident], error) {
	v, now := rd.view(), rd.now()
	var lists []state.List[*state.Incident]
	for rank, open := range map[string]bool{"0": true, "1": false} {
		switch {
		case q.Open != nil && *q.Open != open:
		case q.Group != "":
			lists = append(lists, v.Incidents.NewestIn(q.Group, open).WithRank(rank))
		default:
			lists = append(lists, v.Incidents.Newest(open).WithRank(rank))
		}
	}
	list := listing[*state.Incident, Incident]{
		kind: "incidents", of: state.Union(lists...),
		show: func(r *state.Incident) Incident { return describeIncident(v, now, r).SeenBy(q.Team) },
	}
	if q.Team.Restricted() || q.Period != (Period{}) || q.Rollout != 0 {
		list.matches = q.matches
	}
	if q.Subscription != "" {
		if q.Group == "" {
			return model.List[Incident]{}, model.Invalid("/subscription", "needs a group")
		}
		runs := placedAndWatchedRuns(v, model.SubscriptionKey{Group: q.Group, Subscription: q.Subscription})
		list.matches = func(r *state.Incident) bool { return q.matches(r) && includes(r, q.Subscription, runs) }
	}
	return list.page(q.Page)
}

func (q *IncidentQuery) matches(r *state.Incident) bool {
	switch {
	case !maySeeIncident(q.Team, r),
		q.Rollout != 0 && (r.Deploy == nil || r.Deploy.Number != q.Rollout),
		!r.IsOpen() && r.EndedAt.Before(q.Period.From),
		!q.Period.To.IsZero() && !r.StoppedAt.Before(q.Period.To):
		return false
	}
	return true
}

// includes reports whether an incident was about a subscription. A large one names only its first subscriptions, so
// the runs must tell.
func includes(r *state.Incident, sub string, runs []state.Run) bool {
	return slices.Contains(r.Subscriptions, sub) ||
		r.Count > len(r.Subscriptions) && (wasDownAt(runs, r.OpenedAt) || wasDownAt(runs, r.GrownAt))
}

// Incident returns one incident.
func (rd *Reader) Incident(id string) (Incident, error) {
	v := rd.view()
	if r := v.Incidents.Get(id); r != nil {
		return rd.DescribeIncident(v, r), nil
	}
	return Incident{}, model.NotFound("incident", id)
}

// DescribeIncident adds what is wrong now to an incident of a given state.
func (rd *Reader) DescribeIncident(v *state.State, r *state.Incident) Incident {
	return describeIncident(v, rd.now(), r)
}

func describeIncident(v *state.State, now time.Time, r *state.Incident) Incident {
	out := Incident{Incident: *r, Length: r.Duration(now)}
	if !r.IsOpen() {
		return out
	}
	out.Problems = health.OfIncident(v, now, notify.KindsIn(v, r.Key()), r.Key())
	if !r.IsAboutService() {
		out.Level = health.OfGroup(v, now, r.Group).Level
	}
	if until := silencedUntil(v, r); until.After(now) {
		out.SilencedUntil = until
	}
	return out
}

// silencedUntil returns when the first of an incident's newest alarms is no longer silenced.
func silencedUntil(v *state.State, r *state.Incident) (until time.Time) {
	const sampled = 50
	for _, kind := range r.Kinds {
		for _, a := range take(v.OpenAlarms.Newest(r.Key(), kind), sampled) {
			data := model.EventData{Group: r.Group, InstanceID: a.Subject, Subscriptions: a.Names()}
			if o := v.Outages.Of(r.Group, a.Subscription); o != nil {
				data.InstanceID = o.Worker
			}
			end := notify.SilencedUntil(v, &model.Event{Type: kind, Data: data})
			if end.IsZero() {
				return end
			}
			until = model.Earlier(cmp.Or(until, end), end)
		}
	}
	return until
}

func maySeeIncident(team model.Team, r *state.Incident) bool {
	return team.Has(r.Group) || r.Group == "" && r.Kinds[0].Alarm().TeamsSee
}

// SeenBy leaves out what a team may not know: which webhooks others have, and why coordsvc itself is in trouble.
func (r Incident) SeenBy(team model.Team) Incident {
	if !team.Restricted() {
		return r
	}
	r.Messages = slices.Clone(r.Messages)
	for i := range r.Messages {
		if m := &r.Messages[i]; !team.Has(m.Owner) {
			m.WebhookID, m.Name, m.Owner = "", "", ""
		}
	}
	if r.Group != "" {
		return r
	}
	r.Findings = slices.Clone(r.Findings)
	for i := range r.Findings {
		r.Findings[i].Cause = ""
	}
	for i := range r.Problems {
		r.Problems[i].Cause = ""
	}
	if ack := r.Acknowledgement; ack != nil {
		r.Acknowledgement = &state.Acknowledgement{At: ack.At}
	}
	return r
}

// Reliability returns how reliable a group was on the last days, including today.
func (rd *Reader) Reliability(group string, days int) incidents.Report {
	return incidents.ReportOn(rd.view(), rd.now(), group, days)
}
