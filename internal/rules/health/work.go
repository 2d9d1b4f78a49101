package health

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describeStalls sets the most common cause of some stalls. They get their own words if all are failing work, or all
// are behind.
func (t *Problem) describeStalls(s *state.State, now time.Time, some []*state.OpenAlarm) {
	group := some[0].Group
	var first *state.Stall
	alike, reasons := map[string]int{}, map[state.StallReason]bool{}
	for _, a := range some {
		stall := s.Stalls.Oldest(group, a.Subscription)
		if stall == nil { // its outage ends in the next ledger entry
			continue
		}
		first = cmp.Or(first, stall)
		cause := causeOfStall(s, stall)
		alike[cause]++
		reasons[stall.Reason] = true
		if alike[cause] > alike[t.Cause] {
			t.Cause = cause
		}
	}
	if len(reasons) != 1 || first.Reason == "" {
		return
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
