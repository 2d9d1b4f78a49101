package failures

import (
	"slices"
	"time"
)

const (
	// maxMarks limits a subscription's marks. The first ones and the newest are kept.
	maxMarks = 8
	// Without old workers, a run of workedAfter has worked on its version, however it ends.
	workedAfter = 2 * time.Minute
	// confirmations is how many marks must follow a success in their group. One is too few: at the start and at the end
	// of an outage, some steps succeed while others fail.
	confirmations = 2
)

// Rollout is what a judgement needs of the group's current rollout. It is zero if there is none.
type Rollout struct {
	NewVersion

	Number  uint64
	BeganAt time.Time
	// OutageAt is when Judge last found an outage, for any subscription.
	OutageAt time.Time
}

// Evidence is what else is known when a run ends badly.
type Evidence struct {
	// AnyOld is true if another version has a worker that can get work.
	AnyOld bool
	// Reshaped is true if the new version has changed the form of the subscription's checkpoint.
	Reshaped bool
	// HasStepped is true for a step, once any has succeeded on the new version. LastSuccess is the group's newest.
	HasStepped  bool
	LastSuccess time.Time
}

// ExemptIn reports whether the streak says nothing about the version of a rollout.
func (h *History) ExemptIn(r Rollout) bool {
	// A subscription that was failing before the rollout says nothing about the new version.
	failedBefore := h.Failing() && h.StreakRuns()[1].At.Before(r.BeganAt)
	return h.Exempt || failedBefore
}

// Judge applies the newest bad run to a rollout, and reports whether it shows an outage.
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

// lacksContrast reports whether a long run has ended too late to be compared with an old version. A poller may fail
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

// judgeOldVersion looks at the streak's runs on old versions. A failed preparation there excuses nothing: the owner
// still serves, and the rollout would take it down.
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

// unconfirmedAfter returns the marks' Unconfirmed after one more bad run. If steps have worked on a version and then
// all fail, the cause is likely elsewhere. Late in a rollout, no old worker is left to show that.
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

// DropMarks removes the marks of an ended rollout, and those that an outage explains.
func (h *History) DropVersionFailures(current Rollout) {
	if h.VersionFailures != nil && h.VersionFailures.Rollout != current.Number {
		h.VersionFailures = nil
	}
	// Marks from around the start of an outage were probably caused by it.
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
