package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// updateDowntime records since when the subscription has been down. A failing subscription counts as down until a run
// makes progress or proves healthy, so that a crash loop is one outage, and not one for each crash.
func (o *placementUpdate) updateDowntime() {
	finishes := o.waitsUntil(StepStopsBy(&o.d.State, o.Placement), "Its owner cuts the running step.")
	served := (o.Phase == model.PhaseServing || finishes) && (!o.Failing() || o.ProgressToken == o.Token)
	if !o.Owned() {
		served = served || slices.ContainsFunc(workingRunners(&o.d.State, o.Placement), func(p *state.Peer) bool {
			return p.Gone() || slices.Contains(p.Serves, o.Subscription)
		})
	}
	o.AwaitsDeploy = o.AwaitsDeploy && !served && !o.Owned()
	job := o.d.Jobs.Of(o.Group, o.Subscription)
	if served || o.Pause != nil || o.isRemovedMember() || o.Retired || job.IsIdle() {
		o.DownSince = time.Time{}
		o.StartEndedAt = time.Time{}
		return
	}
	o.DownSince = cmp.Or(o.DownSince, o.outageBegan())
	if o.next == nil || job != nil || o.IsUnserved() {
		return
	}
	if due := AlarmTime(o.d, o.Placement); !due.IsZero() {
		o.waitsUntil(model.Later(due, o.d.QuietUntil), "An alarm is raised, unless it runs by then.")
	}
}

// workingRunners leaves out the departed peers that no longer work, and only delay the next owner.
func workingRunners(s *state.State, x *state.Placement) []*state.Peer {
	return slices.DeleteFunc(runnersOf(s, x), func(p *state.Peer) bool { return p.Gone() && !p.WorksInDrain() })
}

// IsStarting reports whether a worker is starting a subscription that is down.
func IsStarting(s *state.State, x *state.Placement) bool {
	return x.Phase == model.PhaseStarting || !x.Owned() && len(workingRunners(s, x)) > 0
}

// outageBegan returns now, or when the work stopped if it is being declared while it is an orphan.
func (o *placementUpdate) outageBegan() time.Time {
	p := peers.PeerWithOrphan(o.d, o.key())
	if p.IsWatched() && o.d.Placements.Get(o.Name()) == nil {
		return p.RefTo(p.Episode.Find(o.Subscription)).StoppedAt()
	}
	return o.d.Now.UTC()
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
	if !x.IsUnserved() && !x.DownSince.IsZero() {
		x.DownSince = d.Now.UTC()
	}
	d.PutPlacement(name, &x)
}

// AlarmTime returns when a subscription that is down needs a person. It returns zero during a retry, which may mean
// that the outage is over. If it is not, the retry's failure raises the alarm.
func AlarmTime(d *state.Draft, x *state.Placement) time.Time {
	w := d.Workloads.Of(x.Group)
	soonest := model.Later(x.DownSince, StopDeadline(&d.State, x)).Add(w.AlertAfter)
	// A slow start may delay the alarm until start_within after the subscription went down. If each new start reset
	// that limit, a series of unfinished starts would never raise the alarm.
	latest := model.Later(soonest, x.DownSince.Add(w.StartWithin))
	switch {
	case x.Phase == model.PhaseServing || StepStopsBy(&d.State, x).After(d.Now):
		return time.Time{}
	case x.Failing():
		return soonest
	case x.AwaitsDeploy || IsStarting(&d.State, x):
		return latest
	}
	// A drain or a lost node may have interrupted a slow start. Allow alert_after from then for the next start to
	// begin.
	return model.Earlier(model.Later(soonest, x.StartEndedAt.Add(w.AlertAfter)), latest)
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
	if deadline := StopDeadline(&o.d.State, o.Placement); !deadline.IsZero() && !o.IsUnserved() {
		o.DownSince = model.Later(o.DownSince, model.Earlier(deadline, o.d.Now)).UTC()
	}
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
	case x.AwaitsReturn, isAwaitingCutOffOwner(s, x):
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
