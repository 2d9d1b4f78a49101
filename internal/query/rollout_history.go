package query

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RolloutRecord is a current or ended rollout.
type RolloutRecord struct {
	state.Rollout
	model.Judgement

	Log state.RolloutLog
	// Watched is true if the workers choose their own work.
	Watched bool
	// FailedRuns has a few of the runs that made a placed rollout fail. Only Reader.Rollouts sets it.
	FailedRuns []Run
	// Afterwards is set if its version has had trouble after it was complete. The other figures don't include that.
	Afterwards *Afterwards
}

// Afterwards is the trouble that has followed a complete rollout.
type Afterwards struct {
	Crashes, FailedRuns int
	// LongestGap is set if the trouble has reopened the rollout, and includes the gaps of a rollback.
	LongestGap time.Duration
	// Incidents has the ids of those in which the trouble has raised alarms, the newest first.
	Incidents []string
}

// Rollouts returns a group's rollouts, the newest first.
func (rd *Reader) Rollouts(group string) ([]RolloutRecord, error) {
	records := rd.rolloutRecords(rd.view(), group, rd.now())
	if err := checkGroup(rd.view(), group); err != nil && (group == "" || len(records) == 0) {
		return nil, err
	}
	for i := range records {
		if r := &records[i]; r.Verdict == model.VerdictFailing && !r.Watched {
			var names []string
			for _, gap := range r.Log.Gaps {
				names = append(names, gap.Subscription)
			}
			r.FailedRuns = failedRuns(rd.view(), rd.now(), &r.Rollout, names)
		}
	}
	return records, nil
}

func (rd *Reader) rolloutRecords(v *state.State, group string, now time.Time) (records []RolloutRecord) {
	for _, t := range []*state.Rollouts{&v.Rollouts, &v.WatchedRollouts} {
		for r := range t.Of(group) {
			records = append(records, rd.withAllGaps(v, r, now))
		}
	}
	slices.SortStableFunc(records, func(a, b RolloutRecord) int { return cmp.Compare(b.Number, a.Number) })
	return records
}

// withAllGaps returns a rollout's record with the gaps that are stored only when it ends.
func (rd *Reader) withAllGaps(v *state.State, r *state.Rollout, now time.Time) RolloutRecord {
	record := rolloutRecordOf(v, r, now)
	if record.EndedAt.IsZero() {
		handovers := rd.gaps.get(v, r, now)
		for _, gap := range handovers.Gaps {
			record.Log.Gaps, _ = state.WithGap(record.Log.Gaps, gap)
		}
		record.LongestGap = max(record.LongestGap, state.LongestGap(record.Log.Gaps))
		record.LongestOverlap = handovers.LongestOverlap
	} else if a := record.Afterwards; a != nil && r.End == "" {
		a.LongestGap = max(a.LongestGap, state.LongestGap(rd.gaps.get(v, r, now).Gaps))
	}
	if rd.rules.Settings(v, r.Group).Shared {
		record.LongestOverlap = 0
	}
	return record
}

func rolloutRecordOf(v *state.State, r *state.Rollout, now time.Time) RolloutRecord {
	record := RolloutRecord{Rollout: *r, Log: v.LogOf(r), Watched: v.WatchedRollouts.Contains(r)}
	if record.Watched {
		record.Judgement = deploys.JudgeRollout(v, r, now)
	} else {
		record.Judgement = judgePlaced(v, r, &record.Log, now)
	}
	if c := record.Log.Completion; c != nil {
		record.Afterwards = afterwardsOf(v, r, &record.Log)
		c.Restore(&record.Rollout, &record.Log)
	}
	// Drop the samples from before the rollout's start, which may show unrelated orphans.
	for samples := &record.Log.Samples; len(*samples) > 1 && !(*samples)[1].Time().After(r.Start()); {
		*samples = (*samples)[1:]
	}
	return record
}

// afterwardsOf returns nil if the trouble was only a worker that has been cut off.
func afterwardsOf(v *state.State, r *state.Rollout, log *state.RolloutLog) *Afterwards {
	c := log.Completion
	a := Afterwards{Crashes: max(log.CrashCount-c.CrashCount, 0), FailedRuns: log.Failures - c.Failures}
	if a.Crashes+a.FailedRuns == 0 && r.End == state.RolloutComplete {
		return nil
	}
	if !r.EndedAt.Equal(c.EndedAt) {
		a.LongestGap = state.LongestGap(log.Gaps)
	}
	for _, open := range []bool{true, false} {
		for _, one := range v.Incidents.NewestIn(r.Group, open).From("") {
			if !open && one.OpenedAt.Before(r.BeganAt) {
				break
			}
			isOfIt := one.Deploy != nil && one.Deploy.Number == r.Number ||
				one.OpenedAt.Before(r.BeganAt) && r.End == ""
			if isOfIt && !one.GrownAt.Before(c.TroubleAt) {
				a.Incidents = append(a.Incidents, one.ID)
			}
		}
	}
	return &a
}

// judgePlaced returns the verdict on a rollout of placed work. It only reports what package placement has decided.
func judgePlaced(v *state.State, r *state.Rollout, log *state.RolloutLog, now time.Time) model.Judgement {
	if r.End != "" {
		return deploys.JudgeEnded(r)
	}
	is := func(verdict model.Verdict, outlook model.Outlook, phrase string) model.Judgement {
		return model.Judgement{Verdict: verdict, Outlook: outlook, Subject: deploys.SubjectOf(r), Phrase: phrase}
	}
	hasWorkers := v.Peers.AnyOnNewVersion(r) ||
		!r.Unlabelled() && slices.Contains(take(v.Peers.Versions(r.Group), maxSampled), r.Version)
	isRecent := func(crash state.Crash) bool { return now.Sub(crash.EndedAt) < state.SteadyAfter }
	timeLeft := describeLasting(v, r, now)
	switch {
	case v.Placements.AnyVersionFailures(r, failures.Failing):
		failing := is(model.VerdictFailing, model.OutlookFailing, "is failing")
		failing.Detail = placement.DescribeFailures(v, r)
		return failing
	case v.Placements.AnyVersionFailures(r, failures.Pausing):
		return is(model.VerdictPaused, model.OutlookPaused, "is paused, because runs fail on the new version")
	case slices.ContainsFunc(log.Crashes, isRecent):
		return is(model.VerdictProgressing, model.OutlookCrashing, "has had a crash within the last minute")
	case !hasWorkers:
		return is(model.VerdictProgressing, model.OutlookUndone, "has no new worker left")
	case v.Placements.AnyVersionFailures(r, failures.Marked):
		return is(model.VerdictProgressing, model.OutlookErring, "has failed runs, which will be tried again")
	case notify.HasAlarm(v, r.Group):
		return is(model.VerdictProgressing, model.OutlookTroubled, "goes on, but the group needs attention")
	case v.Tally(r.Group).Working() == 0 && v.Tally(r.Group).Missing() > 0:
		return is(model.VerdictProgressing, model.OutlookTroubled, "goes on, but no work is running")
	case deploys.DescribeShortage(v, r.Group) != "":
		return is(model.VerdictProgressing, model.OutlookWell, "goes on, but "+deploys.DescribeShortage(v, r.Group))
	case timeLeft != "":
		lasting := is(model.VerdictProgressing, model.OutlookWell, "is going well")
		lasting.Detail = "waiting for " + timeLeft
		return lasting
	case now.Sub(lastChange(r, log)) > deploys.OnHoldAfter &&
		v.Peers.CountWithStatus(r.Group, model.StatusDraining) == 0:
		onHold := is(model.VerdictProgressing, model.OutlookOnHold, "is on hold")
		onHold.Detail = "waiting for all work to run on this version"
		if v.Peers.AnyOnOldVersion(r) {
			onHold.Detail = "waiting for the workers of other versions to leave"
		}
		return onHold
	}
	return is(model.VerdictProgressing, model.OutlookWell, "is going well")
}

// describeLasting says how much longer a placed version must last that has replaced all others, or returns "".
func describeLasting(v *state.State, r *state.Rollout, now time.Time) string {
	left := r.MovedAt.Add(placement.MustLast(v, r)).Sub(now)
	if left <= 0 || v.Peers.AnyOnOldVersion(r) || !v.Peers.AnyOnNewVersion(r) || v.Tally(r.Group).Missing() > 0 {
		return ""
	}
	return deploys.DescribeLasting(left)
}

// lastChange returns when a rollout's subscription counts last changed.
func lastChange(r *state.Rollout, log *state.RolloutLog) time.Time {
	if n := len(log.Samples); n > 0 {
		return log.Samples[n-1].Time()
	}
	return r.BeganAt
}

// gapCache caches the downtime gaps of large groups, so that an open page does not read the group's whole history every
// second.
type gapCache struct {
	mu      sync.Mutex
	byGroup map[string]cachedGaps
}

type cachedGaps struct {
	rollout uint64
	until   time.Time
	gaps    deploys.Handovers
}

func (c *gapCache) get(v *state.State, r *state.Rollout, now time.Time) deploys.Handovers {
	const largeGroup, keptFor = 2000, 10 * time.Second
	if v.Tally(r.Group).Total()+v.Peers.CountIn(r.Group) < largeGroup {
		return unstoredGaps(v, r, now)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byGroup == nil {
		c.byGroup = map[string]cachedGaps{}
	}
	maps.DeleteFunc(c.byGroup, func(_ string, kept cachedGaps) bool { return !now.Before(kept.until) })
	if kept, found := c.byGroup[r.Group]; !found || kept.rollout != r.Number {
		c.byGroup[r.Group] = cachedGaps{r.Number, now.Add(keptFor), unstoredGaps(v, r, now)}
	}
	return c.byGroup[r.Group].gaps
}

func unstoredGaps(v *state.State, r *state.Rollout, now time.Time) deploys.Handovers {
	if v.WatchedRollouts.Contains(r) {
		log := v.LogOf(r)
		return deploys.HandoversSince(v, r.Group, log.GapsSince(r), now)
	}
	return deploys.Handovers{Gaps: placement.OpenGaps(v, r, now)}
}
