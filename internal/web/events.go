package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const journalPerPage = 50

// journal renders the page of events, the newest first.
func (p *screen) journal() []node {
	period, fault := p.period()
	list, err := p.Reader.Events(query.EventQuery{
		Page: p.page(journalPerPage), Group: p.group(), Q: p.get(paramQ), InstanceID: p.get(paramInstance),
		Subscription: p.get(paramSubscription),
		Types:        strings.Fields(p.get(paramType)), Since: period.From, Until: period.To,
	})
	p.failed(err)
	rows := model.List[eventGroup]{
		Items: groupEvents(list.Items, p.get(paramInstance)), NextCursor: list.NextCursor, Partial: list.Partial,
	}
	t := table(p, "events", "Events", nil, rows, p.journalRow)
	t.Count = partOf(len(list.Items), list.Total)
	t.Title = all(t.Title, dim(textf("from {}", p.clock(period.From)), textf("to {}", p.clock(period.To))))
	return []node{
		p.filter("Search workers, subscriptions, types and reasons", paramType, paramFrom, paramTo), periodError(fault),
		t.ifEmpty(p.emptyListText("No event matches.", "No events in the journal.")),
	}
}

// withoutOrphans is the event filter for groups with a workload. It omits orphan.*, because each retry of a failing
// subscription would add more.
const withoutOrphans = "peer.* subscription.* run.*"

// eventFilter selects the events for a side panel.
type eventFilter struct {
	// types are patterns with spaces between them.
	types, instance, subscription string
	title, none                   string
	// allGroups is for events that belong to no group.
	allGroups bool
}

func (p *screen) groupOf(only eventFilter) string { return pick(only.allGroups, "", p.group()) }

func (p *screen) events(only eventFilter) node {
	return p.eventPanel(only, p.newestEvents(only, journalPerPage))
}

func (p *screen) newestEvents(only eventFilter, limit int) []query.JournalEntry {
	list, err := p.Reader.Events(query.EventQuery{
		Page: model.Page{Limit: limit}, Group: p.groupOf(only), InstanceID: only.instance,
		Subscription: only.subscription, Types: strings.Fields(only.types),
	})
	p.failed(err)
	return list.Items
}

// eventPanel renders a side panel with the newest of some events.
func (p *screen) eventPanel(only eventFilter, events []query.JournalEntry) node {
	rows := listOf(p.foldRepeats(groupEvents(events, only.instance)), eventsPerPage)
	t := tableExcerpt(p, "events", cmp.Or(only.title, "Recent events"), nil, rows, p.briefEventRow)
	t.Count = ""
	if len(events) > 0 {
		journal := p.at("/events", paramGroup, p.groupOf(only), paramInstance, only.instance,
			paramSubscription, only.subscription)
		t.links(p.to("journal", journal))
	}
	return t.ifEmpty(cmp.Or(only.none, "No events in the journal."))
}

// groupEvents turns events into rows. It folds each handover into one row, unless the list is filtered by a worker,
// whose single events are then of interest.
func groupEvents(entries []query.JournalEntry, instance string) []eventGroup {
	if instance != "" {
		return ungrouped(entries)
	}
	return foldHandovers(entries)
}

// describe returns the wording of a row, and the event that fills it.
func (p *screen) describe(h eventGroup, brief bool) (wording, model.Event) {
	if len(h) > 1 {
		return p.handover(h, brief)
	}
	return p.wordingOf(h[0]), *h[0]
}

// repeatedEvent is a row of a side panel, with the number of older events that had the same wording.
type repeatedEvent struct {
	eventGroup
	wording

	event   model.Event
	repeats int
}

// foldRepeats merges the rows of a group that have the same wording, and keeps the newest of each.
func (p *screen) foldRepeats(newestFirst []eventGroup) (rows []repeatedEvent) {
	for _, h := range newestFirst {
		w, e := p.describe(h, true)
		isAlike := func(r repeatedEvent) bool { return r.wording == w && r.event.Data.Group == e.Data.Group }
		if i := slices.IndexFunc(rows, isAlike); i >= 0 {
			rows[i].repeats++
		} else {
			rows = append(rows, repeatedEvent{eventGroup: h, wording: w, event: e})
		}
	}
	return rows
}

// briefEventRow renders an event in at most two lines, for a side panel.
func (p *screen) briefEventRow(x *repeatedEvent) views.Row {
	first := x.eventGroup[0]
	r := row(elementID("e", first.ID), all(
		span("at", p.clock(first.Timestamp), subline(plural(x.repeats, "+1 similar", "+{} similar"))),
		span("event", p.sentence(x.sentence, &x.event.Data, true), dim(p.eventDetails(&x.event)))))
	r.Key = x.key
	return r
}

// journalRow renders a row of the page of events. It ends with the event's type, or with a link to the events that the
// row has folded.
func (p *screen) journalRow(h *eventGroup) views.Row {
	first := (*h)[0]
	kind := nodeOf(first.Type)
	if len(*h) > 1 {
		ofWorker := p.with(paramGroup, first.Data.Group, paramInstance, first.Data.InstanceID)
		kind = p.linkTo(ofWorker, textf("{} events", len(*h)))
	}
	w, e := p.describe(*h, false)
	r := row(elementID("e", first.ID), all(span("at", p.clock(first.Timestamp)),
		span("event", p.sentence(w.sentence, &e.Data, false), dim(p.eventDetails(&e))), span("when", kind)))
	r.Key = w.key
	return r
}
