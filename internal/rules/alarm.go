package rules

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// updateAlarm emits subscription.unserved once the subscription has not run for alert_after. It emits
// subscription.served when the subscription runs again. A failing subscription must first prove itself, so a crash loop
// raises one alarm.
func (o *ownership) updateAlarm(events *batch) {
	served := o.Phase == model.PhaseServing && !o.Failing()
	starting := o.Phase == model.PhaseStarting
	if !o.Owned() {
		for _, p := range runnersOf(&o.d.State, o.Placement) {
			served = served || p.Gone() || slices.Contains(p.Serves, o.Subscription)
			starting = true
		}
	}
	switch {
	case o.Pause != nil:
		o.endAlarm(events, "paused")
	case served || o.Retired:
		o.endAlarm(events, "served")
	case !o.Unserved:
		o.DownSince = cmp.Or(o.DownSince, o.d.Now.UTC())
		patience := o.workload.AlertAfter
		// While the subscription is starting, wait for start_within if that is longer than alert_after. Count from when
		// it went down, and not from its latest start. Otherwise a crash loop would never raise the alarm.
		if starting && !o.Failing() {
			patience = max(patience, o.workload.StartWithin)
		}
		if !o.waitsUntil(later(o.DownSince.Add(patience), o.d.QuietUntil)) {
			o.Unserved = true
			events.add(o.Placement, model.EventSubscriptionUnserved, Obstacle(&o.d.State, o.Placement))
		}
	}
}

func (o *ownership) endAlarm(events *batch, reason string) {
	if o.Unserved {
		events.add(o.Placement, model.EventSubscriptionServed, reason)
	}
	o.DownSince = time.Time{}
	o.Unserved = false
}

// Obstacle returns the reason why a subscription is not served. It returns "" if the subscription is served or paused.
func Obstacle(s *state.State, x *state.Placement) string {
	switch {
	case x.DownSince.IsZero():
		return ""
	case x.Failing() && (x.Phase == model.PhaseStarting || x.Phase == model.PhaseServing):
		return "failing"
	case x.Owned():
		return string(x.Phase)
	case x.Resting:
		return "resting"
	case x.AwaitsReturn:
		return "awaiting_return"
	case x.Failing() && (!x.NotBefore.IsZero() || x.OnTrial() && x.Waiting):
		return "failing"
	case !x.NotBefore.IsZero():
		return "failed"
	case s.Claims.Get(x.Name()).Active():
		return "claimed"
	case gathering(s, x.Group):
		return "gathering"
	case s.Offers.Any(x.Group, x.Subscription) && !s.Workloads.Of(x.Group).WatchOnly:
		return "no_room"
	}
	return "no_worker"
}

// batch merges consecutive events of the same kind, so that a thousand subscriptions do not cause a thousand webhook
// calls.
type batch []batched

type batched struct {
	kind model.EventType
	data model.EventData
}

func (b *batch) add(x *state.Placement, kind model.EventType, reason string) {
	if n := len(*b); n > 0 {
		if last := &(*b)[n-1]; last.kind == kind && last.data.Group == x.Group && last.data.Reason == reason {
			last.data.Subscriptions = append(last.data.Subscriptions, x.Subscription)
			return
		}
	}
	*b = append(*b, batched{kind, model.EventData{
		Group: x.Group, Subscriptions: []string{x.Subscription}, Reason: reason,
	}})
}

// This method emits the batched events, oldest first. The parameter keep says how many of the newest events stay in the
// batch, where they can still grow.
func (b *batch) emit(d *state.Draft, keep int) {
	for len(*b) > keep {
		oldest := (*b)[0]
		*b = (*b)[1:]
		d.Emit(oldest.kind, oldest.data)
	}
}
