package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A bad run counts against a new version only while the old one does better. This table shows how the marks of a
// subscription change during a rollout.
//
//	when                                                        the subscription
//	----------------------------------------------------------  -------------------------------------------
//	a run or a preparation ends badly on the new version        gets a mark, unless it is exempt
//	it has marks, and works on an old version                   tries the new one again: see choice.TryAt
//	it tries, and the rollout has no scout                      becomes the scout: see choice.ScoutWait
//	a run on the new version lasts for the marks' proof         loses its marks
//	a run of 2 min ends badly there, and no old worker is left  loses its marks, unless they make it failing
//	it fails on an old version, or crashes there twice          loses its marks, and is exempt
//	it does so from a value whose form the new one has changed  gets a mark instead, until a step succeeds
//	any retry soon fails on an old version: an outage           loses the marks around that time
//	its streak ends                                             is no longer exempt
//	the rollout ends, or an operator resumes it                 loses its marks

const (
	// maxMarks limits a subscription's marks. The first ones and the newest are kept.
	maxMarks = 8
	// Without old workers, a run of workedAfter has worked on its version, however it ends.
	workedAfter = 2 * time.Minute
)

// judgeVersion applies the newest bad run to the group's rollout.
func (o *ownership) judgeVersion(untestedConfig bool) {
	r := o.d.Rollouts.Current(o.Group)
	if r == nil || untestedConfig {
		return
	}
	bad := &o.BadRuns[len(o.BadRuns)-1]
	onset := bad.At
	if o.Streak > 0 {
		onset = o.StreakRuns()[0].At
	}
	o.Exempt = o.ExemptIn(r)
	switch {
	case !r.Includes(bad.Version, bad.StartedAt) && !o.isReshapedBy(r):
		o.judgeOldVersion(r)
	case o.Exempt:
	case o.lacksContrast(r, bad):
		o.Marks = nil
	case onset.Sub(r.OutageAt) > choice.SameCause:
		o.addMark(r, bad)
	}
}

// lacksContrast reports whether a long run has ended too late to be compared with an old version. A poller may fail
// every few minutes on all versions.
func (o *ownership) lacksContrast(r *state.Rollout, bad *state.BadRun) bool {
	hasVerdict := o.Marks != nil && o.Marks.Damning()
	return bad.Lasted >= workedAfter && !o.d.Peers.AnyOld(r) && !hasVerdict
}

func (o *ownership) addMark(r *state.Rollout, bad *state.BadRun) {
	marks := state.Marks{Rollout: r.Number, NewVersion: r.NewVersion, Proof: o.Proof()}
	marks.Unconfirmed = o.unconfirmedAfter(r, bad)
	marks.Reshaped = !r.Includes(bad.Version, bad.StartedAt)
	if o.Marks != nil {
		marks.At = slices.Clone(o.Marks.At[:min(len(o.Marks.At), maxMarks-1)])
		marks.Rested = o.Marks.Rested
		marks.Reshaped = marks.Reshaped || o.Marks.Reshaped
	}
	marks.At = append(marks.At, bad.At)
	o.Marks = &marks
}

// markRest lets the verdict come now. The next mark would come only after the rest.
func (o *ownership) markRest() {
	if o.Marks != nil {
		o.Marks = new(*o.Marks)
		o.Marks.Rested = true
	}
}

// judgeOldVersion looks at the streak's runs on old versions. A failed preparation there excuses nothing: the owner
// still serves, and the rollout would take it down.
func (o *ownership) judgeOldVersion(r *state.Rollout) {
	runs := o.StreakRuns()
	var onOld, failedRetries int
	newestIsRetry := false
	for i := range runs {
		run := &runs[i]
		if r.Includes(run.Version, run.StartedAt) {
			continue
		}
		onOld++
		fails := run.Failed || onOld > 1 // one crash says nothing: a rollout may kill its old workers
		o.Exempt = o.Exempt || fails
		newestIsRetry = fails && i > 0 && run.Lasted < choice.SteadyAfter
		if newestIsRetry {
			failedRetries++
		}
	}
	if o.Exempt {
		o.Marks = nil
	}
	if newestIsRetry && failedRetries == 1 && !runs[0].At.Before(r.BeganAt) {
		noteOutage(o.d, r)
	}
}

// noteOutage queues the subscriptions with recent marks, at most once a second: every streak of the group may call it.
func noteOutage(d *state.Draft, old *state.Rollout) {
	if d.Now.Sub(old.OutageAt) < time.Second {
		return
	}
	r := *old
	r.OutageAt = d.Now.UTC()
	d.PutRollout(&r)
	queueMarked(d, &r, d.Now.Add(-choice.SameCause))
}

// queueMarked queues the subscriptions whose newest mark is from the given time or later.
func queueMarked(d *state.Draft, r *state.Rollout, from time.Time) {
	for x := range d.Placements.Doubting(r, state.Marked, from) {
		d.MarkPlacement(x.Name())
	}
}

// dropMarks removes the marks of an ended rollout, and those that an outage explains.
func (o *ownership) dropMarks() {
	if o.Marks == nil {
		return
	}
	r := o.d.Rollouts.Current(o.Group)
	if r == nil || r.Number != o.Marks.Rollout {
		o.Marks = nil
		return
	}
	o.keepMarks(func(at time.Time) bool { return r.OutageAt.Sub(at).Abs() > choice.SameCause })
}

func (o *ownership) keepMarks(keep func(at time.Time) bool) {
	if o.Marks == nil {
		return
	}
	marks := *o.Marks
	marks.At = slices.DeleteFunc(slices.Clone(marks.At), func(at time.Time) bool { return !keep(at) })
	marks.Rested = marks.Rested && len(marks.At) == len(o.Marks.At)
	o.Marks = &marks
	if len(marks.At) == 0 {
		o.Marks = nil
	}
}

// awaitsTry reports whether a marked subscription works on an old version, and may leave it.
func awaitsTry(x *state.Placement) bool {
	return x.BackOnOld() && x.Streak == 0 && x.PinnedTo == ""
}

// tryNewVersion moves such a subscription to the new version. That run either clears its marks, or adds one.
func (o *ownership) tryNewVersion() {
	if !awaitsTry(o.Placement) || !o.PrepareAfter.IsZero() {
		return
	}
	r := o.d.Rollouts.Current(o.Group)
	then := "It tries the new version again."
	wait := choice.ScoutWait(&o.d.State, o.Placement)
	if wait > 0 {
		then = "It tries the new version again, or sooner if " + r.Scout + " works there."
	}
	if o.waitsUntil(choice.TryAt(&o.d.State, o.Placement).Add(wait), then) {
		return
	}
	to := o.best(choice.ToTry)
	if to == nil {
		o.Waiting = true
		return
	}
	o.moveTo(o.noteChoice(to, state.ForTry), "it tries the new version again")
	if r.Scout == "" {
		scouted := *r
		scouted.Scout = o.Subscription
		o.d.PutRollout(&scouted)
	}
}

// followScout lets the marked subscriptions try the new version when their scout no longer counts against it.
func followScout(d *state.Draft, group string) {
	old := d.Rollouts.Current(group)
	if old == nil || old.Scout == "" || d.Scout(old) != nil {
		return
	}
	r := *old
	r.Scout = ""
	r.ScoutedAt = d.Now.UTC()
	d.PutRollout(&r)
	queueMarked(d, &r, time.Time{})
}
