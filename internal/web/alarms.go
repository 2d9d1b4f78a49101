package web

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

// alarms renders the page of incidents and silences.
func (p *screen) alarms() []node {
	open := p.openIncidents().ifEmpty("Nothing needs attention.").note(p.noWebhookNote())
	return []node{open, p.silences(), p.pastIncidents()}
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
	list, err := p.Webhooks.TroubleFirst(model.Page{Limit: 1})
	return when(err == nil && list.Total == 0,
		textf("No webhook passes alarms on. {}", p.linkTo(p.at("/webhooks"), "Add one")))
}
