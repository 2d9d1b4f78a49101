package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const missingShown, lagsShown = 25, 10

// declared compares what should run with what does.
func (p *screen) declared() node {
	groups := slices.DeleteFunc(
		p.groups(),
		func(g query.GroupSummary) bool { return g.Subscriptions.Declared == 0 },
	)
	return when(len(groups) > 0, extract(p, "declared", "What should run",
		declaredColumns(), listOf(groups, len(groups)),
		func(g *query.GroupSummary) views.Row {
			c := g.Subscriptions
			return row(elementID("w", g.Group), p.groupLink(g.Group), c.Declared,
				c.Served, tally(pick(c.Unserved > 0, red, blue), c.Missing), tally(grey, c.Paused))
		}))
}

func declaredColumns() []views.Column {
	return []views.Column{
		{Name: "Group"},
		{Name: "Declared", Width: views.WidthCount},
		{Name: "Served", Width: views.WidthCount},
		{Name: "Missing", Width: views.WidthCount},
		{Name: "Paused", Width: views.WidthCount},
	}
}

// notRunning shows the first ones of each condition, so that many of one kind hide no other.
func (p *screen) notRunning() node {
	var down model.List[query.Placement]
	for _, condition := range []state.Condition{state.Unserved, state.Missing, state.Paused} {
		list, err := p.Reader.Placements(p.group(), model.Page{Limit: missingShown}, condition)
		p.failed(err)
		slices.SortFunc(list.Items, func(a, b query.Placement) int {
			return cmp.Or(cmp.Compare(a.Group, b.Group), ranges.Compare(a.Subscription, b.Subscription))
		})
		down.Items = append(down.Items, list.Items...)
		down.Total += list.Total
	}
	return when(
		down.Total > 0,
		extract(p, "missing", "Not running", missingColumns(), down,
			func(x *query.Placement) views.Row {
				workers := pick(x.Owned(), []string{x.Owner.ID}, x.ServedBy)
				return row(
					elementID("m", x.Group, x.Subscription),
					all(
						p.subscriptionLink(x.Group, x.Subscription),
						p.inGroup(x.Group),
					),
					all(views.Badge(stateStatus(x)), below(p.stateAge(x))),
					all(p.cause(x), block("", rowActions(p.remediesOf(x), x.Subscription))),
					p.peerLinks(x.Group, workers, len(workers)),
				)
			}),
	)
}

func missingColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Why", Width: views.WidthOwner, Wide: true},
		{Name: "Worker", Width: views.WidthFate, Wide: true},
	}
}

func (p *screen) behind() node {
	lags := slices.DeleteFunc(
		slices.Clone(p.Reader.Lags(p.group(), lagsShown)),
		func(l query.Lag) bool { return l.BehindSeconds <= 0 },
	)
	return when(len(lags) > 0, extract(p, "behind", "Furthest behind",
		lagColumns(), listOf(lags, lagsShown),
		func(l *query.Lag) views.Row {
			return row(
				elementID("g", l.Group, l.InstanceID, l.Subscription),
				all(p.subscriptionLink(l.Group, l.Subscription), p.inGroup(l.Group)),
				behindText(l.BehindSeconds),
				drawing(
					curve(l.Curve),
				),
				when(l.HasPosition, l.Position, below(p.stalled(l))),
				p.peerLink(l.Group, l.InstanceID),
			)
		}))
}

func lagColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Behind", Width: views.WidthStatus},
		{Name: "Trend", Width: views.WidthSparkline, Wide: true},
		{Name: "Position", Width: views.WidthWhen},
		{Name: "Worker", Width: views.WidthFate, Wide: true},
	}
}

func (m moment) stalled(l *query.Lag) node {
	return when(l.Stalled, span("late", say("stalled for {}", m.age(l.AdvancedAt))))
}
