package web

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// stepOf renders the section about steps on a subscription's page, or nil if its handler is not a step.
func (p *screen) stepOf(x *query.Placement) node {
	s := x.Step
	if s == nil {
		return nil
	}
	const tooLate = "The next step is over a year away. If next_in got a time instead of a delay, fix that and restart."
	return section("Step", when(s.IsDueImplausiblyLate(p.now), block("text", span("late", tooLate))), views.Facts(
		fact("Every", periodOf(s)),
		fact("Last success", p.lastSuccess(s)),
		fact("Took", durationOf(s)),
		fact("Next", p.nextStep(x)),
		fact("Timeout", when(s.Timeout > 0, durationText(s.Timeout))),
		fact("Last error", span("long", p.lastError(s))),
	))
}

// steps renders the table of steps on a group's page.
func (p *screen) steps(b *query.Board) node {
	layout := []views.Column{
		{Name: "Subscription"},
		{Name: "Every", Width: views.WidthShare, Wide: true},
		{Name: "Last success", Width: views.WidthWhen},
		{Name: "Took", Width: views.WidthShare, Wide: true},
		{Name: "Next", Width: views.WidthWhen},
		{Name: "Last error", Wide: true},
	}
	return when(b.Steps.Total > 0, tableExcerpt(p, "steps", "Steps", layout, b.Steps,
		func(x *query.Placement) views.Row {
			return row(elementID("step", x.Subscription), p.subscriptionLink(x.Group, x.Subscription), periodOf(x.Step),
				p.lastSuccess(x.Step), durationOf(x.Step), p.nextStep(x), p.lastError(x.Step))
		}))
}

func periodOf(s *state.Step) node {
	return pick(s.Periodic(), all(durationText(s.Every)), dim("no period"))
}

func durationOf(s *state.Step) node {
	return when(!s.SucceededAt.IsZero(), behindText(s.Took.Seconds()))
}

func (m renderTime) lastSuccess(s *state.Step) node {
	if s.NotRunYet && s.Errors > 0 {
		return dim("never")
	}
	return cmp.Or(m.ago(s.SucceededAt), dim(pick(s.NotRunYet, "not run yet", "not known")))
}

func (m renderTime) nextStep(x *query.Placement) node {
	switch {
	case x.Pause != nil:
		return dim("paused")
	case x.Late > 0:
		return span("late", textf("late by {}", m.age(x.Step.LateFrom())))
	case x.ExtraStep != 0:
		return textf("requested")
	case x.Step.IsDueImplausiblyLate(m.now):
		return span("late", x.Step.DueAt.Format(time.DateOnly))
	case x.Step.DueAt.After(m.now):
		return m.clock(x.Step.DueAt)
	}
	return textf("now")
}

func (m renderTime) lastError(s *state.Step) node {
	if s.Errors == 0 {
		return dim(name(s.Error), textf("({})", m.ago(s.ErrorAt)))
	}
	return all(span("late", name(s.Error)), when(s.Errors > 1, dim(textf("({} in a row)", s.Errors))))
}
