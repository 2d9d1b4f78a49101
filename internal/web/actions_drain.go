package web

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

func (f *form) askDrain() (*confirmation, error) {
	c, err := f.choosePeers()
	if err != nil || len(c.list) == 0 {
		return nil, cmp.Or(err, notFoundError("worker"))
	}
	q := c.newConfirmation("Ask to drain", "Ask {} to drain?")
	q.Fields = []views.Field{{Name: paramReason, Label: "Reason", Hint: "Optional; sent to the worker.", Max: "1024"}}
	q.Effects = nodes(
		"The answer to its next heartbeat asks a worker to announce its shutdown, finish its work and leave.",
		"Its subscriptions become orphans, unless a healthy worker runs them too.",
		textf("A worker may ignore the request, which expires after {}.", durationText(f.DirectiveTTL)),
	)
	emptied := f.emptiedGroups(c.list)
	q.Warnings = append(emptied, q.Warnings...)
	q.Danger = emptied != nil
	if x := c.single(); x != nil {
		f.peerConfirmation(q, x, drainState(x)...)
		switch {
		case x.Status == model.StatusDraining:
			q.noChangeMessage = withShortName("%s is draining already", x.InstanceID)
		case x.Shutdown != nil:
			q.Blocked = "Its drain has ended. If it will not return, forget it."
		case len(x.Directives) > 0:
			q.noChangeMessage = withShortName("%s is asked already", x.InstanceID)
		case x.Status != model.StatusHealthy:
			q.Effects = append(q.Effects, textf("No heartbeats are arriving from it now."))
		}
	}
	q.do = func(ctx context.Context) (outcome, error) {
		wording := resultMessages{done: "%s is asked to drain", same: "%s was asked already", many: "%s asked to drain"}
		return c.applyToEach(wording, func(x *query.Peer) (bool, error) {
			_, created, err := f.Service.RequestDrain(ctx, keyOf(x), f.values.Get(paramReason))
			return created, err
		})
	}
	return q, nil
}

// emptiedGroups warns about each group that would have no healthy worker left.
func (f *form) emptiedGroups(list []query.Peer) (warnings []node) {
	peers := map[string]int{}
	subs := map[string][]string{}
	for i := range list {
		if x := &list[i]; x.Status == model.StatusHealthy {
			peers[x.Group]++
			subs[x.Group] = append(subs[x.Group], x.Subscriptions...)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(peers)) {
		if g, _ := f.counts(group); peers[group] >= g.Peers[model.StatusHealthy] {
			n := len(slices.Compact(slices.Sorted(slices.Values(subs[group]))))
			warnings = append(warnings, all(textf("No healthy worker would be left in {}.", group),
				plural(n, "1 subscription stops.", "{} subscriptions stop.")))
		}
	}
	return warnings
}

func drainState(x *query.Peer) []string {
	return append(each(x.Directives, func(d state.Directive) string { return d.RequestedAt.String() }),
		strconv.FormatBool(x.Shutdown != nil))
}

// askWithdraw builds the confirmation for withdrawing a request to drain.
func (f *form) askWithdraw() (*confirmation, error) {
	x, err := f.peerNamed(f.values.Get(paramPeer))
	q := f.peerConfirmation(
		newConfirmation("Withdraw the request", textf("No longer ask {} to drain?", x.InstanceID)),
		&x,
		drainState(&x)...)
	q.Effects = nodes(
		"Its next heartbeats are answered without the request.",
		"If it has seen the request, it may still drain.",
	)
	if x.Shutdown != nil {
		q.Blocked = "It has announced its shutdown already. To keep it, cancel the drain."
	} else if len(x.Directives) == 0 {
		q.noChangeMessage = withShortName("%s is not asked to drain", x.InstanceID)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		done := successOutcome(withShortName("%s is no longer asked to drain", x.InstanceID))
		return done, f.Service.WithdrawDrain(ctx, keyOf(&x))
	}
	return q, nameNotFound(err, "worker")
}

// askCancelDrain builds the confirmation for cancelling a worker's shutdown notification.
func (f *form) askCancelDrain() (*confirmation, error) {
	x, err := f.peerNamed(f.values.Get(paramPeer))
	n := cmp.Or(x.Shutdown, &query.ShutdownView{})
	q := f.peerConfirmation(
		newConfirmation("Cancel the drain", textf("Cancel the drain of {}?", x.InstanceID)),
		&x,
		n.ReceivedAt.String(),
		n.Deadline.String(),
	)
	q.Facts = append(q.Facts, fact("Deadline", f.clock(n.Deadline)))
	q.Effects = nodes(
		"Its announcement is withdrawn, and its open orphans resolve as recovered.",
		"Claims on its subscriptions are revoked.",
		"This does not keep the worker from leaving. If it leaves, it turns stale.",
	)
	if x.Shutdown == nil {
		q.noChangeMessage = withShortName("%s is not draining", x.InstanceID)
	} else if x.Status == model.StatusTerminated {
		_, q.Blocked = describeError(model.ErrPeerTerminated)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.CancelDrain(ctx, keyOf(&x))
		return successOutcome(withShortName("The drain of %s is cancelled", x.InstanceID)), err
	}
	return q, nameNotFound(err, "worker")
}
