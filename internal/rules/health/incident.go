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
	"github.com/coordsvc/coordsvc/internal/state"
)

// OfIncident describes an incident's open alarms of some kinds, in their order. The two spellings of an outage make one
// problem.
func OfIncident(s *state.State, now time.Time, kinds []*notify.Alarm, key state.AlarmKey) (all []Problem) {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(a *notify.Alarm) bool { return a.CountIn(s, key) == 0 })
	ofOutages := slices.DeleteFunc(slices.Clone(kinds), func(a *notify.Alarm) bool { return !a.Raised.IsOfOutage() })
	for _, a := range kinds {
		switch {
		case !a.Raised.IsOfOutage():
			all = append(all, describe(s, now, key, a))
		case a == ofOutages[0]:
			all = append(all, describe(s, now, key, ofOutages...))
		}
	}
	return all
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
			return model.JoinLines(failed[0].Stderr)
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
		return model.TruncateDetail(model.JoinLines(said.Stderr))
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
