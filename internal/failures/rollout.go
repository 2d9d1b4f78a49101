package failures

import (
	"slices"
	"time"
)

const (
	// maxMarks limits how many failures on the new version are recorded for one subscription. The first ones and the
	// newest are kept.
	maxMarks = 8
	// workedAfter is how long a run must last to count as a success of its version, however it ends. It applies only if
	// no old worker is left to compare with.
	workedAfter = 2 * time.Minute
	// confirmations is how many failures must each follow a successful step in the group before a version can be
	// declared failing. One is too few, because at the start and the end of an outage some steps succeed while others
	// fail.
	confirmations = 2
)

// Rollout has the facts about the group's current rollout that Judge needs. It is zero if there is no rollout.
type Rollout struct {
	NewVersion

	Number  uint64
	BeganAt time.Time
	// OutageAt is when Judge last found an outage, for any subscription.
	OutageAt time.Time
}

// Evidence has the facts about the rest of the group that Judge needs when a run fails or crashes.
type Evidence struct {
	// AnyOld is true if another version has a worker that can get work.
	AnyOld bool
	// Reshaped is true if the new version has changed the JSON structure of the subscription's checkpoint.
	Reshaped bool
	// HasStepped is true if the handler is a step, and any step has succeeded on the new version. LastSuccess is when a
	// step last succeeded in the group.
	HasStepped  bool
	LastSuccess time.Time
}

// ExemptIn reports whether the subscription's failures are unrelated to a rollout, and so must not count against its
// new version.
func (h *History) ExemptIn(r Rollout) bool {
	// A subscription that was failing before the rollout says nothing about the new version.
	failedBefore := h.Failing() && h.StreakRuns()[1].At.Before(r.BeganAt)
	return h.Exempt || failedBefore
}

// Judge decides whether the newest bad run counts against a rollout's new version. It reports whether the run indicates
// an outage instead.
func (h *History) Judge(r Rollout, e Evidence) (outage bool) {
	bad := &h.BadRuns[len(h.BadRuns)-1]
	onset := bad.At
	if h.Streak > 0 {
		onset = h.StreakRuns()[0].At
	}
	h.Exempt = h.ExemptIn(r)
	switch {
	// The old version may fail only because it cannot read a checkpoint that the new version has reshaped.
	case !r.Includes(bad.Version, bad.StartedAt) && !e.Reshaped:
		return h.judgeOldVersion(r)
	case h.Exempt:
	case h.lacksComparison(e, bad):
		h.VersionFailures = nil
	// A failure that began with an outage is no evidence against the version.
	case onset.Sub(r.OutageAt) > SameCauseWindow:
		h.addVersionFailure(r, e, bad)
	}
	return false
}

// lacksComparison reports whether a long run has ended too late to be compared with an old version. A poller may fail
// every few minutes on all versions.
func (h *History) lacksComparison(e Evidence, bad *BadRun) bool {
	// Without old workers there is nothing to compare with, and a run of that length did work.
	hasVerdict := h.VersionFailures != nil && h.VersionFailures.Failing()
	return bad.Lasted >= workedAfter && !e.AnyOld && !hasVerdict
}

func (h *History) addVersionFailure(r Rollout, e Evidence, bad *BadRun) {
	marks := VersionFailures{Rollout: r.Number, NewVersion: r.NewVersion, Proof: h.TimeToProveHealthy()}
	marks.Unconfirmed = h.unconfirmedAfter(e, bad)
	marks.Reshaped = !r.Includes(bad.Version, bad.StartedAt)
	if h.VersionFailures != nil {
		marks.At = slices.Clone(h.VersionFailures.At[:min(len(h.VersionFailures.At), maxMarks-1)])
		marks.Rested = h.VersionFailures.Rested
		marks.Reshaped = marks.Reshaped || h.VersionFailures.Reshaped
	}
	marks.At = append(marks.At, bad.At)
	h.VersionFailures = &marks
}

// judgeOldVersion evaluates the streak's runs on old versions, and reports whether they indicate an outage. A failed
// preload on an old version does not excuse the new one, because the owner still serves, and the rollout would take it
// down.
func (h *History) judgeOldVersion(r Rollout) (outage bool) {
	runs := h.StreakRuns()
	var onOld, failedRetries int
	newestIsRetry := false
	for i := range runs {
		run := &runs[i]
		if r.Includes(run.Version, run.StartedAt) {
			continue
		}
		onOld++
		fails := run.Failed || onOld > 1 // one crash says nothing: a rollout may kill its old workers
		// If it fails on the old version too, the version is not the cause.
		h.Exempt = h.Exempt || fails
		// Only a quick failure of a retry points to an outage; some handlers fail now and then anyway.
		newestIsRetry = fails && i > 0 && run.Lasted < steadyAfter
		if newestIsRetry {
			failedRetries++
		}
	}
	if h.Exempt {
		h.VersionFailures = nil
	}
	// One subscription that keeps failing is a broken tenant, and must not signal an outage each time.
	return newestIsRetry && failedRetries == 1
}

// unconfirmedAfter returns the value of VersionFailures.Unconfirmed after one more bad run. If steps have worked on a
// version and then all fail, the cause is probably an outage. Late in a rollout, no old worker is left to show that.
func (h *History) unconfirmedAfter(e Evidence, bad *BadRun) int {
	switch {
	case !bad.Failed || !e.HasStepped:
		return 0
	case h.VersionFailures == nil:
		return confirmations
	case e.LastSuccess.After(h.VersionFailures.Last()):
		return max(h.VersionFailures.Unconfirmed-1, 0)
	}
	return h.VersionFailures.Unconfirmed
}

// DropVersionFailures forgets the failures on the new version of a rollout that has ended, and those that an outage
// explains.
func (h *History) DropVersionFailures(current Rollout) {
	if h.VersionFailures != nil && h.VersionFailures.Rollout != current.Number {
		h.VersionFailures = nil
	}
	// Failures from around the start of an outage were probably caused by it.
	h.keepVersionFailures(func(at time.Time) bool { return current.OutageAt.Sub(at).Abs() > SameCauseWindow })
}

func (h *History) keepVersionFailures(keep func(at time.Time) bool) {
	if h.VersionFailures == nil {
		return
	}
	marks := *h.VersionFailures
	marks.At = slices.DeleteFunc(slices.Clone(marks.At), func(at time.Time) bool { return !keep(at) })
	marks.Rested = marks.Rested && len(marks.At) == len(h.VersionFailures.At)
	h.VersionFailures = &marks
	if len(marks.At) == 0 {
		h.VersionFailures = nil
	}
}
