package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// rolloutShownFor keeps an ended rollout in its place, so that an operator sees the end and no row jumps.
	rolloutShownFor = 10 * time.Minute
	// versionsNamed bounds the versions of a group in which each worker has its own.
	versionsNamed = 7
)

// Progress says where a group's subscriptions stand.
type Progress struct {
	Segments state.Segments
	// Versions has the first values of the label among the workers that may still work.
	Versions []string
	// Rollout is the current one unless that is parked, or one that has just ended, or nil. Only a Board has
	// its open gaps.
	Rollout *RolloutRecord
	// MovedAt is when the Segments of a current rollout last changed.
	MovedAt time.Time
	// Rest is a rough estimate of how long the rollout will still take, or 0 without a basis for one.
	Remaining time.Duration
}

// Current returns the rollout if it has not ended, and otherwise nil.
func (p Progress) Current() *RolloutRecord {
	if p.Rollout == nil || p.Rollout.End != "" {
		return nil
	}
	return p.Rollout
}

// Outlook is that of the current rollout, or NoOutlook.
func (p Progress) Outlook() model.Outlook { return cmp.Or(p.Rollout, &RolloutRecord{}).Outlook }

// Progress reads only counters, except in a rollout without versions. For "", it has the Segments of all groups.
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
		p.Remaining = estimateRemaining(now.Sub(r.Start()), v.NewVersionShare(r)*running)
	}
	return p
}

// activeRollout returns a group's current rollout, unless that is parked.
func activeRollout(v *state.State, group string, now time.Time) *state.Rollout {
	r := v.CurrentRollout(group)
	if r != nil && v.WatchedRollouts.Contains(r) && peers.JudgeRollout(v, r, now).Parked {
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

// estimateRest assumes that the rest moves as fast as the part that is done. The first workers say too little.
func estimateRemaining(elapsed time.Duration, done float64) time.Duration {
	if done < 0.15 || elapsed < 10*time.Second {
		return 0
	}
	return max(time.Duration(float64(elapsed)*(1-done)/done), time.Second)
}
