package health

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describeStalledWork gives stalls their own words, if all of a group's are failing work, or all are behind.
func (t *Problem) describeStalledWork(s *state.State, now time.Time, group string) {
	all := s.Stalls.OfWorkIn(group)
	if len(all) < t.Count {
		return
	}
	first := all[0]
	for _, other := range all[:min(len(all), maxSampled)] {
		if other.Reason != first.Reason {
			return
		}
	}
	if first.Reason == state.StallBehind {
		t.What = spelling.CountIs(t.Count, "subscription") + " too far behind"
		t.Advice = "Make the work faster, or raise max_behind. The alarm ends when the lag is within the limit."
		return
	}
	t.What = spelling.CountIs(t.Count, "subscription") + " failing"
	t.Cause = first.Messages.String() + " had failed at the alarm, most on " + shortName(first.InstanceID)
	t.Advice = "Read the log of " + shortName(first.InstanceID) +
		". The alarm ends when most messages succeed, or with " +
		shellCommand("orphans dismiss --group", group, first.Subscription) + "."
	if r := s.WatchedRollouts.Current(group); r != nil && r.NewMessages.AreFailing() {
		t.Cause += "; " + deploys.JudgeRollout(s, r, now).String()
	}
}

// describeIdleVersion blames a rollout whose workers have taken no work, instead of the worker that has left it.
func (t *Problem) describeIdleVersion(s *state.State, now time.Time, group string) (isIdle bool) {
	r := s.WatchedRollouts.Current(group)
	if deploys.IdleSince(s, r).IsZero() {
		return false
	}
	t.Cause = describeDeployAge(r, now) + ", and none of its workers has taken any work"
	t.Advice = "Read the logs of the new workers, which may not reach their broker, and roll their version back if it " +
		"is the cause."
	t.namesRollout = true
	return true
}
