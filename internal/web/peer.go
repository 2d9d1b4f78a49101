package web

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// peer renders the page of one worker.
func (p *screen) peer() []node {
	key := model.PeerKey{Group: cmp.Or(p.group(), model.DefaultGroup), InstanceID: p.id}
	p.title = p.id
	p.setView(p.set(paramGroup, key.Group))
	x, err := p.Reader.Peer(key)
	if errors.Is(err, model.ErrNotFound) {
		return p.formerPeer(key)
	} else if p.failed(err) {
		return nil
	}
	n := cmp.Or(x.Shutdown, &query.ShutdownView{})
	spark := sparkline(x.Intervals, x.HeartbeatTimeout)
	var intervals node
	if spark != nil {
		intervals = section("Heartbeat intervals", block("wide", sparkNode(spark)),
			block("dim", textf("{}, timeout {}; newest at the right.", spark.Label, durationText(x.HeartbeatTimeout))))
	}
	subs := each(x.Subscriptions, func(s string) node { return p.subscriptionLink(x.Group, s) })
	detail := views.Detail("peer", all(name(p.id), subline(name(x.Group))),
		block("state", views.Badge(peerStatus(&x)), span("big", p.drainTime(&x)),
			dim(intentNote(n.Intent, n.HandsBack, !isLeaving(&x))), span("", inFlightText(&x)), flags(&x)),
		when(len(x.Refusals) > 0, banner("refusals", views.ToneWarn, textf("Fix this worker"),
			join("; ", each(x.Refusals, func(r *state.RefusedMessage) node { return name(r.String()) })))),
		when(len(x.Typos) > 0,
			banner("typos", views.ToneWarn, textf("Check its messages"), join(" ", each(x.Typos, name)))),
		views.Buttons(p.peerActions(&x)), views.Facts(p.peerFacts(&x)...), intervals,
		section("Subscriptions", cmp.Or(items("tags", subs), dim("None reported."))),
		section("Pinned here", p.subscriptionLinks(x.Group, p.Reader.Pinned(key), namedInList)),
		section("If it leaves", p.successors(key)), section("Labels", p.labelLinks(&x)),
		section("Shutdown metadata", code(n.Metadata)))
	if x.Placed {
		return columns([]node{detail}, p.events(eventFilter{instance: p.id, types: withoutOrphans}))
	}
	return columns([]node{detail}, p.orphans(p.id), p.events(eventFilter{instance: p.id}))
}

// labelLinks renders a worker's labels, each linked to the group's other workers with the same value.
func (p *screen) labelLinks(x *query.Peer) node {
	facts := each(slices.Sorted(maps.Keys(x.Labels)), func(key string) views.Fact {
		return fact(key, cmp.Or(p.labelLink(x, key), dim("empty")))
	})
	return pick(facts != nil, views.Facts(facts...), nil)
}

func (p *screen) labelLink(x *query.Peer, key string) node {
	return p.linkTo(p.withLabel(x, key), name(x.Labels[key]))
}

// withLabel returns the list of the group's workers that share a label with a worker.
func (p *screen) withLabel(x *query.Peer, key string) view {
	return p.at("/peers", paramGroup, x.Group, paramLabel, key+"="+x.Labels[key])
}

func (p *screen) peerFacts(x *query.Peer) []views.Fact {
	list := []views.Fact{
		fact("Last heartbeat", cmp.Or(p.lastHeartbeat(x), textf("never"))), fact("First seen", p.clock(x.FirstSeen)),
		fact("Incarnation", name(x.Incarnation)), fact("Last progress", p.age(x.ProgressAt)),
		fact("Flapping until", when(x.Flapping, p.clock(x.FlappingUntil))), p.cordonFact(x),
	}
	if x.Replacement != nil {
		list = append(list, fact("Stands in for", span("long", join(", ", each(x.Replacement.Workers(),
			func(id string) node { return p.peerLink(x.Group, id) })))))
	}
	if hb := x.LastHeartbeat; hb != nil {
		list = append(
			list,
			fact("In flight", hb.InFlightCount),
			fact("Load factor", when(hasLoad(x), loadText(x))),
			fact("Progress", optionalNumber(hb.Progress)),
		)
	}
	if d := x.CrashDetection; d.By != "" {
		list = append(list, fact("A crash shows after", all(durationText(d.After), subline(d.Reason))))
	}
	if x.ClockSkew != nil {
		list = append(list, fact("Clock skew", signedDuration(*x.ClockSkew)))
	}
	if n := x.Shutdown; n != nil {
		list = append(list, fact("Shutdown announced", p.clock(n.ReceivedAt)), fact("Deadline", p.clock(n.Deadline)))
	}
	return list
}

func optionalNumber(n *int64) node {
	if n == nil {
		return nil
	}
	return nodeOf(*n)
}

// successors renders which workers would take over a placed worker's subscriptions.
func (p *screen) successors(key model.PeerKey) node {
	takes := map[string][]string{}
	for _, m := range p.Reader.Successors(key) {
		takes[m.To] = append(takes[m.To], m.Subscription)
	}
	return items("named", each(slices.Sorted(maps.Keys(takes)), func(to string) node {
		subs := p.subscriptionLinks(key.Group, takes[to], namedInList)
		return span("", cmp.Or(textf("{} takes {}", p.peerLink(key.Group, to), subs),
			span("late", textf("No worker can take {}", subs))))
	}))
}

func (p *screen) peerActions(x *query.Peer) (list []views.Link) {
	who := pairValue(x.Group, x.InstanceID)
	switch {
	case x.Status == model.StatusDraining:
		list = p.actionLink("Cancel the drain", "cancel-drain", paramPeer, who)
	case x.Shutdown != nil:
	case len(x.Directives) > 0:
		list = p.actionLink("Withdraw the request to drain", "withdraw", paramPeer, who)
	default:
		list = p.actionLink("Ask to drain", "drain", paramPeer, who)
	}
	list = append(list, p.cordonAction(x)...)
	if !hasEnded(x) {
		return list
	}
	back := p.inSameGroup("/peers").String()
	return append(list, p.actionLink("Forget", "forget", paramPeer, who, paramBack, back)...)
}

// formerPeer renders the page of a forgotten worker, from its events in the journal.
func (p *screen) formerPeer(key model.PeerKey) []node {
	only := eventFilter{instance: key.InstanceID}
	events := p.newestEvents(only, journalPerPage)
	if len(events) == 0 {
		p.failed(notFoundError("worker"))
		return nil
	}
	var subs []string
	last := map[model.EventType]time.Time{}
	for _, entry := range slices.Backward(events) {
		last[entry.Event.Type] = entry.Event.Timestamp
		subs = append(subs, entry.Event.Data.Subscriptions...)
	}
	slices.Sort(subs)
	return columns([]node{
		views.Detail("peer", all(name(p.id), subline(name(key.Group))),
			block("state", views.Badge(status(toneNeutral, "Gone")), dim("This page is made from its last events.")),
			views.Facts(fact("Joined", p.clock(last[model.EventPeerJoined])),
				fact("Shutdown announced", p.clock(last[model.EventPeerDraining])),
				fact("Went stale", p.clock(last[model.EventPeerStale])),
				fact("Ended", p.clock(last[model.EventPeerTerminated])),
				fact("Forgotten", p.clock(last[model.EventPeerRemoved]))),
			section("Subscriptions", items("tags", each(slices.Compact(subs), func(s string) node {
				return p.subscriptionLink(key.Group, s)
			})))),
		p.eventPanel(only, events),
	}, when(p.usesClaims(), p.orphans(p.id)))
}
