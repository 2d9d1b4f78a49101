package health

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (t *Problem) describeCrashLoop(s *state.State, now time.Time, some []*state.Outage) {
	group := some[0].Group
	t.What = cmp.Or(t.What, "new workers are in a crash loop")
	t.NoticedSlowly = true
	loop := s.Crashes.Get(some[0].Name())
	if loop == nil { // its outage ends in the next ledger entry
		t.Cause = crashes
		return
	}
	t.Cause = loop.Sentence()
	t.Advice = "Read the log of " + shortName(loop.Last.ID) + ". If its version is new, roll it back."
	version := loop.Last.Version
	if loop.Covered && t.Count > 0 && s.Peers.CountWatched(group, version) == 0 {
		t.What = spelling.CountIs(t.Count, "subscription") + " running on another version after a crash loop"
	}
	r := s.WatchedRollouts.Newest(group)
	switch {
	case r != nil && r.Version == version && (r.End == "" || r.RolledBack):
		j := deploys.JudgeRollout(s, r, now)
		t.Cause = j.String()
		if j.Outlook == model.OutlookFailing {
			t.Cause = j.Detail + "; " + describeDeployAge(r, now) + ", and its rollout " + j.Phrase
		} else { // the team has already rolled it back, or deployed it again
			t.Advice = ""
		}
		t.namesRollout = true
	case r != nil && r.Version == version:
		t.Cause += "; " + describeDeployAge(r, now)
		t.namesRollout = true
	case version != "" && loop.Inherited > 0:
		t.Cause += ", with version " + version
	}
	t.Cause += describeExit(s, group, loop.Last.ID, loop.Last.BeganAt)
}

// describeBadRollout adds a rollout to the cause if its workers crash or have vanished, because that explains why no
// worker takes over.
func (t *Problem) describeBadRollout(s *state.State, now time.Time, group string) {
	r := s.WatchedRollouts.Current(group)
	if r == nil {
		return
	}
	if j := deploys.JudgeRollout(s, r, now); j.Outlook.HasBadRuns() || j.Outlook == model.OutlookUndone {
		t.Cause += "; " + j.String()
		t.Advice = "Read the logs of the new workers, and roll their version back if it is the cause."
		t.namesRollout = true
	}
}

func describeDeployAge(r *state.Rollout, now time.Time) string {
	return versionOf(r) + " was deployed " + spelling.Age(now.Sub(r.BeganAt)) + " ago"
}
