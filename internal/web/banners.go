package web

import (
	"cmp"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

func banner(id, tone string, title, text node) node { return views.Banner("b-"+id, tone, title, text) }

// outageAdvice says what still works while a dependency, such as the store, is unavailable.
func outageAdvice(part string) string {
	return map[string]string{ //nolint:gosec // sentences, not credentials
		"bus":         "HTTP still works. Workers that send heartbeats over the bus do not turn stale until it is back.",
		"store":       "Changes such as shutdowns and claims get 503 until it is back.",
		"elector":     "No leader can be elected until it is back.",
		"certificate": "The TLS certificate is invalid or has expired. The last valid one stays in use.",
		"keys":        "The last valid keys stay in use. Repair the file before a replica restarts.",
		"tokens":      "The last valid file stays in force, with the entries that were removed since.",
	}[part]
}

// banners returns the warnings about the service itself, which stand above a page's content.
func (p *screen) banners() (list []node) {
	add := func(id string, title, text node) { list = append(list, banner(id, views.ToneWarn, title, text)) }
	if p.sum.Leader.Identity == "" {
		add(
			"leader",
			textf("No leader"),
			textf("Workers keep working, and their requests wait. This is the state at {}.",
				p.clock(cmp.Or(p.AsOf(), p.sum.Now))),
		)
	}
	for _, part := range p.sum.Parts {
		if !part.Ready {
			title := capitalise(part.Name) + pick(part.Name == "bus", " ("+part.Kind+")", "")
			add(part.Name, textf("{} unavailable", title), all(outageAdvice(part.Name), dim(name(part.Reason))))
		}
		if warning := part.Fill.Warning(); warning != "" {
			add("filling", textf("The store is filling up"), name(warning))
		}
	}
	list = append(list, p.serviceAlarms()...)
	if !p.isOverview { // the overview shows this banner beside the orphans
		list = append(list, p.massStaleness())
	}
	silences := p.Webhooks.ActiveSilences()
	for _, s := range silences[:min(len(silences), namesShown)] {
		add(elementID("silence", s.ID), textf("Deliveries are silenced"),
			all(textf("for {} until {}", silenceScope(&s), p.clock(s.Until)), dim(name(s.Reason))))
	}
	if more := len(silences) - namesShown; more > 0 {
		add("silences", plural(more, "1 more silence", "{} more silences"), p.linkTo(p.at("/alarms"), "Show all"))
	}
	if p.sum.GraceUntil.After(p.sum.Now) {
		list = append(list, banner("grace", views.ToneInfo, textf("The service was interrupted"),
			textf("Workers that could not reach it do not turn stale before {}.", p.clock(p.sum.GraceUntil))))
	}
	return list
}

// serviceAlarms returns the banners of the service's own alarms.
func (p *screen) serviceAlarms() (list []node) {
	for i, t := range p.sum.ServiceAlarms {
		b := t.Event.Spec().Alarm.Banner
		if b.Title == "" {
			continue
		}
		if t.Event == model.EventWebhookBroken && p.sum.ReachesNobody {
			b.Title = "Alarms reach nobody"
		}
		text := all(b.Text, dim(withCommands(t.Cause)))
		if b.Link != "" {
			text = all(withCommands(t.Cause), p.linkTo(p.at(b.Path), b.Link))
		}
		list = append(list, banner(elementID("service", strconv.Itoa(i)), views.ToneWarn, textf(b.Title), text))
	}
	if more := len(list) - namesShown; more > 0 {
		return append(list[:namesShown], banner("service", views.ToneWarn,
			plural(more, "1 more alarm is about coordsvc itself", "{} more alarms are about coordsvc itself"),
			withCommands("`coordsvc alarms` lists them.")))
	}
	return list
}

func (p *screen) massStaleness() node {
	const text = "At least half of its workers timed out together, so check the network. Orphan events wait until {}."
	var list []node
	for _, g := range p.groups() {
		if !g.MassStaleUntil.IsZero() && g.InCrashLoops == 0 { // a crash loop explains the timeouts
			list = append(
				list,
				banner(elementID("mass", g.Group), views.ToneWarn, textf("Mass staleness in {}", g.Group),
					textf(text, p.clock(g.MassStaleUntil))),
			)
		}
	}
	if more := max(len(list)-namesShown, 0) + p.unlistedInView().MassStale; more > 0 {
		list = append(list[:min(len(list), namesShown)], banner("mass", views.ToneWarn,
			plural(more, "Mass staleness in 1 more group", "Mass staleness in {} more groups"), nil))
	}
	return join("", list)
}
