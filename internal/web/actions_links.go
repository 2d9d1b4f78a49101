package web

import (
	"net/url"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// What leads to actions from the pages of what they are about. All of it is empty on a dashboard that can only be read.

func one(name, value string) url.Values { return url.Values{name: {value}} }

// peerActions are what can be done to a peer as it is.
func (s *site) peerActions(v view, p *coordinator.Peer) []views.ActionLink {
	who := func() url.Values { return one(paramPeer, peerValue(p.Group, p.InstanceID)) }
	var list []views.ActionLink
	switch {
	case p.Status == model.StatusDraining:
		list = s.link("Cancel the drain", "cancel-drain", v, who(), false)
	case p.Shutdown != nil:
	case len(p.Directives) > 0:
		list = s.link("Withdraw the request to drain", "withdraw", v, who(), false)
	default:
		list = s.link("Ask to drain", "drain", v, who(), false)
	}
	// Its own page will be gone.
	return append(list, s.link("Forget", "forget",
		view{route: "/peers", localTime: v.localTime, reader: v.reader}, who(), true)...)
}

// orphanActions are what can be done to an unresolved orphan, and its name in a bulk action.
func (s *site) orphanActions(v view, o *coordinator.Orphan) (name string, list []views.ActionLink) {
	if !s.mayAct(v) {
		return "", nil
	}
	if o.Claim != nil {
		list = s.releaseLink(v, o.Claim)
	}
	list = append(list, s.link("Assign", "assign", v, one(paramOrphan, o.ID), false)...)
	return o.ID, append(list, s.link("Dismiss", "dismiss", v, one(paramOrphan, o.ID), true)...)
}

func (s *site) webhookActions(v view, w *webhook.Webhook) []views.ActionLink {
	which := func() url.Values { return one(paramWebhook, w.ID) }
	list := s.link("Send a test", "test", v, which(), false)
	list = append(list, s.link("Rotate the secret", "rotate-secret", v, which(), false)...)
	if w.Enabled {
		return append(list, s.link("Disable", "disable", v, which(), true)...)
	}
	return append(list, s.link("Enable", "enable", v, which(), false)...)
}

// picks reports whether peers can be ticked on the page.
func (s *site) picks(v view) bool { return s.mayAct(v) && (v.route == "/peers" || v.route == "/") }

func (s *site) peerBulk(v view, total int) *views.Bulk {
	if !s.picks(v) {
		return nil
	}
	return s.bulk("bulk-peers", v, total, views.ActionLink{Label: "Ask to drain", Href: "drain"},
		views.ActionLink{Label: "Forget", Href: "forget", Danger: true})
}

func (s *site) orphanBulk(v view, total int) *views.Bulk {
	if v.state == string(model.OrphanResolved) {
		return nil
	}
	return s.bulk("bulk-orphans", v, total, views.ActionLink{Label: "Dismiss", Href: "dismiss", Danger: true})
}

// bulk is the bar above a list: the filter goes along, so that "all that match" means what the list shows.
func (s *site) bulk(id string, v view, total int, buttons ...views.ActionLink) *views.Bulk {
	if !s.mayAct(v) || total == 0 {
		return nil
	}
	b := &views.Bulk{ID: id, Total: grouped(total)}
	filter := v
	filter.cursor, filter.claimsCursor, filter.allOrphans, filter.showAll = "", "", false, false
	values := filter.values()
	for _, name := range carriedNames() {
		for _, value := range values[name] {
			b.Hidden = append(b.Hidden, views.Hidden{Name: name, Value: value})
		}
	}
	b.Hidden = append(b.Hidden, views.Hidden{Name: paramBack, Value: address("", v.route, v.values())})
	for _, button := range buttons {
		button.Href = s.BasePath + actionsPrefix + button.Href
		b.Buttons = append(b.Buttons, button)
	}
	return b
}
