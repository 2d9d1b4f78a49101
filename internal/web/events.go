package web

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// eventsOf narrows a list of events.
type eventsOf struct {
	instance string
	// types are patterns; none means all.
	types       []string
	title, none string
	// journal: the list is the page's own, with its filters and pages.
	journal bool
}

// events lists the newest ones.
func (s *site) events(v view, sum service.Summary, of eventsOf) (views.EventList, error) {
	q := service.EventQuery{
		Page: service.Page{Limit: eventsPerPage}, Group: v.group, InstanceID: of.instance, Types: of.types,
	}
	if of.journal {
		q.Page, q.Q = service.Page{Limit: journalPerPage, Cursor: v.cursor}, v.q
	}
	list, err := s.Service.Events(q)
	if err != nil {
		return views.EventList{}, err
	}
	l := views.EventList{
		Title: cmp.Or(of.title, "Recent events"), Part: s.partURL(v, "events"),
		ShowGroup: v.group == "" && len(sum.Groups) > 1, None: cmp.Or(of.none, "No events in the journal."),
	}
	for i := range list.Items {
		e := &list.Items[i].Event
		row := views.EventRow{
			ID: elementID("e", e.ID), Type: string(e.Type), Tone: tone(e.Type), At: clockOf(sum.Now, e.Timestamp),
			Group: e.Data.Group, Text: eventText(e),
		}
		if e.Type == coordination.EventPeerTerminated && s.stillLeaving(e) {
			row.Tone, row.Text = "stale", "deadline passed, may still be working"
		}
		if e.Data.InstanceID != "" && e.Data.InstanceID != of.instance {
			row.Peer, row.PeerHref = e.Data.InstanceID, s.peerURL(v, e.Data.Group, e.Data.InstanceID)
		}
		l.Rows = append(l.Rows, row)
	}
	if of.journal {
		s.journalPages(v, &l, list.NextCursor, list.Total)
	} else if len(l.Rows) > 0 {
		l.All = s.journalURL(v, of.instance)
	}
	return l, nil
}

// stillLeaving reports whether the drain that an event is about goes on past its deadline.
func (s *site) stillLeaving(e *coordination.Event) bool {
	p, err := s.Service.Peer(coordination.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (p.Due || p.Overdue) && p.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

// tone is the colour of an event's line.
func tone(t coordination.EventType) string {
	switch t {
	case coordination.EventPeerJoined, coordination.EventPeerRecovered, coordination.EventPeerRejoined,
		coordination.EventOrphanResolved, coordination.EventPeerStuckEnded, coordination.EventPeerFlappingEnded:
		return "healthy"
	case coordination.EventPeerDraining, coordination.EventPeerDrainRequested:
		return "draining"
	case coordination.EventPeerStale, coordination.EventGroupMassStaleness, coordination.EventPeerIDConflict,
		coordination.EventSubscriptionConflict, coordination.EventPeerStuck, coordination.EventPeerFlapping:
		return "stale"
	case coordination.EventPeerTerminated, coordination.EventPeerRemoved:
		return "terminated"
	case coordination.EventOrphanDetected, coordination.EventOrphanEscalated, coordination.EventWebhookDisabled:
		return "orphan"
	default:
		return ""
	}
}

const namesInEvent = 2

// eventText says in a few words what the type alone does not.
func eventText(e *coordination.Event) string {
	d := &e.Data
	switch e.Type {
	case coordination.EventPeerDraining:
		return joined(intent(d.Intent), inFlightText(d.InFlightCount))
	case coordination.EventPeerIDConflict:
		return "incarnations " + some(d.Incarnations, namesInEvent)
	case coordination.EventOrphanDetected, coordination.EventOrphanEscalated:
		return joined(some(d.Uncovered, namesInEvent), string(d.Cause))
	case coordination.EventOrphanClaimed:
		return joined(some(d.Subscriptions, namesInEvent), prefixed("by ", d.Claimant))
	case coordination.EventOrphanResolved:
		return joined(some(d.Subscriptions, namesInEvent), resolution(d.Resolution)+prefixed(" by ", d.Claimant))
	case coordination.EventSubscriptionConflict, coordination.EventSubscriptionConflictResolved:
		return joined(d.Subscription, prefixed("by ", some(d.Peers, namesInEvent)))
	case coordination.EventGroupMassStaleness, coordination.EventGroupMassStalenessEnded:
		return strconv.Itoa(d.StaleCount) + " of " + strconv.Itoa(d.PeerCount) + " peers"
	case coordination.EventLeaderChanged:
		return joined(d.Identity, "epoch "+decimal(d.Epoch))
	case coordination.EventPeerStuck, coordination.EventPeerStuckEnded:
		return joined(inFlightText(d.InFlightCount), progressText(d.Progress))
	case coordination.EventPeerFlapping:
		return counted(d.Swings, "swing", "swings")
	case coordination.EventPeerDrainRequested, coordination.EventPeerDrainRequestEnded:
		return d.Reason
	case coordination.EventWebhookDisabled:
		return joined(d.URL, d.Reason)
	case coordination.EventPeerJoined, coordination.EventAssignmentCreated, coordination.EventAssignmentDelivered,
		coordination.EventAssignmentAcknowledged, coordination.EventAssignmentExpired:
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
	var b strings.Builder
	for _, p := range parts {
		if p == "" {
			continue
		}
		if b.Len() > 0 {
			b.WriteString(" · ")
		}
		b.WriteString(p)
	}
	return b.String()
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
