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

// checkpointOf renders the checkpoint on a subscription's page, or nil if none was saved.
func (p *screen) checkpointOf(x *query.Placement) node {
	c := x.Checkpoint
	if c == nil {
		return nil
	}
	which := pairValue(x.Group, x.Subscription)
	links := p.actionLink("Set", "set-checkpoint", paramSubscription, which)
	if c.Value != "" {
		links = append(links, p.actionLink("Clear", "clear-checkpoint", paramSubscription, which)...)
	}
	return section("Checkpoint",
		pick(c.Value == "", block("text dim", "It has no value."), code([]byte(c.Value))),
		views.Facts(
			fact("Saved", p.clock(c.SavedAt)),
			fact("By", cmp.Or(p.peerLink(c.Group, c.SavedBy), textf("an operator"))),
			fact("Period began", when(x.Step == nil, p.clock(c.SteppedAt))),
		),
		views.Buttons(links),
	)
}

func formerCauseText(cause model.FormerCause) string {
	return map[model.FormerCause]string{
		model.LostByRemoval:  "Before its removal",
		model.LostByOperator: "Before an operator's change",
		model.LostByRestore:  "Before a restore",
		model.LostByRollout:  "Before the last rollout",
		model.LostByUndo:     "Before an undo",
	}[cause]
}

func (p *screen) formerValuesOf(x *query.Placement) node {
	var rows []any
	earlier := 0
	for _, f := range x.FormerValues {
		if f.Earlier {
			earlier++
			continue
		}
		undo := p.actionLink("Bring back", "undo-checkpoint", paramSubscription, pairValue(x.Group, x.Subscription),
			paramCause, string(f.Cause))
		rows = append(rows, views.Facts(
			fact(
				formerCauseText(f.Cause),
				span("long", name(cmp.Or(f.Value, "none"))),
			),
			fact("Lost", p.clock(f.LostAt)),
		), views.Buttons(undo))
	}
	if earlier > 0 {
		rows = append(rows, block("text dim",
			all(plural(earlier, "1 earlier value is kept.", "{} earlier values are kept."),
				textf("See coordsvc workload checkpoint --history --earlier."))))
	}
	return when(rows != nil, section("Former values", rows...))
}

// checkpointChange is a function that sets, clears or restores a subscription's checkpoint.
type checkpointChange func(context.Context, model.SubscriptionKey) error

// askCheckpoint returns the confirmation for changing a checkpoint. A new value does not invalidate it, because a
// running handler keeps saving.
func (f *form) askCheckpoint(button, title string, do checkpointChange) (*confirmation, error) {
	x, err := f.chosenPlacement()
	if err != nil {
		return nil, err
	}
	q := newConfirmation(button, textf(title, name(x.Subscription)), x.Group, x.Subscription)
	q.Group = x.Group
	q.Danger = true
	q.needsToken = true // repeating this would have a second effect
	if x.Checkpoint != nil {
		q.Facts = []views.Fact{fact("Now", span("long", name(x.Checkpoint.Value)))}
	}
	q.Effects = nodes(
		"Its handler stops, and starts again from there. It may repeat work, or skip some.",
		"You can bring the present value back for 30 days.",
	)
	q.do = func(ctx context.Context) (outcome, error) {
		err := do(ctx, model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription})
		return successOutcome(withShortName("Replaced the checkpoint of %s", x.Subscription)), err
	}
	return q, nil
}

func (f *form) askSetCheckpoint() (*confirmation, error) {
	set := func(ctx context.Context, k model.SubscriptionKey) error {
		text := strings.TrimSpace(f.values.Get(paramValue))
		if text == "" || text == "null" {
			return model.Invalid("/"+paramValue, "is required")
		}
		_, err := f.Service.SetCheckpoint(ctx, k, text)
		return err
	}
	q, err := f.askCheckpoint("Set", "Set the checkpoint of {}?", set)
	if err == nil {
		q.Fields = []views.Field{{
			Name: paramValue, Label: "Value", Required: true, Max: "1024",
			Hint: `JSON, such as 1042, "a text" or {"page": 7}.`,
		}}
	}
	return q, err
}

func (f *form) askClearCheckpoint() (*confirmation, error) {
	erase := func(ctx context.Context, k model.SubscriptionKey) error {
		_, err := f.Service.SetCheckpoint(ctx, k, "")
		return err
	}
	return f.askCheckpoint("Clear", "Clear the checkpoint of {}?", erase)
}

func (f *form) askUndoCheckpoint() (*confirmation, error) {
	cause := model.FormerCause(f.values.Get(paramCause))
	undo := func(ctx context.Context, k model.SubscriptionKey) error {
		which := model.FormerFilter{Pattern: k.Subscription, Cause: cause}
		changed, err := f.Service.UndoCheckpoints(ctx, k.Group, which)
		if err == nil && len(changed) == 0 {
			return model.NotFound("former value", k.Subscription)
		}
		return err
	}
	q, err := f.askCheckpoint("Bring back", "Bring back a former checkpoint of {}?", undo)
	if err != nil {
		return nil, err
	}
	x, err := f.chosenPlacement()
	for _, former := range x.FormerValues {
		if former.Cause == cause && !former.Earlier {
			q.Facts = append(q.Facts, fact(formerCauseText(cause), span("long", name(former.Value))))
		}
	}
	return q, err
}
