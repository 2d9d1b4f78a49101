package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A group has at most one current rollout. Only a rollout can be failing: see the package failures. In this table, a
// worker is one that can get work.
//
//	when                                                                  the rollout
//	--------------------------------------------------------------------  ---------------------------------
//	a version without workers joins a group that runs or ran another      begins, and ends the current one*
//	without labels: a join and an older worker's drain, within 2 min      begins, unless there is one
//	the new version has no worker, and none may restart                   is abandoned, or ends as failing
//	no old version has a worker, and each name has lasted or is exempt    is complete
//	within an hour after that, all work keeps failing after longer runs   goes on
//	the group scales to zero, and its last workers have left in order     is complete
//	without labels: no name has marks, and the steps have ended           is complete
//
//	* except a version that the current one replaces: that is an undo, or an autoscaler

const (
	// restartWithin is how long a rollout waits for its crashed workers. Kubernetes waits up to five minutes before it
	// restarts a container.
	restartWithin = 10 * time.Minute
	// stepWithin is how long a rollout waits for a periodic step. A pipeline cannot wait for a nightly job.
	stepWithin = 2 * time.Minute
)

// applyFleetChangeToRollout updates the group's rollout after a worker has joined, drained or crashed. Call it before
// the Fleet record is updated.
func applyFleetChangeToRollout(d *state.Draft, c state.FleetChange) {
	if next := rolloutBegunBy(d, c); next != nil {
		beginRollout(d, next)
		return
	}
	old := d.Rollouts.Current(c.Group)
	if old == nil {
		return
	}
	r := *old
	switch {
	case c.Drained() && r.OnNewVersion(c.Before):
		r.UndoneAt = d.Now.UTC()
		r.LostAt = time.Time{}
	case c.Drained():
		r.UndoneAt = time.Time{}
		r.MovedAt = d.Now.UTC()
	// During a rollback, the worker will not be restarted. The rollback's worker may start just before the last crash.
	case c.Lost() && r.OnNewVersion(c.Before) && r.UndoneAt.IsZero() &&
		!d.Peers.AnyOldAfter(&r, model.Later(c.Before.StartedAt, r.BeganAt)):
		r.LostAt = d.Now.UTC()
	case c.BecameAvailable() && r.OnNewVersion(c.After):
		r.UndoneAt = time.Time{}
		r.LostAt = time.Time{}
	// A rollback has begun, or the crashed worker has restarted.
	case c.BecameAvailable(), c.Joined() && r.OnNewVersion(c.After):
		r.LostAt = time.Time{}
	}
	if r.UndoneAt != old.UndoneAt || r.LostAt != old.LostAt || r.MovedAt != old.MovedAt {
		d.PutRollout(&r)
	}
}

// rolloutBegunBy returns the rollout that a worker's change begins, with its group and versions set, or nil.
func rolloutBegunBy(d *state.Draft, c state.FleetChange) *state.Rollout {
	current := d.Rollouts.Current(c.Group)
	if c.Before == nil && c.After == nil {
		return nil
	}
	knows := func(version string) bool {
		return current != nil && (current.Version == version || slices.Contains(current.From, version))
	}
	if c.FirstOfVersion && !knows(c.After.Version()) {
		if version, from := c.After.Version(), otherVersions(d, c); len(from) > 0 {
			return &state.Rollout{Group: c.Group, NewVersion: failures.NewVersion{Version: version}, From: from}
		}
	}
	// Without version labels, the processes that started since a join and a drain count as the new version.
	if since := unlabelledSince(d, c); !since.IsZero() {
		return &state.Rollout{Group: c.Group, NewVersion: failures.NewVersion{Since: since}}
	}
	return nil
}

// otherVersions returns the versions that a group runs beside that of a joining worker, or else the one that it ran
// last.
func otherVersions(d *state.Draft, c state.FleetChange) []string {
	from := slices.Collect(d.Peers.Versions(c.Group))
	// The records of workers that have left are no evidence once a rollout of this version has followed them.
	newest := d.Rollouts.Newest(c.Group)
	ranLast := newest != nil && newest.End == state.RolloutComplete && newest.Version == c.After.Version()
	if len(from) == 1 && !ranLast {
		if last := lastWorker(d, c); last != nil {
			from = []string{last.Version()}
		}
	}
	if current := d.Rollouts.Current(c.Group); current != nil && !slices.Contains(from, current.Version) {
		from = append(from, current.Version) // its crashed workers may yet restart
	}
	from = slices.DeleteFunc(from, func(version string) bool { return version == c.After.Version() })
	return from[:min(len(from), state.MaxFrom)]
}

// lastWorker returns the record of the worker that has left last, or that a joining worker had under its id.
func lastWorker(d *state.Draft, c state.FleetChange) (last *state.Peer) {
	if c.Before != nil && c.Before.Placement != nil {
		last = c.Before
	}
	for _, p := range d.Peers.All(c.Group) {
		if p.Placement != nil && p.Gone() && (last == nil || last.Gone() && p.Since.After(last.Since)) {
			last = p
		}
	}
	return last
}

// unlabelledSince returns the time from which processes count as new, if a change begins a rollout in a group without
// version labels. Otherwise it returns zero.
func unlabelledSince(d *state.Draft, c state.FleetChange) (since time.Time) {
	if !c.BecameAvailable() && !c.Drained() || c.After.Version() != "" || d.Rollouts.Current(c.Group) != nil {
		return since
	}
	var f state.Fleet
	if stored := d.Fleets.Get(c.Group); stored != nil {
		f = *stored
	} else if last := lastWorker(d, c); last != nil && last.Drain != nil {
		f.DrainedAt = last.Drain.ReceivedAt
	}
	recent := func(at time.Time) bool { return d.Now.Sub(at) <= choice.MaxRolloutPause }
	switch {
	case c.BecameAvailable() && c.Before.Cordoned() && c.Before.Process() == c.After.Process(): // nothing has restarted
	case c.BecameAvailable() && recent(f.DrainedAt):
		return c.After.StartedAt
	case c.Drained() && recent(f.JoinedAt) && c.Before.StartedAt.Before(f.JoinsSince) && startedSince(d, &f):
		return f.JoinsSince
	}
	return since
}

// startedSince reports whether the latest joins include a new process, and not only workers that were uncordoned.
func startedSince(d *state.Draft, f *state.Fleet) bool {
	for _, p := range d.Peers.All(f.Group) {
		if !p.StartedAt.Before(f.JoinsSince) {
			return true
		}
	}
	return false
}

func beginRollout(d *state.Draft, r *state.Rollout) {
	if current := d.Rollouts.Current(r.Group); current != nil {
		endRollout(d, current, state.RolloutAbandoned)
	}
	d.BeginRollout(r)
}

func endRollout(d *state.Draft, current *state.Rollout, end state.RolloutEnd) {
	endRolloutAlarm(d, current.Group, "ended")
	r := *d.Rollouts.Current(current.Group)
	r.End = end
	if d.Placements.AnyVersionFailures(current, failures.Failing) {
		r.End = state.RolloutFailing
	}
	r.EndedAt = d.Now.UTC()
	if r.End != state.RolloutComplete {
		for _, gap := range OpenGaps(&d.State, current, d.Now) {
			addGap(d, &r, gap)
		}
	}
	if r.End == state.RolloutComplete && !r.MovedAt.IsZero() { // the time that the version had to last does not count
		r.EndedAt = r.MovedAt
	}
	if r.End != state.RolloutFailing { // that verdict was emitted when the failure began
		d.EmitVerdict(&r, model.Verdict(r.End), "")
	}
	d.PutRollout(&r)
	enqueueFailedOnNewVersion(d, &r, time.Time{})
}

// endRolloutIfOver ends a group's rollout when it is over.
func endRolloutIfOver(d *state.Draft, group string) {
	r := d.Rollouts.Current(group)
	if r == nil {
		return
	}
	passed := func(at time.Time) bool {
		if d.Now.Before(at) {
			d.EnqueueGroupAt(group, at)
		}
		return !d.Now.Before(at)
	}
	switch f := d.Fleets.Get(group); {
	case hasScaledToZero(d, r):
		endRollout(d, r, state.RolloutComplete)
	case !d.Peers.AnyOnNewVersion(r):
		// The new version's workers may only be restarting.
		if passed(r.LostAt.Add(restartWithin)) {
			endRollout(d, r, state.RolloutAbandoned)
		}
	case !d.Peers.AnyOnOldVersion(r):
		// After a restart of the service, the workers first need time to report what has failed meanwhile.
		if allWorkOnNew(d, r, passed) && !d.Placements.AnyVersionFailures(r, failures.Pausing) &&
			passed(d.QuietUntil) && anyHasLasted(d, r, passed) {
			endRollout(d, r, state.RolloutComplete)
		}
	// Only some workers were replaced, as when one node is drained.
	case r.Unlabelled() && f != nil && !d.Placements.AnyVersionFailures(r, failures.Marked):
		if passed(model.Later(f.JoinedAt, f.DrainedAt).Add(choice.MaxRolloutPause)) {
			endRollout(d, r, state.RolloutComplete)
		}
	}
}

// anyHasLasted reports whether some work has lasted on the new version, or none is meant to run. A version proves
// nothing by taking over work that is excused, because it was failing or down before.
func anyHasLasted(d *state.Draft, r *state.Rollout, passed func(time.Time) bool) bool {
	isNeeded := false
	for _, x := range d.Placements.All(r.Group) {
		if x.IsWorking() && r.Includes(x.Run.Version, x.Run.StartedAt) && hasLasted(d, r, x, passed) && !x.Failing() {
			return true
		}
		isOffered := d.AnyOffer(x.Group, x.Subscription) && d.Wanted(x.Group, x.Subscription)
		isNeeded = isNeeded || x.Pause == nil && (x.Owned() || x.Streak > 0 || isOffered)
	}
	return !isNeeded || r.Unlabelled()
}

// hasLasted reports whether a run has worked on the new version. That takes a later heartbeat, because an owner that
// has crashed may count as healthy until its timeout.
func hasLasted(d *state.Draft, r *state.Rollout, x *state.Placement, passed func(time.Time) bool) bool {
	at := WorkedAt(&d.State, x, MustLast(&d.State, r))
	owner := d.Peers.LookUp(x.Group, x.Owner.ID)
	if !passed(at) {
		return false
	}
	if owner != nil && d.LastHeard(owner).Before(at) {
		d.EnqueueGroupAt(x.Group, d.Now.Add(time.Second)) // an unchanged heartbeat runs no rule
		return false
	}
	return true
}

// hasScaledToZero reports whether the workers of a rollout's new version were the last to leave, and did so in order.
func hasScaledToZero(d *state.Draft, r *state.Rollout) bool {
	return d.Workloads.Of(r.Group).ScalesToZero() && !r.UndoneAt.IsZero() && !d.Peers.AnyOnNewVersion(r) &&
		!d.Peers.AnyOnOldVersion(r) && d.NewestLog(r).CrashCount == 0 &&
		!d.Placements.AnyVersionFailures(r, failures.Marked)
}

// MustLast returns how long a run must last in a rollout. Without version labels, no pipeline waits for a verdict.
func MustLast(s *state.State, r *state.Rollout) time.Duration {
	if r.Unlabelled() {
		return failures.MinHealthyRun
	}
	return s.Workloads.Of(r.Group).StableFor
}

// allWorkOnNew reports whether each subscription has worked on the new version, or need not. It continues where its
// last call has stopped, so a rollout reads each subscription about once.
func allWorkOnNew(d *state.Draft, r *state.Rollout, passed func(time.Time) bool) bool {
	from := d.RolloutCursor(r.Group)
	for name, x := range d.Placements.From(from, r.Group) {
		onNew := x.IsWorking() && r.Includes(x.Run.Version, x.Run.StartedAt) && x.VersionFailures == nil
		needed := d.AnyOffer(x.Group, x.Subscription) && !IsExcused(&d.State, x, r)
		if needed && (!onNew || !hasLasted(d, r, x, passed)) {
			d.SetRolloutCursor(r.Group, name)
			return false
		}
	}
	return true
}

// WorkedAt returns when a serving subscription counts as having worked on its version. Merely waiting for a periodic
// step does not count.
func WorkedAt(s *state.State, x *state.Placement, mustLast time.Duration) time.Time {
	readyAt := x.CurrentRun().ReadyAt
	// A periodic step has proved nothing until it has run on the new version.
	if !awaitsStep(x, s.Checkpoints.Get(x.Name())) {
		return readyAt.Add(mustLast)
	}
	if step := s.StepOfRun(x); step != nil && step.Failed > 0 { // its retries may still fail the run
		return model.Later(step.ErrorAt.Add(stepWithin), readyAt.Add(mustLast))
	}
	return readyAt.Add(max(stepWithin, mustLast))
}

// awaitsStep reports whether a run still needs a successful step to count as working. That applies to a periodic step,
// and to any other step that has failed.
func awaitsStep(x *state.Placement, c *state.Checkpoint) bool {
	if step := c.Step(); step != nil && step.Token == x.Token {
		return step.Succeeded == 0 && (step.Periodic() || step.Failed > 0)
	}
	return c != nil && !c.SteppedAt.IsZero() && !c.SteppedAt.After(x.Run.GrantedAt)
}

// IsExcused reports whether a rollout can complete without this subscription running on the new version. r is the
// newest rollout, or nil.
func IsExcused(s *state.State, x *state.Placement, r *state.Rollout) bool {
	switch {
	case x.Pause != nil, x.NewConfig, x.ExemptIn(r.ForFailureRules()): // members come and go during a rollout too
		return true
	case x.Owned():
		return false
	}
	// Work that was down before the rollout, such as for lack of room, must not keep it from completing.
	downBefore := r != nil && x.IsUnserved() && x.Streak == 0 && x.DownSince.Before(r.BeganAt)
	return downBefore || x.Condition() == state.Served || !s.Wanted(x.Group, x.Subscription)
}
