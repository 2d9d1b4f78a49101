package web

import (
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const orphansListed = 50

// orphanList is the page at /orphans: unserved subscriptions, their age, and the peers that take them over.
func (s *site) orphanList(p *screen) (templ.Component, error) {
	filter := s.filter(p.v, "Search subscriptions",
		selectOf(paramState, "State", p.v.state, orphanStateOptions()),
		selectOf(paramClaim, "Claim", p.v.claim, claimOptions()),
		selectOf(paramCause, "Cause", p.v.cause, causeOptions()))
	return templ.Join(filter, p.part("orphans", s.orphanTable)), nil
}

func (s *site) orphanTable(p *screen) (templ.Component, error) {
	list, err := s.Service.Orphans(p.v.orphanQuery())
	t := table(s, p, "orphans", list, s.orphanRow)
	t.Bulk = s.orphanBulk(p.v, list.Total)
	return views.OrphanTablePart(t, s.unserved(p.v, p.v.instance)), err
}

// orphans is the extract beside the overview, or beside one peer.
func (s *site) orphans(p *screen) (templ.Component, error) {
	v := p.v
	list, err := s.Service.Orphans(coordinator.OrphanQuery{
		Page: model.Page{Limit: orphansPerPage}, Group: v.group, InstanceID: p.id, MostUrgent: true,
		State: pick(v.allOrphans, nil, unresolved()),
	})
	var more *views.Link
	if n := list.Total - len(list.Items); n > 0 {
		all := v.listAt("/orphans", p.id)
		all.state = pick(v.allOrphans, "all", "")
		more = &views.Link{Label: "and " + grouped(n) + " more", Href: s.url(all)}
	}
	t := table(s, p, "orphans", list, s.orphanRow)
	v.allOrphans = !v.allOrphans
	t.Shown, t.Toggle, t.ToggleLabel = grouped(list.Total), s.url(v), pick(v.allOrphans, "with resolved", "open only")
	return views.OrphansPart(t, p.id != "", s.unserved(v, p.id), more), err
}

func unresolved() []model.OrphanState {
	return []model.OrphanState{model.OrphanOpen, model.OrphanHeld}
}

func (s *site) countOrphans(q coordinator.OrphanQuery) int {
	q.Limit = 1
	list, _ := s.Service.Orphans(q) // only a cursor or a limit can be refused
	return list.Total
}

// unserved links the subscriptions whose orphans were dismissed, and that no peer serves; nil for none.
func (s *site) unserved(v view, instance string) *views.Link {
	n := s.countOrphans(coordinator.OrphanQuery{Group: v.group, InstanceID: instance, Unserved: true})
	if n == 0 {
		return nil
	}
	return &views.Link{
		Label: grouped(n) + " dismissed, served by nobody",
		Href:  s.url(view{route: "/subscriptions", group: v.group, localTime: v.localTime}),
	}
}

func (s *site) orphanRow(v view, now time.Time, o *coordinator.Orphan) views.OrphanRow {
	r := views.OrphanRow{
		ID: elementID("o", o.ID), Subscription: o.Subscription, Group: o.Group,
		Peer: o.InstanceID, PeerHref: s.peerURL(v, o.Group, o.InstanceID),
		Cause: leavingStatus(o.Cause, o.Due, o.Overdue), Opened: ageOf(now, o.OpenedAt), Claim: s.claim(v, now, o),
		Intent: spaced(o.Intent), Reason: o.DismissReason, CoveredBy: some(o.CoveredBy, subscriptionsNamed),
	}
	if (o.Cause == model.StatusDraining || o.Overdue) && !o.Deadline.IsZero() {
		r.Deadline = countdown(now, o.Deadline, o.Overdue)
	}
	if a := o.Assignment; a != nil {
		r.Asked = &views.Link{Label: a.Target, Href: s.peerURL(v, o.Group, a.Target)}
		if a.EndedAt.IsZero() {
			r.AskedUntil = countdown(now, a.ExpiresAt, false)
		}
	}
	switch o.State {
	case model.OrphanResolved:
		r.State = views.Status{Key: "healthy", Label: "Resolved"}
		r.Resolution = spaced(o.Resolution)
		r.Resolved = optional(ageOf(now, o.ResolvedAt), o.ResolvedAt)
	case model.OrphanHeld:
		r.State = views.Status{Key: "stale", Label: "Held"}
		r.Held = optional(clockOf(now, o.HeldUntil), o.HeldUntil)
	case model.OrphanOpen:
		r.State = views.Status{Key: "orphan", Label: "Open"}
		if r.Cause.Key == string(model.StatusDraining) { // its peer still does the work
			r.State.Key = r.Cause.Key
		}
	}
	if o.State != model.OrphanResolved {
		r.Pick, r.Actions = s.orphanActions(v, o)
	}
	return r
}

func (s *site) claim(v view, now time.Time, o *coordinator.Orphan) views.Claim {
	c := o.Claim
	if c == nil {
		return views.Claim{State: "none"}
	}
	m := views.Claim{
		State: "waiting", Holder: c.Holder, HolderHref: s.peerURL(v, o.Group, c.Holder),
		Token: "#" + decimal(c.Token), NotBefore: optional(clockOf(now, c.NotBefore), c.NotBefore),
	}
	if c.Ready {
		m.State = "ready"
	}
	if m.Start = start(now, c); m.Start.Since != nil {
		m.State = "waiting"
	}
	return m
}

func start(now time.Time, c *coordinator.Claim) views.Start {
	if c.IdleAt.IsZero() || now.Before(c.IdleAt) {
		return views.Start{By: optional(instant(c.IdleAt, ""), c.IdleAt)}
	}
	return views.Start{Since: new(ageOf(now, c.ReadyAt))}
}
