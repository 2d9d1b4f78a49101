package health

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describeCrashLoops describes the crash loops in the alarm subscription.orphaned. The text does not call such work
// orphaned, because it runs between the crashes.
func (t *Problem) describeCrashLoops(s *state.State, now time.Time, group string) {
	loops := s.Crashes.Loops(group)
	loop := s.Crashes.Of(group, state.AnyWork)
	departures := t.Cause
	switch {
	case loops.Len >= t.Count:
		loop = loops.First(1)[0]
		t.What = countWithVerb(t.Count, "subscription") + " " + model.WordCrashLoop
		t.NoticedSlowly = true
	case loops.Len > 0:
		loop = loops.First(1)[0]
		t.What = countWithVerb(t.Count, "subscription") + " " + model.WordWithoutWorker + " or " + model.WordCrashLoop
	case loop.IsLoop():
		t.What = "new workers are in a crash loop"
		t.NoticedSlowly = true
	default:
		t.describeBadRollout(s, now, group)
		return
	}
	t.Cause = loop.Sentence()
	t.Advice = "Read the log of " + shortName(loop.Last.ID) + ". If its version is new, roll it back."
	version := loop.Last.Version
	r := s.WatchedRollouts.Newest(group)
	switch {
	case r != nil && r.Version == version && (r.End == "" || r.RolledBack):
		j := peers.JudgeRollout(s, r, now)
		t.Cause = j.String()
		if j.Outlook == model.OutlookFailing {
			t.Cause = j.Detail + "; " + describeDeployAge(r, now) + ", and its rollout " + j.Phrase
		} else { // the team has already rolled it back, or deployed it again
			t.Advice = ""
		}
		t.Rollout = r.Number
	case r != nil && r.Version == version:
		t.Cause += "; " + describeDeployAge(r, now)
		t.Rollout = r.Number
	case version != "" && loop.Inherited > 0:
		t.Cause += ", with version " + version
	}
	if t.Rollout == 0 { // the last crash may be that of a replacement, which stood in for a failing version
		t.describeBadRollout(s, now, group)
	}
	if loops.Len > 0 && loops.Len < t.Count {
		t.Cause = departures + "; " + t.Cause
		t.Advice = strings.TrimSpace(t.Advice + " Start a worker for the subscriptions that have none.")
	}
}

// describeBadRollout adds a rollout to the cause if its workers crash or have vanished, because that explains why no
// worker takes over.
func (t *Problem) describeBadRollout(s *state.State, now time.Time, group string) {
	r := s.WatchedRollouts.Current(group)
	if r == nil {
		return
	}
	if j := peers.JudgeRollout(s, r, now); j.Outlook.HasBadRuns() || j.Outlook == model.OutlookUndone {
		t.Cause += "; " + j.String()
		t.Advice = "Read the logs of the new workers, and roll their version back if it is the cause."
		t.Rollout = r.Number
	}
}

func describeDeployAge(r *state.Rollout, now time.Time) string {
	return versionOf(r) + " was deployed " + spelling.Age(now.Sub(r.BeganAt)) + " ago"
}
