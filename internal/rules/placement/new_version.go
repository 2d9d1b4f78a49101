package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// judgeVersion decides whether the newest failed or crashed run counts against the new version of the group's rollout.
func (o *placementUpdate) judgeVersion(untestedConfig bool) {
	o.countFailure()
	o.reopenIfProbationFails()
	r := o.d.Rollouts.Current(o.Group)
	// A config that has never worked says nothing about the version.
	if r == nil || untestedConfig {
		return
	}
	step := o.d.Checkpoints.Get(o.Name()).Step()
	outage := o.Judge(r.ForFailureRules(), failures.Evidence{
		AnyOld: o.d.Peers.AnyOnOldVersion(r), Reshaped: step != nil && step.ReshapedIn == r.Number,
		HasStepped: step != nil && r.HasStepped, LastSuccess: o.d.LastSuccess(r),
	})
	if outage {
		recordOutage(o.d, r)
	}
}

// countFailure counts a failed run in the record of its version's rollout, also in the hour after that.
func (o *placementUpdate) countFailure() {
	r, bad := o.d.Rollouts.Newest(o.Group), &o.BadRuns[len(o.BadRuns)-1]
	if r != nil && (r.End == "" || r.IsOnProbation(o.d.Now)) && bad.Failed && r.Includes(bad.Version, bad.StartedAt) {
		o.d.RecordFailure(r)
	}
}

// reopenIfProbationFails continues a complete rollout if all work keeps failing on its version. Quick failures point to
// an outage instead, because the version has lasted.
func (o *placementUpdate) reopenIfProbationFails() {
	last, bad := o.d.Rollouts.Newest(o.Group), o.LastOfStreak()
	if !o.Failing() || !last.IsOnProbation(o.d.Now) || last.Unlabelled() || bad.Version != last.Version ||
		bad.Lasted < failures.MinHealthyRun || o.ExemptIn(last.ForFailureRules()) || o.d.Tally(o.Group).Working() > 0 {
		return
	}
	o.d.PutRollout(last.Reopened())
}

// recordOutage records an outage in the rollout, and queues the subscriptions whose recent failures it may explain. It
// acts at most once a second, because every failing subscription of the group may call it.
func recordOutage(d *state.Draft, old *state.Rollout) {
	if d.Now.Sub(old.OutageAt) < time.Second {
		return
	}
	r := *old
	r.OutageAt = d.Now.UTC()
	d.PutRollout(&r)
	enqueueFailedOnNewVersion(d, &r, d.Now.Add(-failures.SameCauseWindow))
}

// enqueueFailedOnNewVersion queues the subscriptions that have failed on a rollout's new version at or after the given
// time.
func enqueueFailedOnNewVersion(d *state.Draft, r *state.Rollout, from time.Time) {
	for x := range d.Placements.WithVersionFailures(r, failures.Marked, from) {
		d.EnqueuePlacement(x.Name())
	}
}

// awaitsNewVersionRetry reports whether a subscription that failed on the new version now runs healthily on an old one,
// and may move again.
func awaitsNewVersionRetry(x *state.Placement) bool {
	// It must work on the old version first, or the next failure would prove nothing.
	return x.FailureStatus().BackOnOldVersion() && x.Streak == 0 && x.PinnedTo == ""
}

// tryNewVersion moves a subscription that has failed on the new version back to that version. The run there either
// clears its failures or adds one.
func (o *placementUpdate) tryNewVersion() {
	if !awaitsNewVersionRetry(o.Placement) || !o.PrepareAfter.IsZero() {
		return
	}
	r := o.d.Rollouts.Current(o.Group)
	then := "It tries the new version again."
	var wait time.Duration
	// Only the probe tries the new version, because the others would give the same result.
	if probe := o.d.Probe(r); probe != nil && probe.Subscription != o.Subscription {
		wait = o.VersionFailures.ProbeWait(probe.VersionFailures, r.ProbedAt)
	}
	if wait > 0 {
		then = "It tries the new version again, or sooner if " + r.Probe + " works there."
	}
	tryAt := o.FailureStatus().RetryNewVersionAt(o.d.Placements.AnyVersionFailures(r, failures.Failing), r.UndoneAt)
	if o.waitsUntil(tryAt.Add(wait), then) {
		return
	}
	to := o.bestWorker(choice.ToTry)
	if to == nil {
		o.Waiting = true
		return
	}
	o.moveTo(o.recordChoice(to, state.ForTry), "it tries the new version again")
	if r.Probe == "" {
		probed := *r
		probed.Probe = o.Subscription
		o.d.PutRollout(&probed)
	}
}

// releaseProbe lets the other failed subscriptions retry the new version once the failures of the probe, which retried
// first, no longer count against that version.
func releaseProbe(d *state.Draft, group string) {
	old := d.Rollouts.Current(group)
	if old == nil || old.Probe == "" || d.Probe(old) != nil {
		return
	}
	r := *old
	r.Probe = ""
	r.ProbedAt = d.Now.UTC()
	d.PutRollout(&r)
	enqueueFailedOnNewVersion(d, &r, time.Time{})
}
