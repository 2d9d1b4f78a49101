package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages/causes"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describerOf returns the function that sets the cause and the advice for some outages with one cause.
func describerOf(cause state.OutageCause) func(*Problem, *state.State, time.Time, []*state.Outage) {
	switch cause { //nolint:exhaustive // stalls have an alarm of their own
	case state.CrashLoop:
		return (*Problem).describeCrashLoop
	case state.SharedID:
		return (*Problem).describeSharedID
	case state.KeepsStopping:
		return (*Problem).describeStops
	case state.JobInTrouble:
		return (*Problem).describeJobs
	case state.LastWorkerLost:
		return (*Problem).describeLastWorker
	}
	return (*Problem).describeMissingWorkers
}

// outagesWith returns some of the outages with a cause, and counts them. It returns that of the whole group only if
// there is no other, and counts it as 0.
func outagesWith(
	s *state.State, key state.AlarmKey, kinds []*notify.Alarm, cause state.OutageCause,
) (some []*state.Outage, count int) {
	var ofWholeGroup []*state.Outage
	for _, kind := range kinds {
		all := s.OpenAlarms.WithCause(key, kind.Raised, cause)
		sample := all.First(maxSampled)
		if len(sample) > 0 && sample[0].Subscription == "" {
			ofWholeGroup = append(ofWholeGroup, s.Outages.Of(key.Group, state.AnyWork))
			continue
		}
		count += all.Len
		for _, a := range sample {
			some = append(some, s.Outages.Of(key.Group, a.Subscription))
		}
	}
	if count == 0 {
		return ofWholeGroup, 0
	}
	return some, count
}

// describeOutages gives each cause of some outages its own part.
func (t *Problem) describeOutages(s *state.State, now time.Time, key state.AlarmKey, kinds []*notify.Alarm) {
	var states, reasons, advice []string
	for _, cause := range causes.All() {
		some, count := outagesWith(s, key, kinds, cause.Name)
		if len(some) == 0 {
			continue
		}
		part := Problem{Event: t.Event, Count: count, Since: some[0].Since, Outage: cause.Name, Advice: t.Advice}
		if count > 0 {
			states = append(states, cause.Words)
			part.What = spelling.CountIs(count, "subscription") + " " + cause.Words
		}
		describerOf(cause.Name)(&part, s, now, some)
		switch name := cause.Name; {
		case name == state.JobInTrouble, name == state.SharedID:
		case name != state.CrashLoop && name != state.KeepsStopping && part.describeCut(s, now, key.Group):
		case !part.namesRollout && !t.namesRollout:
			part.describeBadRollout(s, now, key.Group)
		}
		t.Parts = append(t.Parts, part)
		reasons, advice = append(reasons, part.Cause), append(advice, part.Advice)
		t.namesRollout = t.namesRollout || part.namesRollout
		t.NoticedSlowly = t.NoticedSlowly || part.NoticedSlowly
	}
	t.What = t.Parts[0].What
	if len(states) > 1 {
		t.What = spelling.CountIs(t.Count, "subscription") + " " + strings.Join(states, " or ")
	}
	t.Cause = strings.Join(reasons, "; ")
	t.Advice = strings.TrimSpace(strings.Join(slices.Compact(advice), " "))
}

// describeExit returns a clause with what a worker has said of its newest crash since a time, or "". The worker may
// have restarted since.
func describeExit(s *state.State, group, id string, since time.Time) string {
	p := s.Peers.LookUp(group, id)
	if p == nil {
		return ""
	}
	drain := cmp.Or(p.Drain, p.UndoneDrain)
	if drain == nil || drain.Intent != model.IntentHealthFailure || drain.ReceivedAt.Before(since) {
		return ""
	}
	switch said := drain.ExitReport(); {
	case said.ExitCode != nil:
		return fmt.Sprint("; ", shortName(id), " exited with code ", *said.ExitCode,
			model.DescribeLastLine(said.Stderr, said.ExitCode))
	case said.Stderr != "":
		return "; " + shortName(id) + " failed" + model.DescribeLastLine(said.Stderr, said.ExitCode)
	}
	return ""
}

func (t *Problem) describeStops(s *state.State, now time.Time, some []*state.Outage) {
	o := some[0]
	exit := describeExit(s, o.Group, o.Worker, o.Since)
	t.Cause = shortName(o.Subscription) + " " + causes.DescribeStops(o, now) + ", last on " + shortName(o.Worker) + exit
	t.Advice = "Read the log of " + shortName(o.Worker)
	if exit == "" {
		t.Advice += ", and look for long pauses, a bad network or a lost broker"
	}
	t.Advice += ". The alarm ends when the work has run for ten minutes."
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
