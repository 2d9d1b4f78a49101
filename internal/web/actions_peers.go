package web

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

type chosenPeers = selection[query.Peer]

func keyOf(x *query.Peer) model.PeerKey {
	return model.PeerKey{Group: x.Group, InstanceID: x.InstanceID}
}

func (f *form) peerNamed(value string) (query.Peer, error) {
	group, id, valid := pairOf(value)
	if !valid {
		return query.Peer{}, model.Invalid("/"+paramPeer, "must be group/id")
	}
	return f.Reader.Peer(model.PeerKey{Group: group, InstanceID: id})
}

func (f *form) choosePeers() (*chosenPeers, error) {
	c := &chosenPeers{noun: "worker", nouns: "workers", names: func(x *query.Peer) (string, string, node) {
		return x.Group, x.InstanceID, all(views.Badge(peerStatus(x)), f.peerLink(x.Group, x.InstanceID))
	}}
	if !f.has(paramAll) {
		return c, c.loadSelected(f.values[paramPeer], f.peerNamed)
	}
	v, err := parseView("/peers", f.values)
	q := v.peerQuery()
	q.Order = ""
	q.OrderLabel = ""
	q.Page = model.Page{Limit: listLimit}
	return c, cmp.Or(err, c.selectAll(f.Reader.Peers(q)))
}

// peerConfirmation adds a worker to a confirmation. A restart of the worker, or a change of the given state,
// invalidates that confirmation.
func (f *form) peerConfirmation(q *confirmation, x *query.Peer, state ...string) *confirmation {
	q.Group = x.Group
	q.seen = digest(append(state, x.Group, x.InstanceID, x.Incarnation)...)
	q.Facts = []views.Fact{
		fact("Status", peerStatus(x).Label), fact("Last heartbeat", f.lastHeartbeat(x)),
		fact("Subscriptions", len(x.Subscriptions)), fact("Open orphans", when(x.OpenOrphans > 0, x.OpenOrphans)),
	}
	if hb := x.LastHeartbeat; hb != nil {
		q.Facts = append(q.Facts, fact("In flight", hb.InFlightCount))
	}
	return q
}

func hasEnded(x *query.Peer) bool {
	return x.Status == model.StatusStale || x.Status == model.StatusTerminated && !x.Overdue
}

func (f *form) askForget() (*confirmation, error) {
	c, err := f.choosePeers()
	if err != nil || len(c.list) == 0 {
		err = cmp.Or(err, pick(f.posted, nil, notFoundError("worker")))
		return &confirmation{noChangeMessage: "Forgotten already"}, err
	}
	chosen := len(c.list)
	ended := slices.DeleteFunc(slices.Clone(c.list), func(x query.Peer) bool { return !hasEnded(&x) })
	if len(ended) == 0 {
		q := c.newConfirmation("Forget", "Forget {}?")
		q.Blocked = "Only a worker that has ended can be forgotten. To make a running one leave, ask it to drain."
		return q, nil
	}
	c.list = ended
	orphans := 0
	for i := range ended {
		orphans += ended[i].OpenOrphans
	}
	q := c.newConfirmation("Forget", "Forget {}?")
	q.Danger = true
	q.Effects = nodes(
		"Status, heartbeats and labels are deleted on every replica. You cannot undo this.",
		plural(orphans, "1 open orphan resolves as removed, and no worker is asked to take it over.",
			"{} open orphans resolve as removed, and no worker is asked to take them over."),
		"A worker that sends another heartbeat is registered again.",
	)
	q.Warnings = append(q.Warnings, nodes(plural(chosen-len(ended),
		"1 more worker is running, and is left as it is.",
		"{} more workers are running, and are left as they are."))...)
	if x := c.single(); x != nil {
		f.peerConfirmation(q, x, string(x.Status), strconv.Itoa(x.OpenOrphans))
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.applyToEach(
			resultMessages{done: "%s is forgotten", many: "%s forgotten"},
			func(x *query.Peer) (bool, error) {
				return true, f.Service.RemovePeer(ctx, keyOf(x))
			},
		)
	}
	return q, nil
}
