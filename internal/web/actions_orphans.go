package web

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// chooseOrphans returns the orphans that a form selects. A bulk action skips resolved ones.
func (f *form) chooseOrphans() (*selection[query.Orphan], error) {
	c := &selection[query.Orphan]{
		noun:  "orphan",
		nouns: "orphans",
		names: func(o *query.Orphan) (string, string, node) {
			return o.Group, o.Subscription, all(views.Badge(causeOf(o)),
				span("", textf("{} left by {}", o.Subscription, f.peerLink(o.Group, o.InstanceID))))
		},
	}
	if !f.has(paramAll) {
		return c, c.loadSelected(f.values[paramOrphan], func(id string) (query.Orphan, error) {
			o, err := f.Reader.Orphan(id)
			return o, pick(o.State == model.OrphanResolved && !c.one, model.ErrNotFound, err)
		})
	}
	v, err := parseView("/orphans", f.values)
	q := v.orphanQuery()
	q.Page = (model.Page{Limit: listLimit})
	if len(q.State) == 0 || q.State[0] == model.OrphanResolved {
		q.State = unresolved()
	}
	return c, cmp.Or(err, c.selectAll(f.Reader.Orphans(q)))
}

// orphanConfirmation adds an orphan to a confirmation. A change of its state or claim invalidates that confirmation.
func (f *form) orphanConfirmation(q *confirmation, o *query.Orphan) *confirmation {
	claim := cmp.Or(o.Claim, &query.Claim{})
	q.Group = o.Group
	q.seen = digest(o.ID, string(o.State), claim.ID)
	q.Facts = []views.Fact{
		fact("Left by", name(o.InstanceID)), fact("Cause", causeOf(o).Label), fact("Open for", f.age(o.OpenedAt)),
		fact("Claimed by", name(claim.Holder)), fact("Covered by", name(joinFirst(o.CoveredBy, 2))),
	}
	if o.State == model.OrphanResolved {
		q.noChangeMessage = fmt.Sprintf("%s is %s already", shortName(o.Subscription), enumWords(o.Resolution))
	}
	return q
}

func (f *form) askDismiss() (*confirmation, error) {
	c, err := f.chooseOrphans()
	if err != nil || len(c.list) == 0 {
		err = cmp.Or(err, pick(f.posted && !c.one, nil, notFoundError("orphan")))
		return &confirmation{noChangeMessage: "They are resolved already"}, err
	}
	q := c.newConfirmation("Dismiss", "Dismiss {}?")
	holders := []string{}
	q.seen = digest(each(c.list, func(o query.Orphan) string { return o.ID })...)
	for i := range c.list {
		if claim := c.list[i].Claim; claim != nil {
			holders = append(holders, claim.Holder)
		}
	}
	q.Danger = true
	q.Effects = nodes(
		"A dismissed orphan counts as resolved, and no worker is asked to take it over. You cannot undo this.",
		plural(
			len(holders),
			"1 claim is revoked, so {} must stop.",
			"{} claims are revoked, so {} must stop.",
			joinFirst(holders, namesShown),
		),
		textf("A workload declares {}, so the alarm goes on until you remove that from the workload.",
			joinFirst(f.declaredAmong(c.list), namesShown)),
		"A new orphan opens when a worker that runs the subscription leaves or drops it.",
	)
	q.Fields = []views.Field{{Name: paramReason, Label: "Reason", Hint: "Optional; kept with the record.", Max: "1024"}}
	if o := c.single(); o != nil {
		f.orphanConfirmation(q, o)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.applyToEach(resultMessages{done: "%s is dismissed", many: "%s dismissed"},
			func(o *query.Orphan) (bool, error) {
				_, err := f.Service.DismissOrphan(ctx, o.ID, f.values.Get(paramReason))
				return true, err
			})
	}
	return q, nil
}

func (f *form) declaredAmong(orphans []query.Orphan) (names []string) {
	for i := range orphans {
		o := &orphans[i]
		x, err := f.Reader.Placement(model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription})
		if err == nil && x.Declared {
			names = append(names, o.Subscription)
		}
	}
	return names
}
