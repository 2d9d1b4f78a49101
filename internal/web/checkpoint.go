package web

import (
	"cmp"
	"context"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const paramValue = "value"

// checkpointOf is the section of a subscription's page. It is nil until something was saved.
func (p *screen) checkpointOf(x *query.Placement) node {
	c := x.Checkpoint
	if c == nil {
		return nil
	}
	which := pairValue(x.Group, x.Subscription)
	links := p.action("Set", "set-checkpoint", paramSubscription, which)
	if c.Value != "" {
		links = append(links, p.action("Clear", "clear-checkpoint", paramSubscription, which)...)
	}
	return section("Checkpoint",
		pick(c.Value == "", block("text dim", "It has no value."), code([]byte(c.Value))),
		views.Facts(
			fact("Saved", p.clock(c.SavedAt)),
			fact("By", cmp.Or(p.peerLink(c.Group, c.SavedBy), say("an operator"))),
			fact("Period began", when(x.Step == nil, p.clock(c.SteppedAt))),
		),
		views.Buttons(links),
	)
}

// askCheckpoint does not ask again if the value has changed meanwhile: a running handler keeps changing it.
func (f *form) askCheckpoint(button, title string, value func() (string, error)) (*question, error) {
	x, err := f.chosenPlacement()
	if err != nil {
		return nil, err
	}
	q := asking(button, say(title, name(x.Subscription)), x.Group, x.Subscription)
	q.Group = x.Group
	q.Danger = true
	q.once = true // a second replay would look like the first
	if x.Checkpoint != nil {
		q.Facts = []views.Fact{fact("Now", span("long", name(x.Checkpoint.Value)))}
	}
	q.Effects = nodes(
		"Its handler stops, and starts again from there. It may repeat work, or skip some.",
		"The audit keeps the present value.",
	)
	q.do = func(ctx context.Context) (outcome, error) {
		text, err := value()
		if err == nil {
			key := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
			_, err = f.Service.SetCheckpoint(ctx, key, text)
		}
		return done(sayOf("Replaced the checkpoint of %s", x.Subscription)), err
	}
	return q, nil
}

func (f *form) askSetCheckpoint() (*question, error) {
	q, err := f.askCheckpoint("Set", "Set the checkpoint of {}?", func() (string, error) {
		text := strings.TrimSpace(f.values.Get(paramValue))
		if text == "" || text == "null" {
			return "", model.Invalid("/"+paramValue, "is required")
		}
		return text, nil
	})
	if err == nil {
		q.Fields = []views.Field{{
			Name: paramValue, Label: "Value", Required: true, Max: "1024",
			Hint: `JSON, such as 1042, "a text" or {"page": 7}.`,
		}}
	}
	return q, err
}

func (f *form) askClearCheckpoint() (*question, error) {
	return f.askCheckpoint("Clear", "Clear the checkpoint of {}?", func() (string, error) { return "", nil })
}
