package web

import (
	"cmp"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const journalPerPage = 50

// journal lists what happened, newest first.
func (p *screen) journal() []node {
	period, fault := p.period()
	list, err := p.Reader.Events(query.EventQuery{
		Page: p.page(journalPerPage), Group: p.group(), Q: p.get(paramQ), InstanceID: p.get(paramInstance),
		Types: strings.Fields(p.get(paramType)), Since: period.From, Until: period.To,
	})
	p.failed(err)
	t := table(p, "events", "Events", nil, list, p.eventRow)
	t.Title = all(t.Title, dim(say("from {}", p.clock(period.From)), say("to {}", p.clock(period.To))))
	return []node{
		p.filter(searchPeers, paramType, paramFrom, paramTo), periodFault(fault),
		t.or(p.unmatched("No event matches.", "No events in the journal.")),
	}
}

// withoutOrphans are the types of events for work that the service places. Each of its retries leaves an orphan.
const withoutOrphans = "peer.* subscription.* run.*"

// eventsOf narrows an extract of the journal.
type eventsOf struct {
	// types are patterns with spaces between them.
	types, instance, subscription string
	title, none                   string
	// allGroups is for events that belong to no group.
	allGroups bool
}

func (p *screen) groupOf(only eventsOf) string { return pick(only.allGroups, "", p.group()) }

func (p *screen) events(only eventsOf) node {
	return p.eventPanel(only, p.newestEvents(only, eventsPerPage))
}

func (p *screen) newestEvents(only eventsOf, most int) []query.JournalEntry {
	list, err := p.Reader.Events(query.EventQuery{
		Page: model.Page{Limit: most}, Group: p.groupOf(only), InstanceID: only.instance,
		Subscription: only.subscription, Types: strings.Fields(only.types),
	})
	p.failed(err)
	return list.Items
}

// eventPanel shows the first of the events.
func (p *screen) eventPanel(only eventsOf, events []query.JournalEntry) node {
	t := extract(p, "events", cmp.Or(only.title, "Recent events"), nil, listOf(events, eventsPerPage), p.eventRow)
	t.Count = ""
	if len(events) > 0 {
		journal := p.at("/events", paramGroup, p.groupOf(only), paramInstance, only.instance, paramQ, only.subscription)
		t.links(p.to("journal", journal))
	}
	return t.or(cmp.Or(only.none, "No events in the journal."))
}

func (p *screen) eventRow(entry *query.JournalEntry) views.Row {
	e := &entry.Event
	d := &entry.Event.Data
	key := tone(e)
	what := p.eventText(e)
	if e.Type == model.EventPeerTerminated && p.stillLeaving(e) {
		key = amber
		what = say("deadline passed, may still be working")
	}
	ownPage := p.under("/peers") && d.InstanceID == p.id
	return row(elementID("e", e.ID), all(span("at", p.clock(e.Timestamp)), span("event", mark(key, e.Type),
		when(!ownPage, p.peerLink(d.Group, d.InstanceID)), p.inGroup(d.Group),
		dim(join(" · ", []node{what, say("by {}", d.By)})))))
}

// stillLeaving reports whether the drain that an event is about goes on past its deadline.
func (p *screen) stillLeaving(e *model.Event) bool {
	x, err := p.Reader.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (x.EndUncertain || x.Overdue) && x.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

// tone is an event's colour. It is never red, because the trouble may be over.
func tone(e *model.Event) string {
	switch e.Type {
	case model.EventPeerJoined, model.EventPeerRecovered, model.EventPeerRejoined,
		model.EventOrphanResolved, model.EventPeerStuckEnded, model.EventPeerFlappingEnded,
		model.EventSubscriptionServed, model.EventSubscriptionStallEnded, model.EventRolloutFailingEnded,
		model.EventSubscriptionOrphanedEnded, model.EventSubscriptionOverdueEnded, model.EventSubscriptionStuckEnded:
		return green
	case model.EventPeerDraining, model.EventPeerDrainRequested:
		return blue
	case model.EventPeerStale, model.EventGroupMassStaleness, model.EventPeerIDConflict,
		model.EventSubscriptionConflict, model.EventPeerStuck, model.EventPeerFlapping, model.EventSubscriptionStalled,
		model.EventOrphanDetected, model.EventOrphanEscalated, model.EventWebhookDisabled,
		model.EventSubscriptionUnserved, model.EventStoreRolledBack, model.EventRunFailed, model.EventRolloutFailing,
		model.EventSubscriptionOrphaned, model.EventSubscriptionOverdue, model.EventSubscriptionStuck:
		return pick(e.Data.Cause == model.StatusDraining, blue, amber)
	default:
		return ""
	}
}

// eventText shows the fields that an event has.
func (p *screen) eventText(e *model.Event) node {
	d := &e.Data
	subs := e.Data.Subscriptions
	switch e.Type {
	case model.EventOrphanDetected, model.EventOrphanEscalated:
		subs = d.Uncovered
	case model.EventPeerDraining, model.EventPeerTerminated, model.EventPeerStale, model.EventPeerRemoved:
		subs = nil // the events of its orphans name them
	case model.EventGroupMassStaleness, model.EventGroupMassStalenessEnded:
		return say("{} of {} workers", d.StaleCount, d.PeerCount)
	case model.EventLeaderChanged:
		return say("{} leads epoch {}", d.Identity, d.Epoch)
	case model.EventStoreRolledBack:
		return cmp.Or(
			say("changes after {} are lost", p.clock(*cmp.Or(d.LostSince, &time.Time{}))),
			say("all changes are lost"),
		)
	default:
	}
	return join(" · ", nodes(
		p.subscriptionLinks(d.Group, subs, 2), p.subscriptionLink(d.Group, d.Subscription), name(d.URL),
		cmp.Or(spaced(d.Resolution), string(d.Cause), spaced(d.Intent)), name(d.Reason),
		spaced(d.End), say("on version {}", name(d.Version)), name(d.Detail),
		say("to {}", p.peerLink(d.Group, d.Claimant)), say("served by {}", p.peerLinks(d.Group, d.Peers, len(d.Peers))),
		say("incarnations {}", some(d.Incarnations, 2)), say("{} in flight", given(d.InFlightCount)),
		say("progress {}", given(d.Progress)), plural(d.Swings, "1 swing", "{} swings"),
		when(d.BehindSeconds > 0, say("{} behind", behindText(d.BehindSeconds)))))
}
