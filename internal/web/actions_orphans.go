package web

import (
	"context"
	"errors"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// chosenOrphans are the orphans that an action is about.
type chosenOrphans struct {
	list []coordinator.Orphan
	// over counts those ticked that are resolved already, or gone.
	over int
	one  bool
}

func (s *site) chooseOrphans(f *form) (chosenOrphans, error) {
	if f.values.Get(paramAll) != "" {
		return s.allOrphans(f)
	}
	ids := f.values[paramOrphan]
	if len(ids) == 0 {
		return chosenOrphans{}, nothingChosen("orphans")
	}
	c := chosenOrphans{one: len(ids) == 1}
	for _, id := range ids {
		o, err := s.Service.Orphan(id)
		switch {
		case errors.Is(err, model.ErrNotFound):
			c.over++
		case err != nil:
			return c, err
		case o.State == model.OrphanResolved && !c.one:
			c.over++
		default:
			c.list = append(c.list, o)
		}
	}
	return c, nil
}

// allOrphans are the unresolved ones that a filter matches.
func (s *site) allOrphans(f *form) (chosenOrphans, error) {
	v, err := f.filter("/orphans")
	if err != nil {
		return chosenOrphans{}, err
	}
	q := v.orphanQuery()
	q.Page = model.Page{Limit: listLimit}
	if v.state == "all" || v.state == string(model.OrphanResolved) {
		q.State = unresolved()
	}
	list, err := s.Service.Orphans(q)
	if err == nil && (list.Total > maxBulk || list.NextCursor != "") {
		err = tooMany(list.Total, "orphans")
	}
	if err == nil && len(list.Items) == 0 {
		err = &refusal{
			http.StatusUnprocessableEntity, "No orphan matches",
			"The filter matches nothing that is unresolved any more. Go back and choose again.",
		}
	}
	return chosenOrphans{list: list.Items}, err
}

func (c *chosenOrphans) single() *coordinator.Orphan {
	if c.one && len(c.list) == 1 {
		return &c.list[0]
	}
	return nil
}

func (c *chosenOrphans) seen() string {
	if o := c.single(); o != nil {
		return digest(o.ID, string(o.State), claimOf(o))
	}
	ids := make([]string, len(c.list))
	for i := range c.list {
		ids[i] = c.list[i].ID
	}
	return digest(ids...)
}

func claimOf(o *coordinator.Orphan) string {
	if o.Claim == nil {
		return ""
	}
	return o.Claim.ID
}

func (s *site) fillOrphans(m *views.Confirm, f *form, c *chosenOrphans) {
	if o := c.single(); o != nil {
		m.Name, m.Group, m.Facts = o.Subscription, o.Group, s.orphanFacts(o)
		return
	}
	m.Noun = counted(len(c.list), "orphan", "orphans")
	for i := range c.list[:min(len(c.list), namedInList)] {
		o := &c.list[i]
		m.Named = append(m.Named, views.NamedRow{
			Name: o.Subscription, Group: o.Group, By: o.InstanceID, Href: s.peerURL(f.view, o.Group, o.InstanceID),
			Status: status(o.Cause),
		})
	}
	if more := len(c.list) - len(m.Named); more > 0 {
		m.NamedMore = "and " + grouped(more) + " more"
	}
	if c.over > 0 {
		m.Warning = say(words(counted(c.over, "orphan that was ticked is", "orphans that were ticked are") +
			" resolved already."))
	}
}

func (s *site) orphanFacts(o *coordinator.Orphan) []views.Fact {
	now := s.Now()
	list := []views.Fact{
		{Name: "Left by", Text: o.InstanceID},
		{Name: "Cause", Text: status(o.Cause).Label},
		{Name: "Open for", At: optional(ageOf(now, o.OpenedAt), o.OpenedAt), Age: true},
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
func (s *site) askDismiss(r *http.Request, f *form) (*question, error) {
	c, err := s.chooseOrphans(f)
	if err != nil {
		return nil, err
	}
	if len(c.list) == 0 {
		if r.Method == http.MethodPost && !c.one {
			return &question{already: alreadySo("They are resolved already", "")}, nil
		}
		return nil, &missingError{"No such orphan", "It was resolved, and has left the history meanwhile."}
	}
	q := &question{seen: c.seen()}
	if len(c.list) > typedAbove {
		q.typed = len(c.list)
	}
	q.page = views.Confirm{
		Before: "Dismiss ", After: "?", Button: "Dismiss", Danger: true, Consequences: dismissConsequences(&c),
		Fields: []views.Field{
			{Name: paramReason, Label: "Reason", Hint: "Optional; kept with the record.", Max: "1024"},
		},
	}
	s.fillOrphans(&q.page, f, &c)
	if o := c.single(); o != nil && o.State == model.OrphanResolved {
		q.already = alreadySo(short(o.Subscription)+" is "+resolution(o.Resolution)+" already", "")
	}
	q.do = func(ctx context.Context) (outcome, error) { return s.dismiss(ctx, &c, f.values.Get(paramReason)) }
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
		say(words("It counts as resolved: nobody is asked to take it over, and it cannot be claimed as an orphan any more. This cannot be taken back.")),
	}
	if len(c.list) > 1 {
		list[0] = say(words("They count as resolved: nobody is asked to take them over. This cannot be taken back."))
	}
	switch o := c.single(); {
	case o != nil && o.Claim != nil:
		list = append(list, say(words("The claim of "), named(o.Claim.Holder),
			words(" is revoked: it must stop serving it.")))
	case claimed > 0:
		list = append(list, say(words(counted(claimed, "claim is revoked: its holder must stop.",
			"claims are revoked: their holders must stop."))))
	}
	return append(list, say(words("It opens anew when a peer that serves it leaves or drops it.")))
}

func (s *site) dismiss(ctx context.Context, c *chosenOrphans, reason string) (outcome, error) {
	if o := c.single(); o != nil {
		_, err := s.Service.DismissOrphan(ctx, o.ID, reason)
		return outcome{result: done(short(o.Subscription) + " is dismissed"), objects: 1}, err
	}
	t := tally{noun: [2]string{"orphan", "orphans"}, done: "dismissed", harmless: "resolved meanwhile"}
	t.each(len(c.list), func(i int) {
		_, err := s.Service.DismissOrphan(ctx, c.list[i].ID, reason)
		harmless := errors.Is(err, model.ErrEnded) || errors.Is(err, model.ErrNotFound)
		t.add(c.list[i].Subscription, err == nil, harmless, err)
	})
	return t.outcome()
}
