package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// OfIncident describes an incident's open alarms of some kinds, in their order. The two spellings of an outage make one
// problem. If another incident has alarms of the same kind, only outages get a cause of their own.
func OfIncident(s *state.State, now time.Time, kinds []*notify.Alarm, key state.AlarmKey) (all []Problem) {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(a *notify.Alarm) bool { return a.CountIn(s, key) == 0 })
	ofOutages := slices.DeleteFunc(slices.Clone(kinds), func(a *notify.Alarm) bool { return !a.Raised.IsOfOutage() })
	for _, a := range kinds {
		switch n := a.CountIn(s, key); {
		case a.Raised.IsOfOutage() && a != ofOutages[0]:
		case a.Raised.IsOfOutage() && (len(ofOutages) > 1 || n < a.Open(s, key.Group)):
			all = append(all, describeOutagesOf(s, now, ofOutages, key))
		case n < a.Open(s, key.Group):
			t := OfAlarm(s, now, a, key.Group)
			t.What = spelling.CountIs(n, a.Noun) + strings.TrimPrefix(t.What, spelling.CountIs(t.Count, a.Noun))
			t.Count = n
			all = append(all, t)
		default:
			all = append(all, OfAlarm(s, now, a, key.Group))
		}
	}
	return all
}

// describeOutagesOf describes an incident's outages from a sample of them.
func describeOutagesOf(s *state.State, now time.Time, kinds []*notify.Alarm, key state.AlarmKey) Problem {
	var sample []*state.Outage
	count := 0
	for _, kind := range kinds {
		count += kind.CountIn(s, key)
		for a := range s.OpenAlarms.Newest(key.Incident, kind.Raised) {
			if len(sample) == maxSampled {
				break
			}
			sample = append(sample, s.Outages.Of(key.Group, cmp.Or(a.Subscription, state.AnyWork)))
		}
	}
	t := newProblem(s, kinds[0], key.Group, count)
	t.describeOutages(s, now, key.Group, outagesOfSample(sample, count))
	t.describeRejectedHeartbeat(s, key.Group)
	return t
}

func outagesOfSample(all []*state.Outage, n int) outagesByCause {
	sample, read := map[state.OutageCause][]*state.Outage{}, len(all)
	for _, o := range all {
		sample[o.Cause] = append(sample[o.Cause], o)
	}
	return func(cause state.OutageCause) (some []*state.Outage, count int) {
		for _, o := range sample[cause] {
			if o.Subscription != state.AnyWork {
				some = append(some, o)
			}
		}
		switch {
		case len(some) == 0:
			return sample[cause], 0
		case read < maxSampled:
			return some, len(some)
		}
		return some, max(1, n*len(some)/read)
	}
}

// ErrorOf returns what a worker has reported of the failure behind an alarm, or "".
func ErrorOf(s *state.State, a *state.OpenAlarm) string {
	for _, sub := range a.Names()[:min(len(a.Names()), maxSampled)] {
		if text := errorOfSubscription(s, a.Group, sub); text != "" {
			return text
		}
	}
	return ""
}

func errorOfSubscription(s *state.State, group, sub string) string {
	if job := s.Jobs.Of(group, sub); job != nil {
		if failed := job.OpenFailures(); len(failed) > 0 {
			return failed[0].Stderr
		}
		return ""
	}
	if x := s.Placements.LookUp(group, sub); x != nil && x.Failed() {
		return x.Failure
	}
	if step := s.Checkpoints.LookUp(group, sub).Step(); step != nil && step.Errors > 0 {
		return step.Error
	}
	worker := cmp.Or(s.Outages.Of(group, sub), &state.Outage{}).Worker
	if streak := s.Crashes.Of(group, sub); streak.IsLoop() {
		worker = streak.Last.ID
	}
	p := s.Peers.LookUp(group, worker)
	if p == nil || !p.AnnouncedFailure() {
		return ""
	}
	switch said := p.Drain.ExitReport(); {
	case said.Stderr != "":
		return said.Stderr
	case said.ExitCode != nil:
		return fmt.Sprint(worker, " exited with code ", *said.ExitCode)
	}
	return ""
}

// DescribeOutcome says how an incident has ended, as in "2 subscriptions run again, and 1 was paused".
func DescribeOutcome(r *state.Incident) string {
	switch {
	case r.IsResolved():
		return r.LeadingKind().Alarm().Resolved
	case r.Count == 0:
		return "the group has no worker, and is no longer expected to have one"
	}
	var parts []string
	for _, row := range []struct {
		count     int
		one, many string
	}{
		{r.Outcome.Down, "is still down", "are still down"},
		{r.Outcome.Paused, "was paused", "were paused"},
		{r.Outcome.Dismissed, "was dismissed or removed", "were dismissed or removed"},
		{r.Outcome.Running, "runs again", "run again"},
	} {
		noun, phrase := "subscriptions ", row.many
		if row.count == 1 {
			noun, phrase = "subscription ", row.one
		}
		if len(parts) > 0 {
			noun = ""
		}
		if row.count > 0 {
			parts = append(parts, spelling.WithCommas(row.count)+" "+noun+phrase)
		}
	}
	if last := len(parts) - 1; last > 0 {
		parts[last] = "and " + parts[last]
	}
	return strings.Join(parts, ", ")
}
