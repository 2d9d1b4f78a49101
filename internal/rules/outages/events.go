package outages

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages/causes"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// An alarm ends under the spelling with which it began. If a new cause needs another, one alarm ends and the next
// begins.
//
//	the work is                   raised by              ended by
//	----------------------------  ---------------------  ---------------------------------------------------------
//	stalled                       subscription.stalled   subscription.stall_ended, for each subscription
//	declared, a member or placed  subscription.unserved  subscription.served, for each subscription
//	anything else                 subscription.orphaned  subscription.orphaned_ended, for all of a worker's at once

func newAlarm(d *state.Draft, o *state.Outage, cause state.OutageCause, since time.Time) state.OutageAlarm {
	events := causes.Of(cause).Events
	a := state.OutageAlarm{
		Cause: cause, Since: since.UTC(), RaisedAt: d.Now.UTC(), Event: events[len(events)-1], InstanceID: o.Worker,
	}
	x := d.Placements.LookUp(o.Group, o.Subscription)
	w := d.Workloads.Of(o.Group)
	isDeclared := x != nil || w.Jobs[o.Subscription] > 0 || o.Subscription == state.AnyWork && len(w.Subscriptions) > 0
	if !isDeclared || len(events) == 1 {
		return a
	}
	a.Event = events[0]
	// This event names the worker only for a silence, and then only if the worker's loss is the cause.
	k := model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
	if x != nil && x.Failed() || !notify.SilencesWorker(d, k, o.Worker) {
		a.InstanceID = ""
	}
	return a
}

// eventBatch merges consecutive events of one kind, so that a thousand subscriptions don't cause a thousand calls.
type eventBatch struct {
	d    *state.Draft
	kind model.EventType
	data model.EventData
	subs []string
	// ended has the outages whose subscription.orphaned has ended, by the name of the worker in it.
	ended map[string][]*state.Outage
}

// isSameAlarm reports whether a changed outage keeps the alarm that it had.
func isSameAlarm(old, o *state.Outage) bool {
	return old.Raised() && o.Raised() && o.Event == old.Event
}

// isNews reports whether a changed outage raises an alarm, or repeats it with another cause.
func isNews(old, o *state.Outage) bool {
	return o.Raised() && (!isSameAlarm(old, o) || o.Cause != old.Cause && o.Cause != state.NoWorker)
}

// add emits what a changed outage has to tell. Either record may be nil.
func (b *eventBatch) add(old, o *state.Outage) {
	if old.Raised() && !isSameAlarm(old, o) {
		b.addEnd(old)
	}
	if !isNews(old, o) {
		return
	}
	detail := model.TruncateDetail(causes.Of(o.Cause).Detail(b.d, o))
	if o.Event == model.EventSubscriptionStalled {
		s := b.d.Stalls.Oldest(o.Group, o.Subscription)
		b.d.Emit(o.Event, model.EventData{
			Group: o.Group, InstanceID: o.InstanceID, Subscription: o.Subscription, Position: &s.Position,
			ProgressAt: model.OptionalTime(s.Since), BehindSeconds: s.BehindSeconds, Reason: detail,
			Incident: o.Incident,
		})
		return
	}
	data := model.EventData{Detail: detail, CrashLoop: o.Cause == state.CrashLoop}
	if o.Event == model.EventSubscriptionUnserved {
		data.Reason = reasonOf(&b.d.State, o)
	}
	b.merge(o.Event, o, &data)
}

func (b *eventBatch) addEnd(old *state.Outage) {
	switch old.Event { //nolint:exhaustive // the types of causes.All
	case model.EventSubscriptionStalled:
		b.d.Emit(model.EventSubscriptionStallEnded, model.EventData{
			Group: old.Group, InstanceID: old.InstanceID, Subscription: old.Subscription, Incident: old.Incident,
		})
	case model.EventSubscriptionUnserved:
		b.merge(model.EventSubscriptionServed, old, &model.EventData{Reason: reasonOfEnd(&b.d.State, old)})
	default:
		if b.ended == nil {
			b.ended = map[string][]*state.Outage{}
		}
		worker := state.Name(old.Group, old.InstanceID)
		b.ended[worker] = append(b.ended[worker], old)
	}
}

func (b *eventBatch) merge(kind model.EventType, o *state.Outage, data *model.EventData) {
	data.Group, data.InstanceID, data.Incident = o.Group, o.InstanceID, o.Incident
	continues := kind == b.kind && data.CrashLoop == b.data.CrashLoop
	if continues && kind == model.EventSubscriptionOrphaned {
		data.Detail = b.data.Detail // a worker's event lists all its work anyway
	}
	if kind != b.kind || !reflect.DeepEqual(data, &b.data) {
		b.emit()
		b.kind, b.data = kind, *data
	}
	b.subs = append(b.subs, o.Subscription)
}

func (b *eventBatch) emit() {
	if b.kind == model.EventSubscriptionOrphaned {
		b.subs = nil
		for _, o := range b.d.Outages.OrphanedBy(b.data.Group, b.data.InstanceID).From("") {
			b.subs = append(b.subs, o.Subscription)
		}
	}
	if len(b.subs) > 0 {
		b.data.Subscriptions = namesOf(b.subs)
		b.d.Emit(b.kind, b.data)
	}
	b.kind, b.subs = "", nil
}

func (b *eventBatch) flush() {
	b.emit()
	for _, worker := range slices.Sorted(maps.Keys(b.ended)) {
		group, id := state.SplitName(worker)
		if b.d.Outages.OrphanedBy(group, id).Len > 0 {
			continue
		}
		data := model.EventData{Group: group, InstanceID: id}
		for _, o := range b.ended[worker] {
			data.Subscriptions, data.Incident = append(data.Subscriptions, o.Subscription), o.Incident
		}
		data.Subscriptions = namesOf(data.Subscriptions)
		b.d.Emit(model.EventSubscriptionOrphanedEnded, data)
		if b.d.Withheld.Len() > 0 {
			b.d.EnqueuePeer(worker, nil) // a silence may have kept the beginning
		}
	}
}

func namesOf(subs []string) []string { return state.Without(subs, []string{state.AnyWork}) }

func reasonOf(s *state.State, o *state.Outage) string {
	if x := s.Placements.Get(o.Name()); x != nil {
		return cmp.Or(placement.Obstacle(s, x), "failing")
	}
	return "failing"
}

func reasonOfEnd(s *state.State, o *state.Outage) string {
	switch row := s.Row(o.Group, o.Subscription); {
	case row == state.RowPaused:
		return "paused"
	case o.Subscription == state.AnyWork, s.Jobs.Get(o.Name()) != nil:
	case row == state.NoRow, !s.Wanted(o.Group, o.Subscription) && !s.Peers.HasWatchedRunner(o.Group, o.Subscription):
		return "retired"
	}
	return "served"
}
