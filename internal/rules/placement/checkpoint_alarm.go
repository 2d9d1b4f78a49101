package placement

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription can run well, and still lose its progress. Two alarms say so.
//
//	alarm                 raised                                ends
//	--------------------  ------------------------------------  ---------------------------------------------------
//	subscription.rewound  when a restore or a worker shows that when an operator replaces or accepts the stored one,
//	                      the store has lost a value            or after rewoundFor
//	subscription.unsaved  alert_after after a limit has         when a save is stored, or the subscription is
//	                      refused a save                        paused, is retired, or has a new run and room

// rewoundFor is how long the alarm subscription.rewound stays open without a decision. By then, most subscriptions have
// repeated the lost work.
const rewoundFor = time.Hour

// namesInEvent limits the subscriptions in one event, so that it fits into a ledger entry even with the longest names.
const namesInEvent = 200

func scheduleRewoundAlarm(d *state.Draft, f *state.FormerCheckpoint) {
	if d.CheckpointAlarms.RaisedIn(f.Group, model.EventSubscriptionRewound).Len >= maxNamesInGroup {
		return
	}
	a := &state.CheckpointAlarm{
		Group: f.Group, Subscription: f.Subscription, Kind: model.EventSubscriptionRewound, Since: d.Now.UTC(),
		Due: d.Now.UTC(),
	}
	d.PutCheckpointAlarm(a.Name(), a)
}

func scheduleUnsavedAlarm(d *state.Draft, x *state.Placement, refusal error) {
	a := *cmp.Or(d.CheckpointAlarms.Of(x.Name(), model.EventSubscriptionUnsaved), &state.CheckpointAlarm{
		Group: x.Group, Subscription: x.Subscription, Kind: model.EventSubscriptionUnsaved, Since: d.Now.UTC(),
		Reason: refusal.Error(), Due: d.Now.Add(d.Workloads.Of(x.Group).AlertAfter).UTC(),
	})
	if a.Token != x.Token && x.Owned() {
		a.Token = x.Token
		d.PutCheckpointAlarm(a.Name(), &a)
	}
}

// updateUnsavedAlarm ends the alarm subscription.unsaved once the subscription has no unsaved progress left to lose.
func (o *placementUpdate) updateUnsavedAlarm() {
	a := o.d.CheckpointAlarms.Of(o.Name(), model.EventSubscriptionUnsaved)
	switch {
	case a == nil:
	case o.d.Checkpoints.Get(o.Name()) != nil:
		o.d.EndCheckpointAlarm(o.Name(), a.Kind, "saved")
	case o.Pause != nil:
		o.d.EndCheckpointAlarm(o.Name(), a.Kind, "paused")
	case !o.wanted || o.workload.WatchOnly,
		o.Token != a.Token && o.r.roomForCheckpoint(o.d, o.Group, nil) == nil: // the refused value is gone with its run
		o.d.EndCheckpointAlarm(o.Name(), a.Kind, "retired")
	}
}

// AcceptRewinds ends the alarm subscription.rewound for subscriptions that are to continue from their older
// checkpoints. It returns those that did not fit into the ledger entry.
func AcceptRewinds(d *state.Draft, group string, subs []string) (rest []string) {
	for i, sub := range subs {
		if i > 0 && d.HalfFull() {
			return subs[i:]
		}
		d.EndCheckpointAlarm(state.Name(group, sub), model.EventSubscriptionRewound, "accepted")
	}
	return nil
}

// AnnounceCheckpointAlarms raises and ends the alarms that are due.
func AnnounceCheckpointAlarms(d *state.Draft) {
	var events eventBatch
	for a := range state.WhileRoom(d, d.CheckpointAlarms.Due(d.Now)) {
		k := model.SubscriptionKey{Group: a.Group, Subscription: a.Subscription}
		if a.Raised {
			events.add(k, a.Kind+"_ended", a.End, a.Incident)
			d.PutCheckpointAlarm(a.Name(), nil)
		} else {
			raised := asRaised(*a, d.Now)
			raised.InIncident = incidents.Join(d, raised)
			events.add(k, a.Kind, a.Reason, raised.Incident)
			d.PutCheckpointAlarm(a.Name(), raised)
		}
		events.emit(d, 1)
		if len(events[0].data.Subscriptions) == namesInEvent {
			events.emit(d, 0)
		}
	}
	events.emit(d, 0)
}

func asRaised(a state.CheckpointAlarm, now time.Time) *state.CheckpointAlarm {
	a.Raised = true
	a.Due = time.Time{}
	if a.Kind == model.EventSubscriptionRewound {
		a.Due = now.Add(rewoundFor).UTC() // the service may start long after a restore
		a.End = "expired"
	}
	return &a
}
