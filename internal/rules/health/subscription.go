package health

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// State is the one word that says what a subscription does now.
type State string

// The states of a subscription.
const (
	Resting  State = "resting"
	Failing  State = "failing"
	Waiting  State = "waiting"
	Stopping State = "stopping"
	Stalled  State = "stalled"
	Conflict State = "conflict"
	Starting State = "starting"
	Paused   State = "paused"
	Idle     State = "idle"
	Served   State = "served"
)

// States returns all states, the most urgent first.
func States() []State {
	return []State{Resting, Failing, Waiting, Stopping, Stalled, Conflict, Starting, Paused, Idle, Served}
}

// DisplayName returns the name of the state in pages and messages, such as "handing over".
func (s State) DisplayName() string {
	switch s {
	case Served:
		return model.WordRunning
	case Stopping, Starting:
		return model.WordHandingOver
	case Waiting:
		return model.WordWithoutWorker
	case Conflict:
		return model.WordConflict
	case Resting, Failing, Stalled, Paused, Idle:
	}
	return string(s)
}

// MessagesFail and TooFarBehind are the obstacles of work that has a worker. A dismissal ends their alarm.
const (
	MessagesFail = "messages_fail"
	TooFarBehind = "behind"
)

// Status says whether a subscription works.
type Status struct {
	State State
	// Since is when it last worked. If it is served, idle or paused, Since is when that began, or zero if unknown.
	Since time.Time
	// Cause says why it does not work, or how its job is doing. It may be a user's text.
	Cause string
	// Obstacle is the API's code for the cause, such as "no_room", or "".
	Obstacle string
	// JobTrouble is what is wrong with its job, or "".
	JobTrouble state.JobTrouble
	// StopsLate is true if its owner should have stopped it by now.
	StopsLate bool
	// NeedsPerson is true if the subscription is part of an open alarm.
	NeedsPerson bool
}

// DisplayName returns the name of the status in pages and messages. It is more specific than that of its State.
func (s *Status) DisplayName() string {
	switch {
	case s.State == Waiting && s.JobTrouble == state.JobMissed:
		return "missed a run"
	case s.State == Stalled && s.JobTrouble == state.JobOverran:
		return "running too long"
	case s.State == Failing && s.Cause == crashes:
		return model.WordCrashLoop
	case s.State == Starting && s.NeedsPerson:
		return model.WordWithoutWorker
	}
	return s.State.DisplayName()
}

// Of returns the status of any subscription.
func Of(s *state.State, now time.Time, k model.SubscriptionKey) Status {
	if x := s.Placements.Get(state.Name(k.Group, k.Subscription)); x != nil && !x.Retired {
		return OfPlacement(s, now, x)
	}
	return measured(s.Outages.Of(k.Group, k.Subscription), statusOfUndeclared(s, now, k))
}

// measured dates a status by the subscription's alarm, because only that knows when the work really stopped.
func measured(o *state.Outage, status Status) Status {
	if o.Raised() && status.NeedsPerson {
		status.Since = o.Since
	}
	return status
}

func statusOfUndeclared(s *state.State, now time.Time, k model.SubscriptionKey) Status {
	if status, found := statusOfJob(s, now, k); found {
		return status
	}
	if status, found := statusOfOrphan(s, k); found {
		return status
	}
	if status, found := statusOfRunning(s, k, ""); found {
		return status
	}
	switch {
	case s.Peers.Served(k.Group, k.Subscription, ""):
		return Status{State: Served}
	case s.Peers.LastToLeave(k.Group, k.Subscription, model.StatusDraining) != nil:
		return Status{State: Stopping, Cause: drains}
	}
	return Status{State: Waiting, Cause: "no worker reports this work"}
}

// OfPlacement returns the status of a subscription that is declared or offered.
func OfPlacement(s *state.State, now time.Time, x *state.Placement) Status {
	return measured(s.Outages.Of(x.Group, x.Subscription), statusOfPlacement(s, now, x))
}

func statusOfPlacement(s *state.State, now time.Time, x *state.Placement) Status {
	k := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
	if status, found := statusOfJob(s, now, k); found && x.Pause == nil {
		return status
	}
	down := !x.DownSince.IsZero()
	status := Status{
		Since: x.DownSince, Obstacle: placement.Obstacle(s, x), StopsLate: stopsLate(s, now, x),
		NeedsPerson: s.Outages.Of(x.Group, x.Subscription).Raised(),
	}
	switch {
	case status.StopsLate:
		status.State = Stopping
	case down && x.Resting:
		status.State = Resting
	case down && x.Failing(): // also during the brief stop after each failure
		status.State = Failing
	case x.Phase == model.PhaseStopping:
		status.State = Stopping
	case x.Pause != nil:
		return Status{State: Paused, Since: x.Pause.Since, Cause: x.Pause.Reason}
	case x.Phase == model.PhaseStarting:
		status.State = Starting
	case down:
		status.State = Waiting
	default:
		return statusOfServed(s, x)
	}
	status.Since = cmp.Or(status.Since, x.Since)
	status.Cause = causeOf(s, x, &status)
	return status
}

// usualStop is how long a stop may take without a deadline that says otherwise.
const usualStop = 5 * time.Second

func stopsLate(s *state.State, now time.Time, x *state.Placement) bool {
	cancelled := model.Later(x.Since, placement.StepStopsBy(s, x))
	return x.Phase == model.PhaseStopping &&
		!now.Before(model.Later(cancelled.Add(usualStop), placement.StopDeadline(s, x)))
}

func statusOfServed(s *state.State, x *state.Placement) Status {
	k := model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}
	if status, found := statusOfRunning(s, k, x.Owner.ID); found {
		return status
	}
	if x.Owned() {
		return Status{State: Served, Since: x.Since}
	}
	return Status{State: Served}
}

// statusOfRunning returns the status of a running subscription if it is stalled, keeps crashing or stopping, or is
// in conflict. owner may be "".
func statusOfRunning(s *state.State, k model.SubscriptionKey, owner string) (_ Status, found bool) {
	if stall := stallOf(s, k, owner); stall != nil {
		status := Status{State: Stalled, Since: stall.Since, Cause: causeOfStall(s, stall), NeedsPerson: true}
		switch stall.Reason {
		case state.StallFailing:
			status.State, status.Obstacle = Failing, MessagesFail
		case state.StallBehind:
			status.Obstacle = TooFarBehind
		}
		return status, true
	}
	if streak := s.Crashes.Of(k.Group, k.Subscription); streak.InterruptsWork() {
		status := Status{State: Failing, Since: streak.Since, Cause: crashes, NeedsPerson: true}
		if streak.Last.SharedID {
			status.Cause = "two processes use one id"
		}
		return status, true
	}
	if o := s.Outages.Of(k.Group, k.Subscription); o.Raised() && o.Cause == state.KeepsStopping {
		return Status{State: Failing, Since: o.Since, Cause: "it has stopped repeatedly", NeedsPerson: true}, true
	}
	if s.Conflicts.Len() > 0 {
		if c := s.Conflicts.Get(state.Name(k.Group, k.Subscription)); c != nil && c.Announced {
			cause := causeOfAlarm(model.EventSubscriptionConflict)
			return Status{State: Conflict, Since: c.Since, Cause: cause, NeedsPerson: true}, true
		}
	}
	return Status{}, false
}

func stallOf(s *state.State, k model.SubscriptionKey, owner string) *state.Stall {
	switch {
	case s.Stalls.Len() == 0:
		return nil
	case owner != "":
		return s.Stalls.OnPeer(k.Group, owner, k.Subscription)
	}
	for _, p := range s.Peers.Runners(k.Group, k.Subscription, maxSampled) {
		if stall := s.Stalls.OnPeer(k.Group, p.ID, k.Subscription); stall != nil {
			return stall
		}
	}
	return nil
}

// statusOfOrphan returns the status of an undeclared subscription if it has an unresolved orphan.
func statusOfOrphan(s *state.State, k model.SubscriptionKey) (_ Status, found bool) {
	p := s.Peers.OrphanOwner(k.Group, k.Subscription)
	if p == nil {
		return Status{}, false
	}
	switch o := p.RefTo(p.Episode.Find(k.Subscription)); {
	case o.State == model.OrphanResolved:
		return Status{}, false
	case o.Covered():
		return Status{State: Stopping, Since: o.OpenedAt, Cause: drains, StopsLate: p.Overdue}, true
	default:
		return Status{
			State: Waiting, Since: o.StoppedAt(), Cause: causeOfAlarm(model.EventSubscriptionOrphaned),
			NeedsPerson: s.Outages.Of(k.Group, k.Subscription).Raised(),
		}, true
	}
}
