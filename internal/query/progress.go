package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// rolloutShownFor is how long an ended rollout stays on the page, so that an operator sees how it ended.
	rolloutShownFor = 10 * time.Minute
	// versionsNamed limits the versions that are listed for a group, in case each worker has its own.
	versionsNamed = 7
)

// Progress summarises the states of a group's subscriptions, and its rollout.
type Progress struct {
	Segments state.Segments
	// Versions has the first few version labels of the workers that may still be working.
	Versions []string
	// Rollout is the current rollout, or one that has just ended, or nil. A rollout of watched workers that has been on
	// hold for an hour is left out. Its open gaps are filled in only in a Board.
	Rollout *RolloutRecord
	// MovedAt is when the subscription counts of the current rollout last changed.
	MovedAt time.Time
	// Remaining is a rough estimate of how much longer the rollout will take, or 0 if it cannot be estimated.
	Remaining time.Duration
}

// Current returns the rollout if it has not ended, and otherwise nil.
func (p Progress) Current() *RolloutRecord {
	if p.Rollout == nil || p.Rollout.End != "" {
		return nil
	}
	return p.Rollout
}

// Outlook returns the outlook of the rollout, or NoOutlook if there is none.
func (p Progress) Outlook() model.Outlook { return cmp.Or(p.Rollout, &RolloutRecord{}).Outlook }

// Progress returns a group's progress. It is cheap, because it reads only counters, except in a rollout without version
// labels. For the group "", it returns only the counts of all groups.
func (rd *Reader) Progress(group string) Progress { return progressOf(rd.view(), group, rd.now()) }

func progressOf(v *state.State, group string, now time.Time) Progress {
	if group == "" {
		return Progress{Segments: v.Segments("", nil)}
	}
	p := Progress{Segments: v.Segments(group, activeRollout(v, group, now))}
	p.Versions = slices.Concat(take(v.Peers.Versions(group), versionsNamed),
		take(v.Peers.WatchedVersions(group), versionsNamed))
	p.Versions = slices.Compact(slices.Sorted(slices.Values(p.Versions)))
	r := shownRollout(v, group, now)
	if r == nil {
		return p
	}
	p.Rollout = new(rolloutRecordOf(v, r, now))
	p.MovedAt = lastChange(r, &p.Rollout.Log)
	if p.Outlook() == model.OutlookWell {
		running := float64(p.Segments.New+p.Segments.Old) / float64(max(p.Segments.Total(), 1))
		p.Remaining = estimateRemaining(movingTime(r, p.Rollout.Log.Samples, now), v.NewVersionShare(r)*running)
	}
	return p
}

// activeRollout returns a group's current rollout, unless that has been on hold for so long that it is no longer shown.
func activeRollout(v *state.State, group string, now time.Time) *state.Rollout {
	r := v.CurrentRollout(group)
	if r != nil && v.WatchedRollouts.Contains(r) && deploys.JudgeRollout(v, r, now).Parked {
		return nil
	}
	return r
}

// shownRollout returns a group's active rollout, or one that has just ended, or nil.
func shownRollout(v *state.State, group string, now time.Time) *state.Rollout {
	var ended *state.Rollout
	for _, r := range []*state.Rollout{v.Rollouts.Newest(group), v.WatchedRollouts.Newest(group)} {
		if r != nil && now.Sub(r.EndedAt) < rolloutShownFor && (ended == nil || r.Number > ended.Number) {
			ended = r
		}
	}
	return cmp.Or(activeRollout(v, group, now), ended)
}

// movingTime returns for how long a rollout has been under way, without the times in which it was on hold.
func movingTime(r *state.Rollout, samples []state.Sample, now time.Time) time.Duration {
	elapsed := now.Sub(r.Start())
	for i := 1; i < len(samples); i++ {
		if still := samples[i].Time().Sub(model.Later(samples[i-1].Time(), r.Start())); still >= deploys.OnHoldAfter {
			elapsed -= still
		}
	}
	return elapsed
}

// estimateRemaining extrapolates a rollout's remaining time from the part that is done. It returns 0 early in the
// rollout, when there is too little data, and once all work has moved.
func estimateRemaining(elapsed time.Duration, done float64) time.Duration {
	if done < 0.15 || done >= 1 || elapsed < 10*time.Second {
		return 0
	}
	return max(time.Duration(float64(elapsed)*(1-done)/done), time.Second)
}
