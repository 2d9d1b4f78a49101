package web

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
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
func (s *site) events(v view, sum coordinator.Summary, of eventsOf) (views.EventList, error) {
	q := coordinator.EventQuery{
		Page: model.Page{Limit: eventsPerPage}, Group: v.group, InstanceID: of.instance, Types: of.types,
	}
	if of.journal {
		q.Page, q.Q = model.Page{Limit: journalPerPage, Cursor: v.cursor}, v.q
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
		if e.Type == model.EventPeerTerminated && s.stillLeaving(e) {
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
func (s *site) stillLeaving(e *model.Event) bool {
	p, err := s.Service.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (p.Due || p.Overdue) && p.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

// tone is the colour of an event's line.
func tone(t model.EventType) string {
	switch t {
	case model.EventPeerJoined, model.EventPeerRecovered, model.EventPeerRejoined,
		model.EventOrphanResolved, model.EventPeerStuckEnded, model.EventPeerFlappingEnded:
		return "healthy"
	case model.EventPeerDraining, model.EventPeerDrainRequested:
		return "draining"
	case model.EventPeerStale, model.EventGroupMassStaleness, model.EventPeerIDConflict,
		model.EventSubscriptionConflict, model.EventPeerStuck, model.EventPeerFlapping:
		return "stale"
	case model.EventPeerTerminated, model.EventPeerRemoved:
		return "terminated"
	case model.EventOrphanDetected, model.EventOrphanEscalated, model.EventWebhookDisabled:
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
		return joined(intent(d.Intent), inFlightText(d.InFlightCount))
	case model.EventPeerIDConflict:
		return "incarnations " + some(d.Incarnations, namesInEvent)
	case model.EventOrphanDetected, model.EventOrphanEscalated:
		return joined(some(d.Uncovered, namesInEvent), string(d.Cause))
	case model.EventOrphanClaimed:
		return joined(some(d.Subscriptions, namesInEvent), prefixed("by ", d.Claimant))
	case model.EventOrphanResolved:
		return joined(some(d.Subscriptions, namesInEvent), resolution(d.Resolution)+prefixed(" by ", d.Claimant))
	case model.EventSubscriptionConflict, model.EventSubscriptionConflictResolved:
		return joined(d.Subscription, prefixed("by ", some(d.Peers, namesInEvent)))
	case model.EventGroupMassStaleness, model.EventGroupMassStalenessEnded:
		return strconv.Itoa(d.StaleCount) + " of " + strconv.Itoa(d.PeerCount) + " peers"
	case model.EventLeaderChanged:
		return joined(d.Identity, "epoch "+decimal(d.Epoch))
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
