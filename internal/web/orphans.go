package web

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// orphans lists the open ones, and the resolved ones when the view asks for them; instance narrows to one peer's.
func (s *site) orphans(v view, sum coordinator.Summary, instance string) (views.OrphanList, error) {
	q := coordinator.OrphanQuery{
		Page: model.Page{Limit: orphansPerPage}, Group: v.group, InstanceID: instance, MostUrgent: true,
	}
	if !v.allOrphans {
		q.State = unresolved()
	}
	list, err := s.Service.Orphans(q)
	if err != nil {
		return views.OrphanList{}, err
	}
	other := v
	other.allOrphans = !v.allOrphans
	l := views.OrphanList{
		Part: s.partURL(v, "orphans"), Total: grouped(list.Total), ShowGroup: v.group == "" && len(sum.Groups) > 1,
		Toggle: s.url(other), ToggleLabel: "with resolved", Unserved: s.unserved(v, instance),
	}
	if v.allOrphans {
		l.ToggleLabel = "open only"
	}
	if instance != "" {
		l.ShowGroup, l.OfPeer = false, true
	}
	for i := range list.Items {
		l.Rows = append(l.Rows, s.orphanRow(v, sum.Now, &list.Items[i]))
	}
	if more := list.Total - len(list.Items); more > 0 {
		l.More, l.MoreHref = "and "+grouped(more)+" more", s.orphansURL(v, instance)
	}
	return l, nil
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

// orphansURL is the page of the orphans that a list beside something else shows the first of.
func (s *site) orphansURL(v view, instance string) string {
	to := view{route: "/orphans", group: v.group, localTime: v.localTime}
	to.instance = instance
	if v.allOrphans {
		to.state = "all"
	}
	return s.url(to)
}

func (s *site) orphanRow(v view, now time.Time, o *coordinator.Orphan) views.OrphanRow {
	r := views.OrphanRow{
		ID: elementID("o", o.ID), Subscription: o.Subscription, Group: o.Group,
		Peer: o.InstanceID, PeerHref: s.peerURL(v, o.Group, o.InstanceID),
		Cause: leavingStatus(o.Cause, o.Due, o.Overdue), Opened: ageOf(now, o.OpenedAt), Claim: s.claim(v, now, o),
		Intent: intent(o.Intent), Reason: o.DismissReason, CoveredBy: some(o.CoveredBy, subscriptionsNamed),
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
		r.Resolution = resolution(o.Resolution)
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

func resolution(r model.Resolution) string {
	if r == model.ResolvedTakenOver {
		return "taken over"
	}
	return string(r)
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
