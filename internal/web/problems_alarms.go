package web

import (
	"net/url"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages/causes"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// alarmRow is a row of "Needs attention" for a whole alarm, or for one of its causes.
type alarmRow struct {
	// subject says what is affected, and details is the page that lists it.
	subject string
	details view
	// label is the text of the badge, and help the section of the manual.
	label, help string
	remedies    []views.Link
}

func (p *screen) renderAlarmRow(group string, t *health.Problem, a *alarmRow) views.Row {
	r := row(elementID("t", group, string(t.Event), string(t.Outage)), p.linkTo(a.details, a.subject),
		all(views.Badge(status(toneAlarm, capitalise(a.label))), subline(textf("for {}", p.age(t.Since)))),
		all(p.withWorkerLinks(group, t.Cause), subline(withCommands(t.Advice))),
		all(rowActions(a.remedies, a.subject), subline(views.Help(p.BasePath, a.help))))
	r.Key = toneAlarm
	r.Urgent = true
	return r
}

// outageRows returns a row for each cause of a group's outages.
func (p *screen) outageRows(group string, h *health.Group) (rows []views.Row) {
	for i := range h.Problems {
		for _, t := range h.Problems[i].Parts {
			if t.Outage == state.NoWorker && (t.Event == model.EventSubscriptionUnserved || p.isOverview) {
				continue // these have the row of their own obstacle, or the overview's panel of orphans
			}
			rows = append(rows, p.renderAlarmRow(group, &t, p.outageRow(group, &t)))
		}
	}
	return rows
}

func (p *screen) outageRow(group string, t *health.Problem) *alarmRow {
	words := causes.Of(t.Outage).Words
	a := &alarmRow{
		subject: pick(t.Count > 0, countNoun(t.Count, "subscription", "subscriptions"), "New workers"),
		details: p.at("/subscriptions", paramGroup, group), label: words, help: words,
	}
	dismiss := p.actionLink("Dismiss", "dismiss", paramGroup, group, paramWork, workStill, paramAll, "1")
	switch t.Outage { //nolint:exhaustive // the others have no remedy here
	case state.NoWorker:
		a.remedies = dismiss
	case state.JobInTrouble:
		a.subject, a.help = countNoun(t.Count, "job", "jobs"), "job"
		a.details = p.at("/groups/" + url.PathEscape(group))
		a.remedies = p.actionLink("Dismiss", "dismiss-job", paramGroup, group, paramAll, "1")
	case state.LastWorkerLost:
		a.subject, a.details = "The group", p.at("/peers", paramGroup, group)
		a.remedies = p.actionLink("Forget", "forget", paramPeer, pairValue(group, t.Worker))
	}
	return a
}

// alarmRows returns a row for each of a group's alarms, unless the rows of outages, subscriptions or a rollout show it.
func (p *screen) alarmRows(group string, h *health.Group) (rows []views.Row) {
	for i := range h.Problems {
		t := &h.Problems[i]
		switch t.Event { //nolint:exhaustive // a new alarm gets this row
		case model.EventSubscriptionUnserved, model.EventSubscriptionOrphaned, model.EventSubscriptionStalled,
			model.EventSubscriptionConflict, model.EventRolloutFailing:
			continue
		}
		alarm := notify.AlarmOf(t.Event)
		_, kind, _ := strings.Cut(string(t.Event), ".")
		rows = append(rows, p.renderAlarmRow(group, t, &alarmRow{
			subject: countNoun(t.Count, alarm.Noun, alarm.Noun+"s"), details: p.alarmDetailsURL(group, t),
			label: kind, help: kind,
		}))
	}
	return rows
}
