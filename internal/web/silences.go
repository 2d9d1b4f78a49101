package web

import (
	"cmp"
	"context"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// silenceScope describes which groups, workers and subscriptions a silence covers.
func silenceScope(one *state.Silence) string {
	var parts []string
	for _, p := range []struct{ noun, text string }{
		{"group", one.Group}, {"workers", one.InstanceID}, {"subscriptions", one.Subscription},
	} {
		if p.text != "" {
			parts = append(parts, p.noun+" "+shortName(p.text))
		}
	}
	return strings.Join(parts, ", ")
}

func (p *screen) silences() node {
	active := p.Webhooks.ActiveSilences()
	return tableExcerpt(p, "silences", "Silences", silenceColumns(), listOf(active, len(active)),
		func(s *state.Silence) views.Row {
			return row(
				elementID("si", s.ID),
				span("name", name(silenceScope(s))),
				name(s.Reason),
				s.Silenced,
				all(
					p.clock(s.Until),
					rowActions(p.actionLink("End", "end-silence", paramSilence, s.ID), silenceScope(s)),
				),
			)
		}).links(p.actionLink("Silence deliveries", "silence", p.groupPair()...)...).ifEmpty("Nothing is silenced.")
}

// groupPair returns the parameter of the group in view, if there is one.
func (p *screen) groupPair() []string {
	return pick(p.has(paramGroup), []string{paramGroup, p.group()}, nil)
}

func silenceColumns() []views.Column {
	return []views.Column{
		{Name: "Silenced"},
		{Name: "Reason", Wide: true},
		{Name: "Deliveries", Width: views.WidthWhen},
		{Name: "Ends", Width: views.WidthWhen},
	}
}

const afterSilence = "When the silence ends, each silenced alarm or orphan that still lasts is sent once. Nothing else is."

func (f *form) askSilence() (*confirmation, error) {
	q := newConfirmation("Silence deliveries", textf("Silence deliveries for maintenance?"))
	q.needsToken = true
	q.Effects = nodes("Choose a group, workers or subscriptions. To silence everything, enter * for workers.",
		"No webhook is called about them. Orphans are still detected, shown and claimed.", afterSilence)
	group := f.withNotes(f.groupChoice(pick(f.isOfTeam(), "", "Any group")), func(g query.GroupSummary) string {
		_, total := withShownStatuses(g)
		return countNoun(total, "worker", "workers")
	})
	if chosen := f.values.Get(paramGroup); chosen != "" {
		group = withSelected(group, chosen)
	}
	q.Fields = []views.Field{
		group,
		{
			Name: paramPeers, Key: "instance_id", Label: "Workers", Max: "255",
			Hint: "A pattern of instance ids with * and ?; empty for any",
		},
		{Name: paramSubs, Key: "subscription", Label: "Subscriptions", Hint: "A pattern; empty for any", Max: "512"},
		selectField(
			paramFor,
			"For",
			"1h",
			"1 hour",
			"15m",
			"15 minutes",
			"4h",
			"4 hours",
			"24h",
			"24 hours",
			"168h",
			"7 days",
		),
		{Name: paramReason, Label: "Reason", Hint: "Required", Required: true, Max: "1024"},
	}
	q.do = func(ctx context.Context) (outcome, error) {
		length, err := f.duration(paramFor)
		s := webhook.SilenceCreate{
			Group: f.values.Get(paramIn), InstanceID: f.values.Get(paramPeers), Subscription: f.values.Get(paramSubs),
			Duration: &length, Reason: f.values.Get(paramReason),
		}
		if err != nil || s.Group+s.InstanceID+s.Subscription == "" {
			return outcome{}, cmp.Or[error](err, model.Invalid("/group", "or workers or subscriptions must be set"))
		}
		made, err := f.Webhooks.CreateSilence(ctx, s)
		out := successOutcome("Deliveries are silenced")
		out.Text = "for " + silenceScope(&made)
		return out, err
	}
	return q, nil
}

func (f *form) askEndSilence() (*confirmation, error) {
	s, err := f.Webhooks.Silence(f.values.Get(paramSilence))
	q := newConfirmation("End the silence", textf("End the silence for {}?", silenceScope(&s)), s.ID)
	q.Facts = []views.Fact{
		fact("Reason", name(s.Reason)),
		fact("Until", f.clock(s.Until)),
		fact("Deliveries silenced", s.Silenced),
	}
	q.Effects = nodes(afterSilence)
	if !s.Active(f.Now()) {
		q.noChangeMessage = "The silence has already ended"
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return successOutcome("The silence has ended"), f.Webhooks.EndSilence(ctx, s.ID)
	}
	return q, nameNotFound(err, "silence")
}
