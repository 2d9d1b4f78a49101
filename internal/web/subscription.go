package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// subscription renders the page of one subscription.
func (p *screen) subscription() []node {
	key := model.SubscriptionKey{Group: cmp.Or(p.group(), model.DefaultGroup), Subscription: p.id}
	p.title = p.id
	p.setView(p.set(paramGroup, key.Group))
	orphans, err := p.Reader.Orphans(query.OrphanQuery{
		Page: model.Page{Limit: orphansPerPage}, Group: key.Group, Subscription: p.id, State: unresolved(),
	})
	p.failed(err)
	runs := p.Reader.Runs(key)
	s, err := p.Reader.Subscription(key)
	x := cmp.Or(s.Placement, &query.Placement{})
	only := eventFilter{subscription: p.id, types: pick(x.Placed, withoutOrphans, "")}
	events := p.newestEvents(only, journalPerPage)
	if err != nil && s.Placement == nil && s.Ended == nil && len(runs)+len(events) == 0 {
		p.failed(nameNotFound(err, "subscription"))
		return nil
	}
	if s.Job != nil {
		return p.jobPage(s.Job, p.incidentsOf(key), p.eventPanel(only, events))
	}
	owner := ownerOf(&s)
	detail := views.Detail(
		"subscription",
		all(name(p.id), subline(p.groupLink(s.Group))),
		block(
			"state",
			views.Badge(subscriptionStatus(&s)),
			when(x.Pause != nil && s.Serving > 0, span("flag late", "paused, but still running")),
			span("", when(s.Status.State != health.Served, textf("for {}", p.age(s.Status.Since)))),
			span("", p.whyNotServed(&s)),
		),
		views.Buttons(append(p.remediesOf(x), p.moveActions(x)...)),
		views.Facts(
			fact("Runs on", p.servedBy(&s)),
			fact("Since", p.clock(s.RunningSince)),
			fact(
				"Last owner",
				when(owner == "", p.peerLink(s.Group, x.Last)),
			),
			fact("Paused", when(s.Status.State != health.Paused, p.pauseOf(x))),
			fact("Prepared by", p.peerLink(s.Group, x.Preparer())),
			fact("Pinned to", p.peerLink(s.Group, x.PinnedTo)),
			fact("Weight", when(x.StoredWeight != 0, weightText(x.StoredWeight)+"× the average")),
			fact("Fencing token", when(x.Token > 0 && x.Owned(), x.Token)),
		),
		p.stepOf(x),
		configOf(x),
		p.checkpointOf(x),
		p.formerValuesOf(x),
		when(x.Step == nil || x.Lag != nil,
			section("Behind", p.lagOf(model.PeerKey{Group: s.Group, InstanceID: owner}))),
		p.explanation(&s),
	)
	history := all(when(!x.Placed && orphans.Total > 0, p.openOrphansOf(orphans)), p.runTable(runs), p.incidentsOf(key))
	period, _ := p.period()
	timeline := p.Reader.Timeline(key, period)
	return columns(
		[]node{detail, p.timeline("Who ran it", key.Group, &timeline, 1), history},
		p.eventPanel(only, events),
	)
}

func (p *screen) openOrphansOf(orphans model.List[query.Orphan]) node {
	layout := []views.Column{
		{Name: "Left by"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Noticed", Width: views.WidthWhen},
		{Name: "What follows", Width: views.WidthOwner, Wide: true},
	}
	return tableExcerpt(p, "orphans", "Open orphans", layout, orphans, func(o *query.Orphan) views.Row {
		return styleOrphanRow(o, row(elementID("o", o.ID),
			all(p.peerLink(o.Group, o.InstanceID), subline(causeOf(o).Label)),
			views.Badge(orphanStatus(o)), p.clock(o.OpenedAt), all(p.orphanOutcome(o), p.orphanActions(o))))
	})
}

// ownerOf returns the worker that runs a subscription, the first if there are several, or "".
func ownerOf(s *query.Subscription) string {
	if len(s.ServedBy) > 0 {
		return s.ServedBy[0]
	}
	return cmp.Or(s.Leaving, &query.Peer{}).InstanceID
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
			span("", when(lag.HasPosition, textf("at position {}", lag.Position))),
			p.stalled(lag),
		),
		block("wide", sparkNode(curve(lag.Curve))),
	)
}

// explanation renders why a placed subscription runs where it does. For a watched one, it lists the workers that could
// take it over.
func (p *screen) explanation(s *query.Subscription) node {
	if s.Placement == nil || !s.Placement.Placed {
		return when(p.hadClaims(s.Group), section("Possible successors", p.successorCandidates(s)))
	}
	e, err := p.Reader.Explain(model.SubscriptionKey{Group: s.Group, Subscription: s.Name})
	if err != nil { // it has been retired meanwhile
		return nil
	}
	shown := e.Workers[:min(len(e.Workers), workersExplained)]
	return all(
		section("Why", block("text", e.Summary)),
		section("What happens next", items("named", each(e.Next, func(step query.Step) node {
			return all(step.What, when(!step.At.IsZero(), dim(p.clock(step.At))))
		}))),
		section("Workers", items("named", each(shown, func(c query.Candidate) node {
			return all(p.peerLink(s.Group, c.ID), pick(c.Objection == "", textf("would get it next"),
				dim(c.Objection, when(!c.Until.IsZero(), textf("until {}", p.clock(c.Until))))))
		})), when(e.WorkerCount > len(shown), block("text dim", textf("and {} more", e.WorkerCount-len(shown))))),
	)
}

const workersExplained = 10

// successorCandidates renders the least loaded workers, which could take a subscription over.
func (p *screen) successorCandidates(s *query.Subscription) node {
	peers, err := p.candidates(s.Group, candidatesOffered)
	p.failed(err)
	peers = slices.DeleteFunc(peers, func(x query.Peer) bool { return slices.Contains(s.ServedBy, x.InstanceID) })
	if len(peers) == 0 {
		return span("late", "No other worker of its group can take it over.")
	}
	return all(items("named", each(peers[:min(len(peers), namesShown)], func(x query.Peer) node {
		return all(p.peerLink(x.Group, x.InstanceID), dim(peerLoad(&x)))
	})), block("text dim", "These are healthy and lightly loaded. They have not offered to run it."))
}

func (m renderTime) pauseOf(x *query.Placement) node {
	if x.Pause == nil {
		return nil
	}
	return all(name(x.Pause.Reason), subline(textf("until {}", m.clock(x.Pause.Until))))
}

func configOf(x *query.Placement) node {
	if x.Member == nil || x.Member.Config == "" {
		return nil
	}
	return section("Config", code([]byte(x.Member.Config)))
}
