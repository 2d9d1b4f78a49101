package web

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// alarm is an open alarm with its group.
type alarm struct {
	health.Problem

	group string
	level health.Level
}

// alarms renders the page of open alarms and silences.
func (p *screen) alarms() []node {
	var open []alarm
	groups := p.rankedGroups(paramCursor, true)
	for _, g := range groups.Items {
		for _, t := range g.Health.Problems {
			open = append(open, alarm{t, g.Group, g.Health.Level})
		}
	}
	layout := []views.Column{
		{Name: "Alarm", Width: views.WidthFate},
		{Name: "Health", Width: views.WidthStatus},
		{Name: "Cause", Wide: true},
		{Name: "For", Width: views.WidthShare},
	}
	list := model.List[alarm]{Items: open, Total: groups.Total, NextCursor: groups.NextCursor}
	t := table(p, "alarms", "Open alarms", layout, list, func(a *alarm) views.Row {
		what := all(p.linkTo(p.alarmDetailsURL(a.group, &a.Problem), sentence(capitalise(a.What))),
			subline(groupName(a.group)))
		return row(elementID("al", a.group, string(a.Event)), what, views.Badge(levelStatus(a.level)),
			all(sentence(a.Cause), subline(withCommands(a.Advice))), p.age(a.Since))
	})
	none := pick(len(p.sum.ServiceAlarms) == 0, "Nothing needs attention.", "No group has an alarm.")
	return columns([]node{t.ifEmpty(none).note(p.noWebhookNote()), p.silences()}, p.events(eventFilter{
		types: "subscription.* group.*", none: "No alarm was raised recently.",
	}))
}

// alarmDetailsURL returns the URL of the page with an alarm's details.
func (v view) alarmDetailsURL(group string, t *health.Problem) view {
	if flag := workerFlag(t); flag != "" {
		return v.at("/peers", paramGroup, group, paramFlag, flag)
	}
	return v.groupView(group)
}

// workerFlag returns the filter for the workers that an alarm counts, or "" if the alarm is not about workers.
func workerFlag(t *health.Problem) string {
	return map[model.EventType]string{
		model.EventSubscriptionStuck: flagStuck, model.EventSubscriptionOverdue: flagOverdue,
	}[t.Event]
}

// noWebhookNote returns a note that alarms are sent nowhere, or nil if a webhook exists.
func (p *screen) noWebhookNote() node {
	if p.reader.isLimited() {
		return nil
	}
	list, err := p.Webhooks.List(model.Page{Limit: 1})
	return when(err == nil && list.Total == 0,
		textf("No webhook passes alarms on. {}", p.linkTo(p.at("/webhooks"), "Add one")))
}
