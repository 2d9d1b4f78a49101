package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// updateAlarm emits subscription.unserved once the subscription has been down for alert_after, or later if it is
// starting: see alarmAt. It emits subscription.served when the subscription runs again, or is paused or retired. A
// failing subscription counts as down until a run makes progress or proves healthy. So a crash loop raises one alarm,
// not one for each crash.
func (o *placementUpdate) updateAlarm(events *eventBatch) {
	finishes := o.waitsUntil(StepStopsBy(&o.d.State, o.Placement), "Its owner cuts the running step.")
	served := (o.Phase == model.PhaseServing || finishes) && (!o.Failing() || o.ProgressToken == o.Token)
	starting := o.Phase == model.PhaseStarting
	if !o.Owned() {
		for _, p := range runnersOf(&o.d.State, o.Placement) {
			if p.Gone() && !p.WorksInDrain() { // the departed peer no longer works, and only delays the next owner
				continue
			}
			served = served || p.Gone() || slices.Contains(p.Serves, o.Subscription)
			starting = true
		}
	}
	job := o.d.Jobs.Of(o.Group, o.Subscription)
	switch {
	case o.Pause != nil:
		o.endAlarm(events, "paused")
	case o.isRemovedMember():
		o.endAlarm(events, "retired")
	case served || o.Retired || job.IsIdle():
		o.endAlarm(events, "served")
	case !o.Unserved:
		o.DownSince = cmp.Or(o.DownSince, o.outageBegan())
		if job != nil || HasOrphanAlarm(&o.d.State, o.Placement) { // those have their own alarm
			return
		}
		due := model.Later(o.alarmAt(starting), o.d.QuietUntil)
		// A running retry may mean that the outage is over. If it is not, the retry's failure raises the alarm.
		runsAgain := o.Phase == model.PhaseServing || finishes
		if !runsAgain && !o.waitsUntil(due, "The alarm subscription.unserved is raised, unless it runs by then.") {
			o.Unserved = true
			o.SilencedOwner = o.silencedOwner()
			events.addFor(o.SilencedOwner, o.key(), model.EventSubscriptionUnserved, Obstacle(&o.d.State, o.Placement))
		}
	}
}

// silencedOwner returns the worker whose loss has caused the outage, if a silence is meant for that worker.
func (o *placementUpdate) silencedOwner() string {
	if p := peers.PeerWithOrphan(o.d, o.key()); p != nil && !o.Failed() && notify.SilencesWorker(o.d, o.key(), p.ID) {
		return p.ID
	}
	return ""
}

// outageBegan returns now, or when the work stopped if it is being declared while it is an orphan.
func (o *placementUpdate) outageBegan() time.Time {
	p := peers.PeerWithOrphan(o.d, o.key())
	if p.IsWatched() && o.d.Placements.Get(o.Name()) == nil {
		return p.RefTo(p.Episode.Find(o.Subscription)).StoppedAt()
	}
	return o.d.Now.UTC()
}

// HasOrphanAlarm reports whether subscription.orphaned is open for a subscription that was declared after that alarm
// began. It then stands for subscription.unserved.
func HasOrphanAlarm(s *state.State, x *state.Placement) bool {
	p := s.Peers.OrphanOwner(x.Group, x.Subscription)
	return p.IsWatched() && p.Episode.Find(x.Subscription).State != model.OrphanResolved &&
		peers.AlarmOutlastsDeclaring(s, s.PeerAlarms.Of(x.Group, p.ID, model.EventSubscriptionOrphaned), x.Subscription)
}

// isProgress reports whether a save, which has turned old into c, shows that work gets done. A step must succeed for
// that, because it may save before each of its failures.
func isProgress(s *state.State, x *state.Placement, old, c *state.Checkpoint) bool {
	if step := c.Step(); step != nil {
		return step.Succeeded > 0
	}
	// A client without a package may report no results of its steps. Such a step can be recognised by its period, or
	// because its heartbeat lists the subscription as unproved.
	owner := s.Peers.LookUp(x.Group, x.Last)
	isLoop := c.SteppedAt.IsZero() && x.Phase == model.PhaseServing && owner.Placed() &&
		!slices.Contains(owner.Placement.Unproved, x.Subscription)
	return isLoop && c.Value != cmp.Or(old, &state.Checkpoint{}).Value
}

// recordProgress restarts the wait for the alarm after a failing subscription has made progress. It also resets the
// backoff, which would otherwise grow beyond alert_after.
func recordProgress(d *state.Draft, name string) {
	x := *d.Placements.Get(name)
	x.ProgressToken = x.Token
	x.Failures = 0
	x.RetryingSince = time.Time{}
	if !x.Unserved && !x.DownSince.IsZero() {
		x.DownSince = d.Now.UTC()
	}
	d.PutPlacement(name, &x)
}

// alarmAt returns when a subscription that is down raises its alarm.
func (o *placementUpdate) alarmAt(starting bool) time.Time {
	soonest := model.Later(o.DownSince, StopDeadline(&o.d.State, o.Placement)).Add(o.workload.AlertAfter)
	// A slow start may delay the alarm until start_within after the subscription went down. If each new start reset
	// that limit, a series of unfinished starts would never raise the alarm.
	latest := model.Later(soonest, o.DownSince.Add(o.workload.StartWithin))
	switch {
	case o.Failing():
		return soonest
	case starting:
		return latest
	}
	// A drain or a lost node may have interrupted a slow start. Allow alert_after from then for the next start to
	// begin.
	return model.Earlier(model.Later(soonest, o.StartEndedAt.Add(o.workload.AlertAfter)), latest)
}

// StopDeadline returns the deadline that a draining owner has announced for the stop of a healthy run, or zero. Such a
// stop is late only after it.
func StopDeadline(s *state.State, x *state.Placement) time.Time {
	wasDown := x.Failing() || x.DownSince.Before(x.Since)
	if x.Phase != model.PhaseStopping || wasDown {
		return time.Time{}
	}
	if p := s.Peers.Get(state.Name(x.Group, x.Owner.ID)); p != nil && p.Process() == x.Owner && p.Drain != nil {
		return p.Drain.Deadline
	}
	return time.Time{}
}

// excludeStopFromDowntime is called when a stop has ended. It moves DownSince forward, so that the time which the stop
// took within its announced deadline does not count as downtime.
func (o *placementUpdate) excludeStopFromDowntime() {
	if deadline := StopDeadline(&o.d.State, o.Placement); !deadline.IsZero() && !o.Unserved {
		o.DownSince = model.Later(o.DownSince, model.Earlier(deadline, o.d.Now)).UTC()
	}
}

func (o *placementUpdate) endAlarm(events *eventBatch, reason string) {
	if o.Unserved {
		events.addFor(o.SilencedOwner, o.key(), model.EventSubscriptionServed, reason)
	}
	o.SilencedOwner = ""
	o.DownSince = time.Time{}
	o.StartEndedAt = time.Time{}
	o.Unserved = false
}

// Obstacle returns the reason why a subscription is not served. It returns "" if the subscription is served or paused.
func Obstacle(s *state.State, x *state.Placement) string {
	switch {
	case x.DownSince.IsZero():
		return ""
	case x.Failing() && (x.Running() || x.Owned() && x.Run.End.Bad()): // also during the brief stop after a failure
		return "failing"
	case x.Owned():
		return string(x.Phase)
	case x.Resting:
		return "resting"
	case x.AwaitsReturn, x.Crashed && s.Fleets.AwaitsReturns(x.Group):
		return "awaiting_return"
	case x.Failing() && (!x.NotBefore.IsZero() || x.OnTrial() && x.Waiting):
		return "failing"
	case !x.NotBefore.IsZero():
		return "failed"
	case takeover.HeldByClaim(s, x.Name()):
		return "claimed"
	case s.Fleets.Gathering(x.Group), !s.OwnerUnknownUntil(x).IsZero():
		return "gathering"
	case s.AnyOffer(x.Group, x.Subscription) && !s.Workloads.Of(x.Group).WatchOnly:
		return "no_room"
	case x.Failing() && x.Crashed: // its workers are between two crashes
		return "failing"
	}
	return "no_worker"
}

// eventBatch merges consecutive events of the same kind, so that a thousand subscriptions do not cause a thousand
// webhook calls.
type eventBatch []batchedEvent

type batchedEvent struct {
	kind model.EventType
	data model.EventData
}

func (b *eventBatch) add(k model.SubscriptionKey, kind model.EventType, reason string) {
	b.addFor("", k, kind, reason)
}

// addFor is like add, for an event that names a worker.
func (b *eventBatch) addFor(worker string, k model.SubscriptionKey, kind model.EventType, reason string) {
	if n := len(*b); n > 0 {
		last := &(*b)[n-1]
		if last.kind == kind && last.data.Group == k.Group && last.data.Reason == reason &&
			last.data.InstanceID == worker {
			last.data.Subscriptions = append(last.data.Subscriptions, k.Subscription)
			return
		}
	}
	*b = append(*b, batchedEvent{kind, model.EventData{
		Group: k.Group, InstanceID: worker, Subscriptions: []string{k.Subscription}, Reason: reason,
	}})
}

// emit emits the batched events, oldest first. The parameter keep says how many of the newest events stay in the
// batch, where they can still grow.
func (b *eventBatch) emit(d *state.Draft, keep int) {
	for len(*b) > keep {
		oldest := (*b)[0]
		*b = (*b)[1:]
		d.Emit(oldest.kind, oldest.data)
	}
}
