package web

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// problemGroupsShown limits the groups whose problems a page lists, and problemsShown the rows for each group.
const problemGroupsShown, problemsShown = 5, 6

// attentionPanel renders the table "Needs attention", with causes and actions. It returns nil without rows.
func attentionPanel(rows []views.Row, notes ...node) node {
	if len(rows) == 0 {
		return nil
	}
	return &panel{views.Panel{
		ID: "verdict", Title: textf("Needs attention"), Rows: rows, Notes: notes,
		Columns: []views.Column{
			{Name: "What", Width: views.WidthEvents},
			{Name: "Status", Width: views.WidthRollout},
			{Name: "Cause", Wide: true},
			{Name: "Remedies", Width: views.WidthEvents, Wide: true},
		},
	}}
}

// withCommands renders advice, with the commands between its backticks in a monospace font.
func withCommands(advice string) node {
	var parts []node
	for i, part := range strings.Split(advice, "`") {
		parts = append(parts, pick(i%2 == 0, sentence(part), span("command", name(part))))
	}
	return join("", parts)
}

// worstProblems renders the table "Needs attention" for the worst of some groups.
func (p *screen) worstProblems(groups []query.GroupSummary, withPaused bool) node {
	several := len(groups) > 1
	groups = slices.DeleteFunc(worstFirst(groups), func(g query.GroupSummary) bool {
		return g.Health.Level == health.Fine && (!withPaused || g.Subscriptions.Paused == 0)
	})
	var rows []views.Row
	var notes []node
	for _, g := range listOf(groups, problemGroupsShown).Items {
		causes := slices.DeleteFunc(p.Reader.Causes(g.Group), func(c query.Cause) bool {
			return !withPaused && c.State == health.Paused
		})
		shown := each(listOf(causes, problemsShown).Items, func(c query.Cause) views.Row {
			return p.problemRow(&c, nil)
		})
		for _, r := range slices.Concat(p.outageRows(g.Group, &g.Health), shown, p.alarmRows(g.Group, &g.Health)) {
			r.Cells[0] = all(r.Cells[0], when(several, subline(groupName(g.Group))))
			rows = append(rows, r)
		}
		notes = append(notes, p.linkTo(p.groupView(g.Group),
			plural(max(len(causes)-problemsShown, 0), "1 more cause in {}", "{} more causes in {}", g.Group)))
	}
	rest := each(groups[min(len(groups), problemGroupsShown):], func(g query.GroupSummary) string { return g.Group })
	total := len(rest) + p.unlistedInView().Alarmed
	return attentionPanel(rows,
		append(notes, textf("See also {}", firstFew(rest, total, namesShown, p.groupLink)))...)
}

// problemRow renders one row for all subscriptions with the same cause. Its actions apply to all of them.
func (p *screen) problemRow(t *query.Cause, advice node) views.Row {
	x := &t.First[0]
	var subject string
	var what, cause node
	var remedies []views.Link
	if len(t.Names) <= 1 {
		subject = x.Subscription
		what = p.subscriptionLink(x.Group, x.Subscription)
		cause = p.cause(x)
		remedies = p.remediesOf(x)
	} else {
		subject = countNoun(len(t.Names), "", "subscriptions")
		first := each(t.First, func(x query.Placement) string { return x.Subscription })
		linked := func(id string) node { return p.subscriptionLink(x.Group, id) }
		what = all(span("name", subject), subline(firstFew(first, len(t.Names), len(first), linked)))
		cause = p.sharedCause(t)
		remedies = p.remedyLinks(x, paramGroup, x.Group, paramState, string(t.State), paramCause, t.Kind)
	}
	s := x.Status
	s.Since = t.Since
	s.NeedsPerson = t.NeedsPerson
	help := when(t.NeedsPerson, subline(views.Help(p.BasePath, s.DisplayName())))
	r := row(elementID("t", x.Group, string(t.State), t.Kind), what, p.state(&s),
		all(cause, advice), all(rowActions(remedies, subject), help))
	r.Key = stateStatus(&s).Key
	r.Urgent = t.NeedsPerson
	return r
}

// sharedCause renders the cause of a row's first subscription. For the row that collects rare causes, it lists a few of
// them.
func (p *screen) sharedCause(t *query.Cause) node {
	if x := &t.First[0]; t.Kind != query.OtherCauses {
		return all(sentence(x.Status.Cause), subline(textf("{}: {}", x.Subscription, p.causeDetails(x))))
	}
	return all("Other causes, such as:", join("", each(t.First, func(x query.Placement) node {
		return subline(textf("{}: {}", x.Subscription, sentence(x.Status.Cause)))
	})))
}
