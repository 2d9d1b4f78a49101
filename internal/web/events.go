package web

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const journalPerPage = 50

// journal is the page at /events: what happened, newest first.
func (s *site) journal(p *screen) (templ.Component, error) {
	filter := s.filter(p.v, searchPeers, selectOf(paramType, "Type", p.v.types, typeOptions()))
	return templ.Join(filter, s.events(p, eventsOf{instance: p.v.instance, types: p.v.types, title: "Events"})), nil
}

// eventsOf narrows a list of events.
type eventsOf struct {
	// types are patterns with spaces between them; none means all.
	types, instance string
	title, none     string
	// allGroups is for events that belong to no group.
	allGroups bool
}

// events is the part with the newest ones. Outside the journal it is an extract, without filters and pages.
func (s *site) events(of *screen, only eventsOf) templ.Component {
	return of.part("events", func(*screen) (templ.Component, error) {
		p, journal := *of, ""
		p.v.group = pick(only.allGroups, "", p.v.group)
		q := coordinator.EventQuery{Group: p.v.group, InstanceID: only.instance, Types: strings.Fields(only.types)}
		if q.Limit = eventsPerPage; p.v.route == "/events" {
			q.Page, q.Q = p.page(journalPerPage), p.v.q
		}
		list, err := s.Service.Events(q)
		t := table(s, &p, "events", list, func(v view, now time.Time, e *coordinator.JournalEntry) views.EventRow {
			return s.eventRow(v, now, &e.Event, only.instance)
		})
		if p.v.route != "/events" {
			t.Shown, t.First, t.Next, t.Clear = "", "", "", ""
			journal = pick(len(t.Rows) > 0, s.url(p.v.listAt("/events", only.instance)), "")
		}
		none := cmp.Or(only.none, "No events in the journal.")
		return views.EventsPart(t, cmp.Or(only.title, "Recent events"), none, journal), err
	})
}

func (s *site) eventRow(v view, now time.Time, e *model.Event, ofInstance string) views.EventRow {
	row := views.EventRow{
		ID: elementID("e", e.ID), Type: string(e.Type), Tone: tone(e.Type), At: clockOf(now, e.Timestamp),
		Group: e.Data.Group, Text: eventText(e),
	}
	if e.Type == model.EventPeerTerminated && s.stillLeaving(e) {
		row.Tone, row.Text = "stale", "deadline passed, may still be working"
	}
	if e.Data.InstanceID != "" && e.Data.InstanceID != ofInstance {
		row.Peer, row.PeerHref = e.Data.InstanceID, s.peerURL(v, e.Data.Group, e.Data.InstanceID)
	}
	return row
}

// stillLeaving reports whether the drain that an event is about goes on past its deadline.
func (s *site) stillLeaving(e *model.Event) bool {
	p, err := s.Service.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (p.Due || p.Overdue) && p.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

// tone is the colour of an event's line.
func tone(t model.EventType) string {
	switch t {
	case model.EventPeerJoined, model.EventPeerRecovered, model.EventPeerRejoined,
		model.EventOrphanResolved, model.EventPeerStuckEnded, model.EventPeerFlappingEnded,
		model.EventSubscriptionServed, model.EventSubscriptionStallEnded:
		return "healthy"
	case model.EventPeerDraining, model.EventPeerDrainRequested:
		return "draining"
	case model.EventPeerStale, model.EventGroupMassStaleness, model.EventPeerIDConflict,
		model.EventSubscriptionConflict, model.EventPeerStuck, model.EventPeerFlapping, model.EventSubscriptionStalled:
		return "stale"
	case model.EventPeerTerminated, model.EventPeerRemoved:
		return "terminated"
	case model.EventOrphanDetected, model.EventOrphanEscalated, model.EventWebhookDisabled,
		model.EventSubscriptionUnserved, model.EventStoreRolledBack:
		return "orphan"
	default:
		return ""
	}
}

const namesInEvent = 2

// eventText says in a few words what the type alone does not.
func eventText(e *model.Event) string {
	d := &e.Data
	switch e.Type {
	case model.EventPeerDraining:
		return joined(spaced(d.Intent), inFlightText(d.InFlightCount))
	case model.EventPeerIDConflict:
		return "incarnations " + some(d.Incarnations, namesInEvent)
	case model.EventOrphanDetected, model.EventOrphanEscalated:
		return joined(some(d.Uncovered, namesInEvent), string(d.Cause))
	case model.EventOrphanClaimed:
		return joined(some(d.Subscriptions, namesInEvent), prefixed("by ", d.Claimant))
	case model.EventOrphanResolved:
		return joined(some(d.Subscriptions, namesInEvent), spaced(d.Resolution)+prefixed(" by ", d.Claimant))
	case model.EventSubscriptionConflict, model.EventSubscriptionConflictResolved:
		return joined(d.Subscription, prefixed("by ", some(d.Peers, namesInEvent)))
	case model.EventSubscriptionUnserved, model.EventSubscriptionServed, model.EventSubscriptionResumed:
		return joined(some(d.Subscriptions, namesInEvent), spaced(d.Reason))
	case model.EventSubscriptionPaused:
		return joined(some(d.Subscriptions, namesInEvent), d.Reason)
	case model.EventSubscriptionStalled:
		return joined(d.Subscription, behindText(d.BehindSeconds)+" behind")
	case model.EventSubscriptionStallEnded:
		return d.Subscription
	case model.EventGroupMassStaleness, model.EventGroupMassStalenessEnded:
		return strconv.Itoa(d.StaleCount) + " of " + strconv.Itoa(d.PeerCount) + " peers"
	case model.EventLeaderChanged:
		return joined(d.Identity, "epoch "+decimal(d.Epoch))
	case model.EventStoreRolledBack:
		if d.LostSince == nil {
			return "all changes are lost"
		}
		return "changes after " + d.LostSince.UTC().Format(time.DateTime) + " UTC are lost"
	case model.EventPeerStuck, model.EventPeerStuckEnded:
		return joined(inFlightText(d.InFlightCount), progressText(d.Progress))
	case model.EventPeerFlapping:
		return counted(d.Swings, "swing", "swings")
	case model.EventPeerDrainRequested, model.EventPeerDrainRequestEnded:
		return d.Reason
	case model.EventWebhookDisabled:
		return joined(d.URL, d.Reason)
	case model.EventPeerJoined, model.EventAssignmentCreated, model.EventAssignmentDelivered,
		model.EventAssignmentAcknowledged, model.EventAssignmentExpired:
		return some(d.Subscriptions, namesInEvent)
	default:
		return ""
	}
}

func progressText(n *int64) string {
	if n == nil {
		return ""
	}
	return "progress " + strconv.FormatInt(*n, 10)
}

func inFlightText(n *int64) string {
	if n == nil {
		return ""
	}
	return strconv.FormatInt(*n, 10) + " in flight"
}

func prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

// joined puts a middle dot between what is there.
func joined(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), " · ")
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
