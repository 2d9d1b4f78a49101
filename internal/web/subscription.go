package web

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// subscription is the page of one subscription.
func (p *screen) subscription() []node {
	key := model.SubscriptionKey{Group: cmp.Or(p.group(), model.DefaultGroup), Subscription: p.id}
	p.about(p.id, "All subscriptions", p.at("/subscriptions"))
	p.look(p.set(paramGroup, key.Group))
	former, err := p.Reader.Orphans(query.OrphanQuery{
		Page: model.Page{Limit: orphansPerPage}, Group: key.Group, Subscription: p.id,
	})
	p.failed(err)
	only := eventsOf{subscription: p.id}
	events := p.newestEvents(only, journalPerPage)
	x, unplaced := p.Reader.Placement(key)
	s, err := p.Reader.Subscription(key)
	if err != nil && unplaced != nil && former.Total+len(events) == 0 {
		p.failed(missing(err, "subscription"))
		return nil
	}
	s.Group = key.Group
	s.Name = p.id
	s.Placement = pick(unplaced == nil, &x.Placement, nil)
	st, since := p.subscriptionStatus(&s)
	if st.Key == amber && len(former.Items) > 0 && former.Items[0].Resolution == model.ResolvedRetired {
		st = status(grey, "Retired")
	}
	owner := ownerOf(&s)
	detail := views.Detail(
		"subscription",
		all(name(p.id), below(name(s.Group))),
		block(
			"state",
			views.Badge(st),
			when(x.Pause != nil && s.Serving > 0, span("flag late", "paused, but still running")),
			span("", say("for {}", since)),
			when(s.Serving == 0 || x.Pause != nil || keepsFailing(&s), span("", p.obstacle(&x))),
		),
		views.Buttons(p.pauseActions(&s)),
		views.Facts(
			fact("Runs on", p.servedBy(&s)),
			fact("Since", p.clock(ownedSince(&s, events))),
			fact(
				"Last owner",
				when(owner == "", p.peerLink(s.Group, x.Last)),
			),
			fact("Fencing token", when(x.Token > 0 && x.Owned(), x.Token)),
		),
		section("Behind", p.lagOf(model.PeerKey{Group: s.Group, InstanceID: owner})),
		section("Possible successors", p.standIns(&s, owner)),
	)
	owners := extract(p, "orphans", "Earlier owners", formerOwnerColumns(), former,
		func(o *query.Orphan) views.Row {
			return orphanLook(
				o,
				row(elementID("o", o.ID), all(p.peerLink(o.Group, o.InstanceID), below(causeOf(o).Label)),
					views.Badge(orphanStatus(o)), p.clock(o.OpenedAt), all(p.fate(o), p.orphanActions(o))),
			)
		})
	return columns(
		[]node{detail, owners.or("No worker has left it as an orphan. Its events show other changes.")},
		p.eventPanel(only, events),
	)
}

func formerOwnerColumns() []views.Column {
	return []views.Column{
		{Name: "Worker"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Left", Width: views.WidthWhen},
		{Name: "What followed", Width: views.WidthOwner, Wide: true},
	}
}

// ownerOf is the peer that runs a subscription, the first of several, or "".
func ownerOf(s *query.Subscription) string {
	if len(s.ServedBy) > 0 {
		return s.ServedBy[0]
	}
	return cmp.Or(s.Leaving, &query.Peer{}).InstanceID
}

// ownedSince is zero if no record tells. The events are the newest first.
func ownedSince(s *query.Subscription, events []query.JournalEntry) time.Time {
	owner := ownerOf(s)
	if x := s.Placement; x != nil && x.Phase == model.PhaseServing {
		return x.Since
	}
	for i := range events {
		e := &events[i].Event
		joined := e.Data.InstanceID == owner && (e.Type == model.EventPeerJoined || e.Type == model.EventPeerRejoined)
		tookOver := e.Type == model.EventOrphanResolved && e.Data.Resolution == model.ResolvedTakenOver
		if tookOver && e.Data.Claimant != "" && e.Data.Claimant != owner {
			break
		}
		if owner != "" && (joined || tookOver) {
			return e.Timestamp
		}
	}
	return time.Time{}
}

func (p *screen) lagOf(owner model.PeerKey) node {
	lag := p.Reader.Lag(owner, p.id)
	if lag == nil {
		return when(owner.InstanceID != "", dim("Its worker does not report this."))
	}
	return all(
		block(
			"state",
			span("big", behindText(lag.BehindSeconds)),
			span("", when(lag.HasPosition, say("at position {}", lag.Position))),
			p.stalled(lag),
		),
		block("wide", drawing(curve(lag.Curve))),
	)
}

// standIns names the worker that the service would choose, or else the least loaded peers.
func (p *screen) standIns(s *query.Subscription, owner string) node {
	for _, m := range p.Reader.Successors(model.PeerKey{Group: s.Group, InstanceID: owner}) {
		if m.Subscription == s.Name {
			return cmp.Or(
				say("{} would get it.", p.peerLink(s.Group, m.To)),
				span("late", "No other worker has room for it."),
			)
		}
	}
	if x := s.Placement; x != nil && x.Last+x.Owner.ID != "" {
		return dim("The service chooses a worker that offers it and has room.")
	}
	peers, err := p.candidates(s.Group, candidatesOffered)
	p.failed(err)
	peers = slices.DeleteFunc(peers, func(x query.Peer) bool { return slices.Contains(s.ServedBy, x.InstanceID) })
	if len(peers) == 0 {
		return span("late", "No other peer of its group is healthy.")
	}
	return all(items("named", each(peers[:min(len(peers), namesShown)], func(x query.Peer) node {
		return all(p.peerLink(x.Group, x.InstanceID), dim(peerLoad(&x)))
	})), block("text dim", "These are healthy and lightly loaded. They have not offered to run it."))
}

func (p *screen) pauseActions(s *query.Subscription) []views.Link {
	switch x := s.Placement; {
	case x == nil:
		return nil
	case x.Pause != nil || x.Resting:
		return p.action("Resume", "resume", paramSubscription, pairValue(s.Group, s.Name))
	}
	return p.action("Pause", "pause", paramSubscription, pairValue(s.Group, s.Name))
}

func (f *form) chosenPlacement() (model.SubscriptionKey, query.Placement, error) {
	group, id, _ := pairOf(f.values.Get(paramSubscription))
	key := model.SubscriptionKey{Group: group, Subscription: id}
	x, err := f.Reader.Placement(key)
	return key, x, missing(err, "declared subscription")
}

func (f *form) askPause() (*question, error) {
	key, x, err := f.chosenPlacement()
	q := asking("Pause", say("Pause {}?", x.Subscription), x.Group, x.Subscription)
	q.Group = x.Group
	q.Danger = true
	q.Effects = nodes("A worker that got it from coordsvc stops it. A worker that chose it itself keeps running it.",
		"No alarm is raised for it until the pause ends.")
	q.Fields = []views.Field{
		field(paramFor, "For", "1h", "1 hour", "15m", "15 minutes", "24h", "24 hours", "0s", "Until it is resumed"),
		{Name: paramReason, Label: "Reason", Hint: "Required", Required: true, Max: "255"},
	}
	if x.Pause != nil {
		q.already = sayOf("%s is paused already", x.Subscription)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		length, err := f.duration(paramFor)
		if err == nil {
			_, err = f.Service.Pause(ctx, key, f.values.Get(paramReason), length)
		}
		return done(sayOf("%s is paused", x.Subscription)), err
	}
	return q, err
}

func (f *form) askResume() (*question, error) {
	key, x, err := f.chosenPlacement()
	q := asking("Resume", say("Resume {}?", x.Subscription), x.Group, x.Subscription)
	q.Group = x.Group
	q.Effects = nodes("It goes to a worker with room, and raises its alarm if none serves it.")
	q.Facts = []views.Fact{fact("Reason", f.obstacle(&x))}
	if x.Pause == nil && !x.Resting {
		q.already = sayOf("%s is not paused", x.Subscription)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.Resume(ctx, key)
		return done(sayOf("%s is resumed", x.Subscription)), err
	}
	return q, err
}
