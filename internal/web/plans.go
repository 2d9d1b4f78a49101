package web

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const plansShown = 10

func planRoute(id string) string { return "/plans/" + url.PathEscape(id) }

// plan renders the page of one plan: which worker is to take which orphan, and why.
func (p *screen) plan() []node {
	plan, err := p.Reader.PlanByID(p.id)
	if p.failed(nameNotFound(err, "plan")) {
		return nil
	}
	p.setView(p.set(paramGroup, plan.Group))
	p.setRecordTitle("Plan for "+plan.Group, "Assignments", p.inSameGroup("/assignments"))
	return []node{
		views.Detail(
			"plan",
			textf("Plan for {}", plan.Group),
			block("state", p.planBadge(&plan)),
			views.Buttons(
				pick(
					len(plan.Choices) > 0 && p.isOpen(&plan),
					p.actionLink("Apply", "apply-plan", paramPlan, plan.ID),
					nil,
				),
			),
			views.Facts(p.planFacts(&plan)...),
		),
		tableExcerpt(
			p,
			"choices",
			"Takeovers",
			choiceColumns(),
			listOf(plan.Choices, len(plan.Choices)),
			func(c *model.Choice) views.Row {
				return row(
					elementID("x", c.Subscription),
					all(
						p.subscriptionLink(plan.Group, c.Subscription),
						subline(textf("orphaned {}", p.ago(c.OpenedAt))),
					),
					p.peerLink(plan.Group, c.TargetInstanceID),
					name(c.Reason),
				)
			},
		).ifEmpty(
			"There is no orphan to assign, or no worker to take one.",
		),
	}
}

func choiceColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Goes to", Width: views.WidthOwner, Wide: true},
		{Name: "Because", Wide: true},
	}
}

func (m renderTime) isOpen(plan *state.Plan) bool {
	return plan.AppliedAt.IsZero() && m.now.Before(plan.ExpiresAt)
}

func (m renderTime) planBadge(plan *state.Plan) node {
	over := pick(plan.AppliedAt.IsZero(), status(toneNeutral, "Expired"), status(toneGood, "Applied"))
	return views.Badge(pick(m.isOpen(plan), status(toneChanging, "Proposed"), over))
}

func (m renderTime) planFacts(plan *state.Plan) []views.Fact {
	return []views.Fact{
		fact(
			"Strategy",
			enumWords(plan.Strategy),
		),
		fact("Made", m.clock(plan.CreatedAt)),
		fact("Applied", m.clock(plan.AppliedAt)),
		fact("Can be applied until", when(plan.AppliedAt.IsZero(), m.clock(plan.ExpiresAt))),
		fact("Left for another plan", plural(plan.Omitted, "1 subscription", "{} subscriptions")),
	}
}

func (p *screen) planTable() node {
	return tableExcerpt(
		p,
		"plans",
		"Plans",
		planColumns(),
		listOf(p.Reader.Plans(p.group()), plansShown),
		func(plan *state.Plan) views.Row {
			return row(
				elementID("pl", plan.ID),
				all(p.linkTo(p.at(planRoute(plan.ID)), planContent(plan)), p.inGroup(plan.Group)),
				p.planBadge(plan),
				enumWords(plan.Strategy),
				p.ago(plan.CreatedAt),
			)
		},
	).links(
		p.actionLink("Plan takeovers", "plan", paramGroup, p.group())...).ifEmpty(
		"No plan was made in the last half hour.",
	)
}

func planColumns() []views.Column {
	return []views.Column{
		{Name: "Plan"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Strategy", Width: views.WidthOwner},
		{Name: "Time", Width: views.WidthWhen},
	}
}

func planContent(plan *state.Plan) string {
	targets := each(plan.Choices, func(c model.Choice) string { return c.TargetInstanceID })
	slices.Sort(targets)
	return pick(targets == nil, "nothing to assign", fmt.Sprintf(
		"%s to %s",
		countNoun(
			len(plan.Choices),
			"subscription",
			"subscriptions",
		),
		countNoun(len(slices.Compact(targets)), "worker", "workers"),
	))
}

// askPlan builds the confirmation for creating a plan. Applying it is a separate action.
func (f *form) askPlan() (*confirmation, error) {
	q := newConfirmation("Make the plan", textf("Plan takeovers for the open orphans?"))
	group := f.withNotes(f.groupChoice(""), func(g query.GroupSummary) string {
		return countNoun(g.OpenOrphans, "open orphan", "open orphans")
	})
	group.Required = true
	group.Value = f.values.Get(paramGroup)
	q.needsToken = true
	q.Effects = nodes("A plan is a proposal. Nothing is assigned until you apply it.",
		"It gives a group's unclaimed, unassigned orphans to the healthy workers that can take them.")
	q.Fields = []views.Field{group, selectField(paramStrategy, "Strategy",
		string(model.StrategyLeastLoaded), "Least loaded: the worker with the fewest subscriptions",
		string(model.StrategySticky), "Sticky: the worker that claimed it last, else the least loaded",
		string(model.StrategyRendezvous), "Rendezvous: by hash, so that few move when workers join or leave")}
	if len(f.sum.Groups) == 0 {
		q.Blocked = "No group is known yet, so there is nothing to plan for."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		plan, err := f.Service.MakePlan(ctx, coordinator.PlanRequest{
			Group: f.values.Get(paramIn), Strategy: model.Strategy(f.values.Get(paramStrategy)),
		})
		out := successOutcome("The plan is made")
		out.to = planRoute(plan.ID)
		out.Text = pick(len(plan.Choices) > 0, "Nothing is assigned yet.", "")
		return out, err
	}
	return q, nil
}

// askApply builds the confirmation for applying a plan, which turns it into assignments.
func (f *form) askApply() (*confirmation, error) {
	plan, err := f.Reader.PlanByID(f.values.Get(paramPlan))
	q := newConfirmation("Apply the plan", textf("Assign {}?", planContent(&plan)), plan.ID)
	q.Group = plan.Group
	q.Facts = f.planFacts(&plan)
	q.count = len(plan.Choices)
	q.Effects = nodes("Each worker is asked in the answers to its heartbeats, and decides by itself.",
		"If the orphans or the workers have changed since the plan was made, nothing is assigned.")
	switch {
	case !plan.AppliedAt.IsZero():
		q.noChangeMessage = "The plan is applied already"
	case len(plan.Choices) == 0:
		q.Blocked = "The plan has no assignments, so there is nothing to apply."
	case !f.isOpen(&plan):
		q.Blocked = "The plan has expired. Make another one."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		applied, err := f.Service.ApplyPlan(ctx, plan.ID)
		out := successOutcome("The plan is applied")
		out.Text = planContent(&applied)
		out.objects = len(applied.Choices)
		return out, err
	}
	return q, nameNotFound(err, "plan")
}
