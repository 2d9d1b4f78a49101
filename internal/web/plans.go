package web

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// plansShown bounds the plans beside the assignments; the newest come first.
const plansShown = 10

func planRoute(id string) string { return "/plans/" + url.PathEscape(id) }

// plan is the page of one plan: who is to take what, and why.
func (s *site) plan(p *screen) (templ.Component, error) {
	plan, err := s.Service.PlanByID(p.id)
	if err != nil {
		return nil, missing(err, "No such plan", "Plans are kept for half an hour. Make another one.")
	}
	p.title, p.back = "Plan for "+plan.Group, views.Link{Label: "Assignments", Href: s.pageURL(p.v, "/assignments")}
	return p.fixed("plan", views.PlanPart(s.planDetail(p.v, p.sum.Now, &plan))), nil
}

func (s *site) planDetail(v view, now time.Time, p *state.Plan) views.PlanDetail {
	d := views.PlanDetail{
		Part: s.partURL(v, "plan"), Group: p.Group, Status: planStatus(now, p), Facts: planFacts(now, p),
	}
	for i := range p.Choices {
		c := &p.Choices[i]
		d.Rows = append(d.Rows, views.PlanRow{
			ID: elementID("x", c.Subscription), Subscription: c.Subscription, Reason: c.Reason,
			Target: views.Link{Label: c.TargetInstanceID, Href: s.peerURL(v, p.Group, c.TargetInstanceID)},
			Since:  ageOf(now, c.OpenedAt),
		})
	}
	if len(p.Choices) > 0 && planOpen(now, p) {
		d.Actions = s.link("Apply", "apply-plan", v, one(paramPlan, p.ID), false)
	}
	return d
}

// planOpen: the plan can be applied.
func planOpen(now time.Time, p *state.Plan) bool {
	return p.AppliedAt.IsZero() && now.Before(p.ExpiresAt)
}

func planStatus(now time.Time, p *state.Plan) views.Status {
	switch {
	case !p.AppliedAt.IsZero():
		return views.Status{Key: "healthy", Label: "Applied"}
	case planOpen(now, p):
		return views.Status{Key: "draining", Label: "Proposed"}
	}
	return views.Status{Key: "terminated", Label: "Expired"}
}

func planFacts(now time.Time, p *state.Plan) []views.Fact {
	list := []views.Fact{
		{Name: "Strategy", Text: spaced(p.Strategy)},
		clockFact("Made", now, p.CreatedAt),
	}
	if !p.AppliedAt.IsZero() {
		return append(list, clockFact("Applied", now, p.AppliedAt))
	}
	list = append(list, clockFact("Can be applied until", now, p.ExpiresAt))
	if p.Omitted > 0 {
		list = append(list, views.Fact{
			Name: "Left for another plan", Text: counted(p.Omitted, "subscription", "subscriptions"),
		})
	}
	return list
}

func (s *site) planTable(p *screen) (templ.Component, error) {
	plans := s.Service.Plans(p.v.group)
	newest := model.List[state.Plan]{Items: plans[:min(len(plans), plansShown)], Total: len(plans)}
	t := table(s, p, "plans", newest, func(v view, now time.Time, plan *state.Plan) views.PlanSummary {
		return views.PlanSummary{
			ID: elementID("pl", plan.ID), Group: plan.Group, Strategy: spaced(plan.Strategy),
			Status: planStatus(now, plan), Made: ageOf(now, plan.CreatedAt),
			Link: views.Link{Label: planContent(plan), Href: s.pageURL(v, planRoute(plan.ID))},
		}
	})
	t.Actions = s.link("Plan takeovers", "plan", p.v, view{group: p.v.group}.values(), false)
	return views.PlansPart(t), nil
}

// planContent says what a plan gives to how many.
func planContent(p *state.Plan) string {
	if len(p.Choices) == 0 {
		return "nothing to give away"
	}
	return counted(len(p.Choices), "subscription", "subscriptions") + " to " + counted(len(targets(p)), "peer", "peers")
}

func targets(p *state.Plan) []string {
	var ids []string
	for i := range p.Choices {
		if id := p.Choices[i].TargetInstanceID; !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// askPlan makes a plan. It assigns nothing: that is another step, with the plan before one's eyes.
func (s *site) askPlan(f *form) (*question, error) {
	q := &question{once: true}
	q.page = views.Confirm{
		Before: "Plan who takes over what nobody serves?", Button: "Make the plan",
		Consequences: []views.Sentence{
			sentence(words("A plan is a proposal. Nothing is assigned until you apply it.")),
			sentence(words("It covers the open orphans of one group that nobody claims or was assigned, and the healthy peers that are neither stuck nor asked to drain.")),
		},
		Fields: []views.Field{s.planGroupField(f), strategyField()},
	}
	if group := &q.page.Fields[0]; group.Kind == views.FieldSelect && len(group.Choices) == 0 {
		q.page.Blocked, q.page.Fields = "No group is known yet, so there is nothing to plan for.", nil
	}
	q.do = func(ctx context.Context) (outcome, error) {
		p, err := s.Service.MakePlan(ctx, coordinator.PlanRequest{
			Group: f.values.Get(paramIn), Strategy: model.Strategy(f.values.Get(paramStrategy)),
		})
		if err != nil {
			return outcome{}, err
		}
		result := done("The plan is made")
		if result.Text = "Nothing is assigned yet."; len(p.Choices) == 0 {
			result.Text = "There is nothing to give away, or nobody to give it to."
		}
		return outcome{result: result, objects: 1, to: planRoute(p.ID)}, nil
	}
	return q, nil
}

func (s *site) planGroupField(f *form) views.Field {
	field := views.Field{
		Name: paramIn, Kind: views.FieldSelect, Label: "Group", Required: true, Value: f.values.Get(paramGroup),
	}
	groups := s.Service.Glance("").Groups
	if len(groups) > coordinator.MaxGroups { // the name is typed then
		return views.Field{Name: paramIn, Label: field.Label, Required: true, Value: field.Value, Max: "255"}
	}
	for i, g := range groups {
		label := g.Group + " · " + counted(g.OpenOrphans, "open orphan", "open orphans")
		field.Choices = append(field.Choices, views.Choice{Value: g.Group, Label: label, Selected: i == 0})
	}
	return field
}

func strategyField() views.Field {
	return views.Field{
		Name: paramStrategy, Kind: views.FieldSelect, Label: "Strategy", Required: true,
		Choices: []views.Choice{
			{
				Value: string(model.StrategyLeastLoaded), Selected: true,
				Label: "Least loaded: to whoever serves the fewest",
			},
			{
				Value: string(model.StrategySticky),
				Label: "Sticky: to whoever claimed it last, else to the least loaded",
			},
			{
				Value: string(model.StrategyRendezvous),
				Label: "Rendezvous: by hash, so that few move when peers come and go",
			},
		},
	}
}

// askApply turns a plan into assignments.
func (s *site) askApply(f *form) (*question, error) {
	p, err := s.Service.PlanByID(f.values.Get(paramPlan))
	if err != nil {
		return nil, missing(err, "No such plan", "Plans are kept for half an hour. Make another one.")
	}
	now := s.Now()
	q := &question{seen: digest(p.ID)}
	q.page = views.Confirm{
		Before: "Assign ", Noun: planContent(&p), After: "?", Group: p.Group, Button: "Apply the plan",
		Facts: planFacts(now, &p),
		Consequences: []views.Sentence{
			sentence(words("Each peer is told in the answer to its next heartbeat, until it takes the work or the assignment expires. It is advice: the peer decides.")),
			sentence(words("If what the plan rests on has changed since, nothing is assigned, and you are told what has changed.")),
		},
	}
	if len(p.Choices) > typedAbove {
		q.typed = len(p.Choices)
	}
	switch {
	case !p.AppliedAt.IsZero():
		q.already = alreadySo("The plan is applied already", "")
	case len(p.Choices) == 0:
		q.page.Blocked = "The plan gives nothing away, so there is nothing to apply."
	case !planOpen(now, &p):
		q.page.Blocked = "The plan has expired: who serves what may have changed. Make another one."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		applied, err := s.Service.ApplyPlan(ctx, p.ID)
		if err != nil {
			return outcome{}, err
		}
		asked := len(targets(&applied))
		return outcome{
			result: done(fmt.Sprintf("%s asked to take %s", counted(asked, "peer is", "peers are"),
				counted(len(applied.Choices), "subscription", "subscriptions"))), objects: len(applied.Choices),
		}, nil
	}
	return q, nil
}
