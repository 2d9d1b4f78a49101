package web

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// paramLost is the time that identifies a former value.
const paramValue, paramLost = "value", "lost"

// checkpointOf renders the checkpoint on a subscription's page, or nil if it is not placed and has none.
func (p *screen) checkpointOf(x *query.Placement) node {
	if x.Checkpoint == nil && !x.Placed {
		return nil
	}
	c := cmp.Or(x.Checkpoint, &state.Checkpoint{})
	save := c.SaveOfValue()
	which := pairValue(x.Group, x.Subscription)
	links := p.actionLink("Set", "set-checkpoint", paramSubscription, which)
	if c.Value != "" {
		links = append(links, p.actionLink("Clear", "clear-checkpoint", paramSubscription, which)...)
	}
	return section("Checkpoint",
		pick(c.Value == "", block("text dim", "It has no value."), code([]byte(c.Value))),
		views.Facts(
			fact("Saved", p.clock(save.At)),
			fact("By", when(!save.At.IsZero(), cmp.Or(p.peerLink(c.Group, save.By), textf("an operator")))),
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
	newestFirst := func(a, b *state.FormerCheckpoint) int { return b.LostAt.Compare(a.LostAt) }
	for _, f := range slices.SortedStableFunc(slices.Values(x.FormerValues), newestFirst) {
		undo := p.actionLink("Bring back", "undo-checkpoint", paramSubscription, pairValue(x.Group, x.Subscription),
			paramCause, string(f.Cause), paramLost, lostAtText(f))
		rows = append(rows, block("former", views.Facts(
			fact(
				formerCauseText(f.Cause),
				span("long", name(cmp.Or(f.Value, "none"))),
			),
			fact("Lost", p.clock(f.LostAt)),
		), views.Buttons(undo)))
	}
	return when(rows != nil, section("Former values", rows...))
}

func lostAtText(f *state.FormerCheckpoint) string { return f.LostAt.UTC().Format(time.RFC3339Nano) }

// checkpointChange is a function that sets, clears or restores a subscription's checkpoint.
type checkpointChange func(context.Context, model.SubscriptionKey) error

// askCheckpoint returns the confirmation for changing a checkpoint. A new value does not invalidate it, because a
// running handler keeps saving.
func (f *form) askCheckpoint(button, title, done string, do checkpointChange) (*confirmation, error) {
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
		"The present value is kept for 30 days, or until five later changes have replaced it. You can bring it back.",
	)
	q.do = func(ctx context.Context) (outcome, error) {
		err := do(ctx, model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription})
		return successOutcome(withShortName(done, x.Subscription)), err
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
	q, err := f.askCheckpoint("Set", "Set the checkpoint of {}?", "Set the checkpoint of %s", set)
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
	return f.askCheckpoint("Clear", "Clear the checkpoint of {}?", "Cleared the checkpoint of %s", erase)
}

func (f *form) askUndoCheckpoint() (*confirmation, error) {
	x, err := f.chosenPlacement()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(x.FormerValues, func(former *state.FormerCheckpoint) bool {
		return string(former.Cause) == f.values.Get(paramCause) && lostAtText(former) == f.values.Get(paramLost)
	})
	undo := func(ctx context.Context, k model.SubscriptionKey) error {
		former := x.FormerValues[i]
		changed, err := f.Service.UndoCheckpoints(ctx, k.Group, model.FormerFilter{
			Pattern: k.Subscription, Cause: former.Cause, Earlier: former.Earlier, LostAt: former.LostAt,
		})
		return pick(err == nil && len(changed) == 0, model.ErrNotFound, err)
	}
	q, err := f.askCheckpoint("Bring back", "Bring back a former checkpoint of {}?",
		"Brought back a former checkpoint of %s", undo)
	switch {
	case err != nil:
	case i < 0:
		q.Blocked = "That value is no longer among the former ones. It was brought back, or has expired."
	default:
		former := x.FormerValues[i]
		q.Facts = append(q.Facts, fact(formerCauseText(former.Cause), span("long", name(cmp.Or(former.Value, "none")))))
	}
	return q, err
}
