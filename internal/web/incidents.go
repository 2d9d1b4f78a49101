package web

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const incidentsPerPage = 25

func (v view) incidentView(id string) view { return v.at("/incidents/" + url.PathEscape(id)) }

// incidentStatus returns an incident's badge: its group's health while it is open, and otherwise how it has ended.
func incidentStatus(r *query.Incident) views.Status {
	switch {
	case r.IsResolved():
		return status(toneGood, "Resolved")
	case !r.IsOpen():
		return status(toneNeutral, "Ended")
	case len(r.Problems) == 0:
		return status(toneChanging, "Recovering")
	case r.IsAboutService():
		return status(toneAlarm, "Open")
	}
	return levelStatus(r.Level)
}

func incidentTitle(r *query.Incident) node {
	what, _ := r.Summary()
	what, _, _ = strings.Cut(what, ". ") // an alarm about the service has whole sentences
	return sentence(capitalise(strings.TrimSuffix(what, ".")))
}

func (p *screen) incidentCell(r *query.Incident) node {
	return all(p.linkTo(p.incidentView(r.ID), incidentTitle(r)),
		subline(cmp.Or(groupName(r.Group), nodeOf("coordsvc"))))
}

// onIt says who has acknowledged an incident, or returns nil.
func onIt(r *query.Incident) node {
	ack := r.Acknowledgement
	if ack == nil {
		return nil
	}
	who := cmp.Or(name(ack.By), nodeOf("Someone"))
	return cmp.Or(textf("{} is on it: {}", who, ack.Note), textf("{} is on it.", who))
}

func (p *screen) acknowledgeLink(r *query.Incident) []views.Link {
	if !r.IsOpen() {
		return nil
	}
	return p.actionLink(pick(r.Acknowledgement == nil, "Acknowledge", "Take over"), "acknowledge", paramIncident, r.ID)
}

func (p *screen) openIncidents() *panel {
	list, err := p.Reader.Incidents(
		query.IncidentQuery{Page: p.page(incidentsPerPage), Group: p.group(), Open: new(true)})
	p.failed(err)
	layout := []views.Column{
		{Name: "Incident", Width: views.WidthFate},
		{Name: "Health", Width: views.WidthStatus},
		{Name: "Cause", Wide: true},
		{Name: "For", Width: views.WidthShare},
	}
	return table(p, "alarms", "Open incidents", layout, list, func(r *query.Incident) views.Row {
		return row(elementID("al", r.ID), p.incidentCell(r),
			all(views.Badge(incidentStatus(r)), subline(textf("silenced until {}", p.clock(r.SilencedUntil)))),
			all(p.currentProblems(r), subline(onIt(r))),
			all(p.age(r.StoppedAt), rowActions(p.acknowledgeLink(r), cmp.Or(r.Group, "coordsvc"))))
	})
}

// currentProblems renders the cause of an open incident's most urgent alarms, its other alarms, and what to do.
func (p *screen) currentProblems(r *query.Incident) node {
	if len(r.Problems) == 0 {
		return nodeOf("Its alarms have ended, but other work has stopped, and has not returned yet.")
	}
	first := &r.Problems[0]
	others := each(r.Problems[1:], func(t health.Problem) node {
		return subline(textf("Also, {}.", sentence(t.String())))
	})
	return all(p.withWorkerLinks(r.Group, first.Cause), join("", others), subline(withCommands(first.Advice)))
}

func (p *screen) pastIncidents() *panel {
	period, _ := p.period()
	list, err := p.Reader.Incidents(query.IncidentQuery{
		Page: model.Page{Limit: incidentsPerPage, Cursor: p.cursorOf(paramPast)}, Group: p.group(), Open: new(false),
		Period: period,
	})
	p.failed(err)
	t := p.incidentTable(paramPast, "Past incidents", list)
	t.Form = p.periodForm()
	return t.ifEmpty(pick(p.has(paramFrom, paramTo), "No incident lies in this period.", "No incident has ended yet."))
}

func (p *screen) incidentTable(id, title string, list model.List[query.Incident]) *panel {
	layout := []views.Column{
		{Name: "Incident", Width: views.WidthFate},
		{Name: "Status", Width: views.WidthStatus},
		{Name: "Cause", Wide: true},
		{Name: "Began", Width: views.WidthShare},
		{Name: "Lasted", Width: views.WidthShare},
	}
	return table(p, id, title, layout, list, func(r *query.Incident) views.Row {
		_, cause := r.Summary()
		return row(elementID(id, r.ID), p.incidentCell(r), views.Badge(incidentStatus(r)), sentence(cause),
			p.clock(r.StoppedAt), pick(r.IsOpen(), p.age(r.StoppedAt), nodeOf(durationText(r.Length))))
	})
}

// rolloutIncidents lists the incidents that opened during a rollout, or in the hour after it.
func (p *screen) rolloutIncidents(r *query.RolloutRecord) node {
	list, err := p.Reader.Incidents(
		query.IncidentQuery{Page: p.page(incidentsPerPage), Group: r.Group, Rollout: r.Number})
	p.failed(err)
	return when(list.Total > 0, p.incidentTable("incidents", "Incidents during or after this rollout", list))
}

func (p *screen) countRolloutIncidents(r *query.RolloutRecord) node {
	list, _ := p.Reader.Incidents(query.IncidentQuery{ // the only error is an invalid cursor
		Page: model.Page{Limit: 1}, Group: r.Group, Rollout: r.Number,
	})
	if list.Total == 1 {
		return p.linkTo(p.incidentView(list.Items[0].ID), "1 incident")
	}
	return p.linkTo(p.rolloutView(r), plural(list.Total, "", "{} incidents"))
}

// openIncidentLink returns a link to a group's open incident, or to the list if it has several.
func (p *screen) openIncidentLink(group string) []views.Link {
	list, _ := p.Reader.Incidents(query.IncidentQuery{Page: model.Page{Limit: 1}, Group: group, Open: new(true)})
	switch list.Total {
	case 0:
		return nil
	case 1:
		return []views.Link{p.to("Incident", p.incidentView(list.Items[0].ID))}
	}
	return []views.Link{p.to("Incidents", p.at("/alarms", paramGroup, group))}
}

func (f *form) askAcknowledge() (*confirmation, error) {
	r, err := f.Reader.Incident(f.values.Get(paramIncident))
	if err != nil {
		return nil, nameNotFound(err, "incident")
	}
	q := newConfirmation("Acknowledge", textf("Acknowledge this incident?"))
	q.Group = r.Group
	q.Facts = []views.Fact{
		fact("Incident", span("long", incidentTitle(&r))), fact("Acknowledged", span("long", onIt(&r))),
	}
	q.Effects = nodes("The chats are told that you are on it, PagerDuty's alert is acknowledged, and the reminders stop.",
		"The incident stays open, and a new incident pages again.")
	q.Fields = []views.Field{{Name: paramReason, Label: "Note", Hint: "Optional; what you are doing.", Max: "1024"}}
	q.noChangeMessage = pick(r.IsOpen(), "", "The incident has ended")
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.Acknowledge(ctx, r.ID, f.values.Get(paramReason))
		return successOutcome("The incident is acknowledged"), err
	}
	return q, nil
}
