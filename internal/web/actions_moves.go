package web

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// targetsOffered is how many workers the form of a move lists.
const targetsOffered = 200

func (p *screen) moveActions(x *query.Placement) []views.Link {
	if !x.Placed || x.Pause != nil {
		return nil
	}
	which := pairValue(x.Group, x.Subscription)
	links := p.actionLink("Move", "move", paramSubscription, which)
	if x.PinnedTo != "" {
		links = append(links, p.actionLink("Unpin", "unpin", paramSubscription, which)...)
	}
	return links
}

func (f *form) chosenPlacement() (query.Placement, error) {
	group, sub, valid := pairOf(f.values.Get(paramSubscription))
	if !valid {
		return query.Placement{}, model.Invalid("/"+paramSubscription, "must be group/name")
	}
	x, err := f.Reader.Placement(model.SubscriptionKey{Group: group, Subscription: sub})
	if err != nil {
		return x, nameNotFound(err, "declared subscription")
	}
	return x, nil
}

func (f *form) askMove() (*confirmation, error) {
	x, err := f.chosenPlacement()
	if err != nil {
		return nil, err
	}
	group, sub := x.Group, x.Subscription
	key := model.SubscriptionKey{Group: group, Subscription: sub}
	q := newConfirmation("Move", textf("Move {} to another worker?", name(sub)), group, sub, x.Owner.ID)
	q.Group = group
	q.Facts = []views.Fact{
		fact("Status", views.Badge(stateStatus(&x.Status))), fact("Runs on", f.peerLink(group, x.Owner.ID)),
	}
	q.Effects = nodes(
		"Its owner stops it, and the chosen worker starts it. A staged worker loads it first.",
		"Balancing then leaves it there, and may move others away from that worker.",
	)
	target := views.Field{Name: paramTarget, Label: "To", Hint: "The least loaded worker is first."}
	for _, id := range f.Reader.MoveTargets(key, targetsOffered) {
		target.Choices = append(target.Choices, views.Choice{Value: id, Label: nameTail(id, 36)})
	}
	if target.Choices == nil {
		q.Blocked = "No other healthy worker offers it and has room."
	} else {
		q.Fields = []views.Field{target}
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.Move(ctx, key, f.values.Get(paramTarget))
		return successOutcome(withShortName("Moving %s", sub)), err
	}
	return q, nil
}

func (f *form) askUnpin() (*confirmation, error) {
	x, err := f.chosenPlacement()
	if err != nil {
		return nil, err
	}
	q := newConfirmation("Unpin", textf("Unpin {}?", name(x.Subscription)), x.Group, x.Subscription, x.PinnedTo)
	q.Group = x.Group
	q.Facts = []views.Fact{fact("Pinned to", f.peerLink(x.Group, x.PinnedTo))}
	q.Effects = nodes("Balancing may move it again.")
	if x.PinnedTo == "" {
		q.noChangeMessage = withShortName("%s is not pinned", x.Subscription)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.Remedy(ctx, x.Group, []string{x.Subscription}, model.Remedy{Kind: model.RemedyUnpin})
		return successOutcome(withShortName("%s is no longer pinned", x.Subscription)), err
	}
	return q, nil
}

func (p *screen) cordonAction(x *query.Peer) []views.Link {
	who := pairValue(x.Group, x.InstanceID)
	switch {
	case x.Cordon != nil:
		return p.actionLink("Uncordon", "uncordon", paramPeer, who)
	case x.Placed && x.Shutdown == nil:
		return p.actionLink("Cordon", "cordon", paramPeer, who)
	}
	return nil
}

func (f *form) askCordon() (*confirmation, error) {
	x, err := f.peerNamed(f.values.Get(paramPeer))
	q := f.peerConfirmation(newConfirmation("Cordon", textf("Cordon {}?", name(x.InstanceID))), &x)
	q.Fields = []views.Field{{Name: paramReason, Label: "Reason", Hint: "Optional; for other operators.", Max: "1024"}}
	q.Effects = nodes(
		"It hands its subscriptions over, gets no others, and keeps running.",
		"It keeps each subscription that no other worker can safely take.",
		"The cordon outlasts a restart under the same id.",
	)
	if x.Cordon != nil {
		q.noChangeMessage = withShortName("%s is cordoned already", x.InstanceID)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.Cordon(ctx, keyOf(&x), f.values.Get(paramReason))
		return successOutcome(withShortName("%s is cordoned", x.InstanceID)), err
	}
	return q, nameNotFound(err, "worker")
}

func (f *form) askUncordon() (*confirmation, error) {
	x, err := f.peerNamed(f.values.Get(paramPeer))
	q := f.peerConfirmation(newConfirmation("Uncordon", textf("Let {} get work again?", name(x.InstanceID))), &x)
	q.Facts = append(q.Facts, f.cordonFact(&x))
	q.Effects = nodes("It takes waiting subscriptions at once. Balancing gives it its share once the group has settled.")
	if x.Cordon == nil {
		q.noChangeMessage = withShortName("%s is not cordoned", x.InstanceID)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		done := successOutcome(withShortName("%s is no longer cordoned", x.InstanceID))
		return done, f.Service.Uncordon(ctx, keyOf(&x))
	}
	return q, nameNotFound(err, "worker")
}

func (m renderTime) cordonFact(x *query.Peer) views.Fact {
	if x.Cordon == nil {
		return fact("Cordoned", nil)
	}
	return fact("Cordoned", all(m.clock(x.Cordon.Since), subline(name(x.Cordon.Reason))))
}
