package web

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// remedyTexts holds the dashboard's texts for one kind of operator action, such as pause or restart. In title and done,
// {} and %s stand for the subscriptions.
type remedyTexts struct {
	button, title, done string
	// noChange is the message to show if the action has changed nothing.
	noChange string
	effects  []any
	danger   bool
}

func remedyTextsOf(kind model.RemedyKind) remedyTexts {
	return map[model.RemedyKind]remedyTexts{
		model.RemedyPause: {
			button: "Pause", title: "Pause {}?", done: "Paused %s", danger: true,
			noChange: "It is paused already, or gone",
			effects: []any{
				"A worker that got it from coordsvc stops it. A worker that chose it itself keeps running it.",
				"Until the pause ends, it raises no alarm.",
			},
		},
		model.RemedyResume: {
			button: "Resume", title: "Resume {}?", done: "Resumed %s", noChange: "It no longer exists",
			effects: []any{
				"It goes to a worker with room, and raises its alarm if none runs it.",
				"If you resume a single subscription, its earlier failures and crashes no longer count.",
			},
		},
		model.RemedyRetry: {
			button: "Try now", title: "Try {} now?", done: "Ended the wait of %s",
			noChange: "It is being tried already",
			effects: []any{
				"It starts at once on a worker with room. If it fails again, the next wait is longer.",
				"Its alarm ends when a run has lasted.",
			},
		},
		model.RemedyRestart: {
			button: "Restart elsewhere", title: "Restart {} on another worker?", done: "Restarting %s",
			noChange: "It has no running owner now",
			effects: []any{
				"Its owner stops it. Another worker then starts it, with a new fencing token.",
				"If no other worker has room, the same one starts it again.",
			},
		},
		model.RemedyRun: {
			button: "Run now", title: "Run {} now?", done: "Asked for a step of %s",
			noChange: "It is paused, or its worker reports no results of its steps",
			effects:  []any{"Its owner runs one more step, after any that is under way.", "Its schedule stays."},
		},
		model.RemedyForce: {
			button: "Force handover", title: "Force the handover of {}?", done: "Forced the handover of %s",
			noChange: "Its owner has stopped it meanwhile", danger: true,
			effects: []any{
				"The next worker starts it, although the old one may still run it.",
				"Only the fencing token then protects your data.",
			},
		},
	}[kind]
}

// remediesFor returns the operator's actions that can help a subscription in its state, the most promising first.
func remediesFor(x *query.Placement) []model.RemedyKind {
	switch {
	case x.Phase == "": // the subscription is not part of a workload
		return nil
	case x.Status.StopsLate && x.Pause != nil:
		return []model.RemedyKind{model.RemedyForce, model.RemedyResume}
	case x.Pause != nil:
		return []model.RemedyKind{model.RemedyResume}
	case !x.Placed:
		return []model.RemedyKind{model.RemedyPause}
	case x.Status.StopsLate:
		return []model.RemedyKind{model.RemedyForce, model.RemedyPause}
	case x.Status.State == health.Failing, x.Resting, !x.NotBefore.IsZero():
		return []model.RemedyKind{model.RemedyRetry, model.RemedyPause}
	case x.Status.State == health.Served && (x.Step != nil || x.Checkpoint != nil && !x.Checkpoint.SteppedAt.IsZero()):
		return []model.RemedyKind{model.RemedyRun, model.RemedyRestart, model.RemedyPause}
	case x.Running(), x.IsWorking():
		return []model.RemedyKind{model.RemedyRestart, model.RemedyPause}
	}
	return []model.RemedyKind{model.RemedyPause}
}

// remedyLinks returns the links for remediesFor. pairs are the query parameters that name the subscriptions to act on.
func (p *screen) remedyLinks(x *query.Placement, pairs ...string) (links []views.Link) {
	for _, kind := range remediesFor(x) {
		// The action name "retry" is already used for webhook deliveries.
		action := pick(kind == model.RemedyRetry, "try-now", string(kind))
		links = append(links, p.actionLink(remedyTextsOf(kind).button, action, pairs...)...)
	}
	return links
}

func (p *screen) remediesOf(x *query.Placement) []views.Link {
	return p.remedyLinks(x, paramSubscription, pairValue(x.Group, x.Subscription))
}

// askRemedy returns the confirmation for pausing, resuming, retrying or restarting. It applies to one subscription, to
// those with the same problem, or to a whole group.
func askRemedy(kind model.RemedyKind) func(*form) (*confirmation, error) {
	return func(f *form) (*confirmation, error) {
		group, names, err := f.chosenSubscriptions()
		if err != nil {
			return nil, err
		}
		first, err := f.Reader.Placement(model.SubscriptionKey{Group: group, Subscription: names[0]})
		if err != nil {
			return nil, nameNotFound(err, "declared subscription")
		}
		words := remedyTextsOf(kind)
		subject := pick(len(names) == 1, name(names[0]), textf("{} subscriptions", len(names)))
		q := newConfirmation(words.button, textf(words.title, subject), append([]string{group}, names...)...)
		q.Group = group
		q.Danger = words.danger
		q.Effects = nodes(words.effects...)
		// Repeating these would have a second effect.
		q.needsToken = kind == model.RemedyRestart || kind == model.RemedyRun
		if len(names) == 1 {
			q.Facts = []views.Fact{
				fact("Status", views.Badge(stateStatus(&first.Status))), fact("Cause", f.cause(&first)),
			}
			q.noChangeMessage = whyNoEffect(kind, &first)
		} else {
			q.Facts = []views.Fact{fact("Subscriptions", firstFew(names, len(names), namedInList, name))}
		}
		if kind == model.RemedyPause {
			q.Fields = f.pauseFields()
		}
		q.do = func(ctx context.Context) (outcome, error) { return f.remedy(ctx, kind, group, names) }
		return q, nil
	}
}

// whyNoEffect says why a remedy would change nothing, or returns "".
func whyNoEffect(kind model.RemedyKind, x *query.Placement) string {
	switch {
	case kind == model.RemedyPause && x.Pause != nil:
		return withShortName("%s is paused already", x.Subscription)
	case kind == model.RemedyResume && x.Pause == nil && !x.Resting:
		return withShortName("%s is not paused", x.Subscription)
	case kind == model.RemedyRun && x.Pause != nil:
		return withShortName("%s is paused. Resume it first", x.Subscription)
	case kind == model.RemedyRun && x.Step == nil:
		return withShortName("The worker that runs %s reports no results of its steps", x.Subscription)
	}
	return ""
}

func (f *form) chosenSubscriptions() (group string, names []string, err error) {
	if group, id, valid := pairOf(f.values.Get(paramSubscription)); valid {
		return group, []string{id}, nil
	}
	group = f.values.Get(paramGroup)
	if f.values.Get(paramAll) != "" {
		if names, err = f.Reader.Names(group); len(names) == 0 {
			return group, nil, nameNotFound(pick(err == nil, model.ErrNotFound, err), "declared subscription")
		}
		return group, names, nil
	}
	key := query.CauseKey{State: health.State(f.values.Get(paramState)), Kind: f.values.Get(paramCause)}
	causes := f.Reader.Causes(group)
	if i := slices.IndexFunc(causes, func(c query.Cause) bool { return c.CauseKey == key }); i >= 0 {
		return group, slices.SortedFunc(slices.Values(causes[i].Names), ranges.Compare), nil
	}
	return group, nil, unprocessable("Nothing matches", "No subscription is in that state now. Go back to see.")
}

func (f *form) pauseFields() []views.Field {
	fields := []views.Field{
		selectField(paramFor, "For",
			"1h", "1 hour", "15m", "15 minutes", "24h", "24 hours", "0s", "Until it is resumed"),
		{Name: paramReason, Label: "Reason", Hint: "Required", Required: true, Max: "255"},
	}
	if f.values.Get(paramAll) != "" {
		fields = append(fields, views.Field{
			Name: paramSubs, Label: "Only these", Max: "2000",
			Hint: "Names or ranges with commas between, such as invoices-{0..15}, stock. Empty: all.",
		})
	}
	return fields
}

func (f *form) remedy(ctx context.Context, kind model.RemedyKind, group string, names []string) (outcome, error) {
	m := model.Remedy{Kind: kind, Reason: f.text(paramReason)}
	var err error
	if kind == model.RemedyPause {
		if m.Length, err = f.duration(paramFor); err != nil {
			return outcome{}, err
		}
	}
	only := strings.TrimSpace(f.values.Get(paramSubs))
	m.InBulk = f.values.Get(paramSubscription) == "" && only == ""
	if only != "" {
		names, err = f.Service.ExpandNames(group, splitList(only))
		if errors.Is(err, model.ErrNotFound) {
			return outcome{}, unprocessable(capitalise(err.Error()), "Check the names.")
		} else if err != nil {
			return outcome{}, err
		}
	}
	changed, err := f.Service.Remedy(ctx, group, names, m)
	if err != nil || len(changed) == 0 {
		return unchanged(remedyTextsOf(kind).noChange), err
	}
	what := pick(len(changed) == 1, changed[0], countNoun(len(changed), "", "subscriptions"))
	out := successOutcome(withShortName(remedyTextsOf(kind).done, what))
	out.objects = len(changed)
	return out, nil
}

func splitList(text string) (list []string) {
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			list = append(list, item)
		}
	}
	return pick(list == nil, []string{text}, list)
}
