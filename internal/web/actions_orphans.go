package web

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

type chosenOrphans = chosen[coordinator.Orphan]

// chooseOrphans leaves the resolved ones out of a bulk action.
func (s *site) chooseOrphans(f *form) (*chosenOrphans, error) {
	c := &chosenOrphans{noun: "orphan", row: func(o *coordinator.Orphan) views.NamedRow {
		return views.NamedRow{
			Name: o.Subscription, Group: o.Group, By: o.InstanceID, Href: s.peerURL(f.view, o.Group, o.InstanceID),
			Status: status(o.Cause),
		}
	}}
	if f.values.Get(paramAll) == "" {
		return c, tick(c, f.values[paramOrphan], func(id string) (coordinator.Orphan, error) {
			o, err := s.Service.Orphan(id)
			return o, pick(o.State == model.OrphanResolved && !c.one, model.ErrNotFound, err)
		})
	}
	v, err := f.filter("/orphans")
	q := v.orphanQuery()
	q.Page = model.Page{Limit: listLimit}
	if v.state == "all" || v.state == string(model.OrphanResolved) {
		q.State = unresolved()
	}
	return c, cmp.Or(err, c.all(s.Service.Orphans(q)))
}

func claimOf(o *coordinator.Orphan) string {
	if o.Claim == nil {
		return ""
	}
	return o.Claim.ID
}

func (s *site) orphanFacts(o *coordinator.Orphan) []views.Fact {
	now := s.Now()
	list := []views.Fact{
		{Name: "Left by", Text: o.InstanceID},
		{Name: "Cause", Text: status(o.Cause).Label},
		ageFact("Open for", now, o.OpenedAt),
	}
	if o.Claim != nil {
		list = append(list, views.Fact{Name: "Claimed by", Text: o.Claim.Holder})
	}
	if len(o.CoveredBy) > 0 {
		list = append(list, views.Fact{Name: "Covered by", Text: some(o.CoveredBy, subscriptionsNamed)})
	}
	return list
}

// askDismiss ends orphans because somebody says that nobody need take them over.
func (s *site) askDismiss(f *form) (*question, error) {
	c, err := s.chooseOrphans(f)
	if err != nil {
		return nil, err
	}
	if len(c.list) == 0 {
		if f.posted && !c.one {
			return &question{already: alreadySo("They are resolved already", "")}, nil
		}
		return nil, missing(model.ErrNotFound, "No such orphan", "It was resolved, and has left the history meanwhile.")
	}
	q := c.question(views.Confirm{
		Before: "Dismiss ", After: "?", Button: "Dismiss", Danger: true, Consequences: dismissConsequences(c),
		Fields: []views.Field{
			{Name: paramReason, Label: "Reason", Hint: "Optional; kept with the record.", Max: "1024"},
		},
	}, "resolved already.", func(o *coordinator.Orphan) []string { return []string{o.ID} })
	if o := c.single(); o != nil {
		q.seen, q.page.Facts = digest(o.ID, string(o.State), claimOf(o)), s.orphanFacts(o)
		if o.State == model.OrphanResolved {
			q.already = alreadySo(short(o.Subscription)+" is "+spaced(o.Resolution)+" already", "")
		}
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.each(deed{done: "dismissed", moved: "resolved meanwhile"}, func(o *coordinator.Orphan) (bool, error) {
			_, err := s.Service.DismissOrphan(ctx, o.ID, f.values.Get(paramReason))
			return true, err
		})
	}
	return q, nil
}

func dismissConsequences(c *chosenOrphans) []views.Sentence {
	claimed := 0
	for i := range c.list {
		if c.list[i].Claim != nil {
			claimed++
		}
	}
	list := []views.Sentence{
		sentence(words("It counts as resolved: nobody is asked to take it over, and it cannot be claimed as an orphan any more. This cannot be taken back.")),
	}
	if len(c.list) > 1 {
		list[0] = sentence(words("They count as resolved: nobody is asked to take them over. This cannot be taken back."))
	}
	switch o := c.single(); {
	case o != nil && o.Claim != nil:
		list = append(list, sentence(words("The claim of "), named(o.Claim.Holder),
			words(" is revoked: it must stop serving it.")))
	case claimed > 0:
		list = append(list, sentence(words(counted(claimed, "claim is revoked: its holder must stop.",
			"claims are revoked: their holders must stop."))))
	}
	return append(list, sentence(words("It opens anew when a peer that serves it leaves or drops it.")))
}
