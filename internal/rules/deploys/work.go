package deploys

import (
	"fmt"
	"math"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A version can fail without a crash.
//
//	its fault is  if                                                                      until
//	------------  ----------------------------------------------------------------------  ---------------------
//	messages      they have failed from the first, and the old version's last ones don't  they succeed
//	no work       it has taken none of the work that has waited for start_within          a worker takes work
//
// Either also ends when workers return after all had left, because those may have been repaired.

// RecordMessages stores the recent messages of a rollout's old and new version, if they say something new.
func RecordMessages(d *state.Draft, old *state.Rollout, onOld, onNew model.MessageCounts) {
	r := *old
	if hasChanged(r.OldMessages, onOld) {
		r.OldMessages = onOld
	}
	if hasChanged(r.NewMessages, onNew) {
		r.NewMessages = onNew
	}
	r.HasSucceeded = r.HasSucceeded || onNew.AreWorking()
	if r.OldMessages != old.OldMessages || r.NewMessages != old.NewMessages || r.HasSucceeded != old.HasSucceeded {
		d.PutWatchedRollout(&r)
	}
}

// hasChanged keeps a stored share that is based on enough messages from being replaced by one that is not, as after a
// failover.
func hasChanged(stored, now model.MessageCounts) bool {
	const step = 0.2
	if !now.AreFailing() && !now.AreWorking() {
		return false
	}
	return stored.Total() == 0 || stored.AreFailing() != now.AreFailing() ||
		math.Abs(stored.FailedShare()-now.FailedShare()) >= step
}

// MessagesBlameVersion reports whether a rollout's messages have failed from the first, and only on its new version.
func MessagesBlameVersion(r *state.Rollout) bool {
	return !r.HasSucceeded && r.NewMessages.AreFailing() && !r.OldMessages.AreFailing()
}

// FailForMessages makes a rollout failing, once its messages have blamed its version for alert_after.
func FailForMessages(d *state.Draft, old *state.Rollout) {
	if old.FailingSince.IsZero() {
		r := *old
		failFor(d, &r, state.FaultMessages)
		d.PutWatchedRollout(&r)
	}
}

func failFor(d *state.Draft, r *state.Rollout, fault state.Fault) {
	r.FailingSince, r.Fault = d.Now.UTC(), fault
	d.EmitVerdict(r, model.VerdictFailing, DescribeFault(r))
}

// DescribeFault says why a rollout without a crash loop is failing, or has failed.
func DescribeFault(r *state.Rollout) string {
	switch r.Fault {
	case state.FaultMessages:
		return describeFailures(r) + " on " + r.Version
	case state.FaultNoWork:
		return "the workers of " + r.Version + " have taken no work"
	}
	return "its workers kept crashing, and no later one has lasted"
}

// findFailingMessages says what a rollout waits for because its version has not shown that its messages succeed.
func findFailingMessages(r *state.Rollout) string {
	switch {
	case r.HasSucceeded || !r.NewMessages.AreFailing():
		return ""
	case r.OldMessages.AreFailing():
		return "its messages to succeed; they fail on the old version too, so the cause may lie elsewhere"
	}
	return "its messages to succeed, because " + describeFailures(r)
}

// describeFailures gives a share, because the stored counts are only a sample.
func describeFailures(r *state.Rollout) string {
	return fmt.Sprintf("%.0f%% of the recent messages have failed", 100*r.NewMessages.FailedShare())
}

// IdleSince returns since when a rollout's version has had workers, if none of them has ever had work. Otherwise it
// returns zero. r may be nil.
func IdleSince(s *state.State, r *state.Rollout) time.Time {
	if r == nil || r.Moves > 0 || s.Peers.CountRunsOn(r.Group, r.Version) > 0 {
		return time.Time{}
	}
	for _, p := range s.Peers.OldestWatched(r.Group, r.Version, false, time.Time{}, 1) {
		return p.ProcessStart()
	}
	return time.Time{}
}

// takesNoWork reports whether the version has been idle, and work has had no worker, both for start_within.
func (j *rolloutJudge) takesNoWork() bool {
	deadline := j.now.Add(-j.s.Workloads.Of(j.Group).StartWithin)
	if idleSince := IdleSince(j.s, j.Rollout); idleSince.IsZero() || idleSince.After(deadline) {
		return false
	}
	isLeft := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Covered() }
	for _, o := range j.s.OldestOrphans(j.Group, isLeft).First(1) {
		return !o.StoppedAt().After(deadline)
	}
	return false
}

// DescribeShortage says how many workers a group lacks, even if the alarm is still waiting, or returns "".
func DescribeShortage(s *state.State, group string) string {
	if needed := s.Workloads.Of(group).MinWorkers; needed != nil && s.Staff(group) < *needed {
		return spelling.CountIs(*needed-s.Staff(group), "worker") + " missing"
	}
	return ""
}

// describeMissing is like DescribeShortage, and also says how much work has no worker.
func describeMissing(s *state.State, group string) string {
	if shortage := DescribeShortage(s, group); shortage != "" {
		return shortage
	}
	if n := s.Tally(group).Missing() - s.Jobs.WithTrouble(group, true).Len; n > 0 {
		return spelling.CountIs(n, "subscription") + " " + model.WordWithoutWorker
	}
	return ""
}
