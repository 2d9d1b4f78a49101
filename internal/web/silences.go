package web

import (
	"context"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// silencesNamed bounds the banners on every page; the panel beside the webhooks has them all.
const silencesNamed = 3

// silenceBanners stand on every page: who waits for a call must know that none comes.
func (s *site) silenceBanners(now time.Time) []views.Banner {
	var list []views.Banner
	all := s.Webhooks.ActiveSilences()
	for i := range all[:min(len(all), silencesNamed)] {
		one := &all[i]
		list = append(list, views.Banner{
			ID: elementID("b", "silence", one.ID), Tone: views.ToneWarn, Title: "Deliveries are silenced",
			Text: "for " + silenceScope(one) + " until", Until: until(now, one.Until), Reason: one.Reason,
		})
	}
	if more := len(all) - silencesNamed; more > 0 {
		list = append(list, views.Banner{
			ID: "b-silences", Tone: views.ToneWarn, Title: counted(more, "more silence", "more silences"),
			Text: "The page of webhooks lists them.",
		})
	}
	return list
}

// silenceScope says what a silence is about.
func silenceScope(one *state.Silence) string {
	var parts []string
	for _, p := range []struct{ noun, text string }{
		{"group", one.Group}, {"peers", one.InstanceID}, {"subscriptions", one.Subscription},
	} {
		if p.text != "" {
			parts = append(parts, p.noun+" "+short(p.text))
		}
	}
	return strings.Join(parts, ", ")
}

// silenceList is what is silenced now.
func (s *site) silenceList(p *screen) (templ.Component, error) {
	active := model.List[state.Silence]{Items: s.Webhooks.ActiveSilences()}
	t := table(s, p, "silences", active, func(v view, now time.Time, silence *state.Silence) views.SilenceRow {
		return views.SilenceRow{
			ID: elementID("si", silence.ID), What: silenceScope(silence), Reason: silence.Reason,
			Silenced: grouped(silence.Silenced), Until: deadline(now, silence.Until),
			Actions: s.link("End", "end-silence", v, one(paramSilence, silence.ID), false),
		}
	})
	t.Actions = s.link("Silence deliveries", "silence", p.v, nil, false)
	return views.SilencesPart(t), nil
}

func silenceLengths() []views.Choice {
	return []views.Choice{
		{Value: "1h", Label: "1 hour", Selected: true},
		{Value: "15m", Label: "15 minutes"},
		{Value: "4h", Label: "4 hours"},
		{Value: "24h", Label: "24 hours"},
		{Value: "168h", Label: "7 days"},
	}
}

// silenceGroupField offers the groups that exist, unless they are too many.
func (s *site) silenceGroupField() views.Field {
	field, sum := views.Field{Name: paramIn, Label: "Group", Hint: "Empty for any", Max: "255"}, s.Service.Glance("")
	if len(sum.Groups) > coordinator.MaxGroups {
		return field
	}
	field.Kind, field.Choices = views.FieldSelect, []views.Choice{{Label: "Any group"}}
	for _, g := range sum.Groups {
		label := g.Group + " · " + counted(scopeOf(sum, g.Group).total, "peer", "peers")
		field.Choices = append(field.Choices, views.Choice{Value: g.Group, Label: label})
	}
	return field
}

// askSilence begins a silence.
func (s *site) askSilence(f *form) (*question, error) {
	q := &question{once: true}
	q.page = views.Confirm{
		Before: "Silence deliveries for maintenance?", Button: "Silence deliveries",
		Consequences: []views.Sentence{
			sentence(words("Choose a group, peers or subscriptions. To silence everything, enter * for peers.")),
			sentence(words("No webhook is called about what you name. Orphans are detected, shown and claimed as ever.")),
			sentence(words("At the end, orphans that were silenced and are still open are told, once. Nothing else is sent afterwards.")),
		},
		Fields: []views.Field{
			s.silenceGroupField(),
			{
				Name: paramPeers, Label: "Peers", Hint: "A pattern of instance ids with * and ?; empty for any",
				Max: "255",
			},
			{Name: paramSubs, Label: "Subscriptions", Hint: "A pattern; empty for any", Max: "512"},
			{Name: paramFor, Kind: views.FieldSelect, Label: "For", Required: true, Choices: silenceLengths()},
			{Name: paramReason, Label: "Reason", Hint: "Required", Required: true, Max: "1024"},
		},
	}
	q.do = func(ctx context.Context) (outcome, error) {
		length, err := time.ParseDuration(f.values.Get(paramFor))
		if err != nil {
			return outcome{}, model.Invalid("/for", "must be chosen")
		}
		if f.values.Get(paramIn)+f.values.Get(paramPeers)+f.values.Get(paramSubs) == "" {
			return outcome{}, model.Invalid("/group", "or peers or subscriptions must be set")
		}
		made, err := s.Webhooks.CreateSilence(ctx, webhook.SilenceCreate{
			Group: f.values.Get(paramIn), InstanceID: f.values.Get(paramPeers), Subscription: f.values.Get(paramSubs),
			Duration: &length, Reason: f.values.Get(paramReason),
		})
		return outcome{
			result: views.Result{
				Tone: views.ToneInfo, Title: "Deliveries are silenced", Text: "for " + silenceScope(&made),
			},
			objects: 1,
		}, err
	}
	return q, nil
}

// askEndSilence ends a silence before its time.
func (s *site) askEndSilence(f *form) (*question, error) {
	one, err := s.Webhooks.Silence(f.values.Get(paramSilence))
	if err != nil {
		return nil, missing(err, "No such silence", "Silences are kept for a day after their end.")
	}
	now := s.Now()
	q := &question{seen: digest(one.ID)}
	q.page = views.Confirm{
		Before: "End the silence for ", Name: silenceScope(&one), After: "?", Button: "End the silence",
		Facts: []views.Fact{
			{Name: "Reason", Text: one.Reason},
			clockFact("Until", now, one.Until),
			{Name: "Deliveries silenced", Text: grouped(one.Silenced)},
		},
		Consequences: []views.Sentence{
			sentence(words("Orphans that were silenced and are still open are told within seconds. Nothing else is sent afterwards.")),
		},
	}
	if !one.Active(now) {
		q.already = alreadySo("The silence is over already", "")
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return outcome{result: done("The silence is over"), objects: 1}, s.Webhooks.EndSilence(ctx, one.ID)
	}
	return q, nil
}
