package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/state"
)

// outageWords says how people are told of one cause of an outage.
type outageWords struct {
	cause state.OutageCause
	// describe sets the cause and the advice for some outages.
	describe func(t *Problem, s *state.State, now time.Time, some []*state.Outage)
}

func outageCauses() []outageWords {
	return []outageWords{
		{state.NoWorker, (*Problem).describeMissingWorkers},
		{state.CrashLoop, (*Problem).describeCrashLoop},
		{state.SharedID, (*Problem).describeSharedID},
		{state.KeepsStopping, (*Problem).describeStops},
		{state.JobInTrouble, (*Problem).describeJobs},
		{state.LastWorkerLost, (*Problem).describeLastWorker},
	}
}

// outagesByCause returns some of the outages with a cause, and counts them. The outage of a whole group is returned
// only if there is no other, and counts as 0.
type outagesByCause func(state.OutageCause) (some []*state.Outage, count int)

func outagesOfGroup(s *state.State, kind model.EventType, group string) outagesByCause {
	return func(cause state.OutageCause) ([]*state.Outage, int) {
		all, ofGroup := s.Outages.WithCause(group, kind, cause), s.Outages.Of(group, state.AnyWork)
		if all.Len == 0 && ofGroup.Raised() && ofGroup.Event == kind && ofGroup.Cause == cause {
			return []*state.Outage{ofGroup}, 0
		}
		return all.First(maxSampled), all.Len
	}
}

// describeOutages gives each cause of some outages its own part.
func (t *Problem) describeOutages(s *state.State, now time.Time, group string, withCause outagesByCause) {
	var states, causes, advice []string
	for _, words := range outageCauses() {
		some, count := withCause(words.cause)
		if len(some) == 0 {
			continue
		}
		part := Problem{Event: t.Event, Count: count, Outage: words.cause, Advice: t.Advice}
		if count > 0 {
			states = append(states, words.cause.Words())
			part.What = spelling.CountIs(count, "subscription") + " " + words.cause.Words()
		}
		part.Since = some[0].Since
		words.describe(&part, s, now, some)
		switch {
		case words.cause == state.JobInTrouble, words.cause == state.SharedID:
		case words.cause != state.CrashLoop && words.cause != state.KeepsStopping && part.describeCut(s, now, group):
		case !part.namesRollout && !t.namesRollout:
			part.describeBadRollout(s, now, group)
		}
		t.Parts = append(t.Parts, part)
		causes, advice = append(causes, part.Cause), append(advice, part.Advice)
		t.namesRollout = t.namesRollout || part.namesRollout
		t.NoticedSlowly = t.NoticedSlowly || part.NoticedSlowly
	}
	t.What = t.Parts[0].What
	if len(states) > 1 {
		t.What = spelling.CountIs(t.Count, "subscription") + " " + strings.Join(states, " or ")
	}
	t.Cause = strings.Join(causes, "; ")
	t.Advice = strings.TrimSpace(strings.Join(slices.Compact(advice), " "))
}

func (t *Problem) describeStops(_ *state.State, now time.Time, some []*state.Outage) {
	o := some[0]
	t.Cause = shortName(o.Subscription) + " " + outages.DescribeStops(o, now) + ", last on " + shortName(o.Worker)
	t.Advice = "Read the log of " + shortName(o.Worker) + ", and look for long pauses, a bad network or a lost broker. " +
		"The alarm ends when the work has run for ten minutes."
	if o.InOrder {
		t.Advice = "Find out why " + shortName(o.Worker) + " keeps exiting. If it is a job, give its agent " +
			"`--next-run-within`. The alarm ends when the work has run for a minute."
	}
}

const adviceOnSharedID = "Give each worker its own instance id."

func (t *Problem) describeSharedID(_ *state.State, _ time.Time, some []*state.Outage) {
	t.What = cmp.Or(t.What, "its workers keep stopping")
	t.Cause = "two processes keep taking the id " + shortName(some[0].Worker) + " from each other"
	t.Advice = adviceOnSharedID
}

func (t *Problem) describeLastWorker(s *state.State, _ time.Time, some []*state.Outage) {
	ending := model.Crashed
	if p := s.Peers.LookUp(some[0].Group, some[0].Worker); p != nil && p.TimedOut() {
		ending = model.Stale
	}
	t.Worker = some[0].Worker
	t.What = "its last worker " + ending.Verb()
	t.Cause = "no worker has followed " + shortName(t.Worker)
	t.Advice = "Start a worker. If the group is no longer needed, forget that worker on the dashboard."
}
