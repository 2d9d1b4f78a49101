package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A rollout's figures are only shown to people.

// countMove counts a move in the group's rollout.
func (o *placementUpdate) countMove() {
	if old := o.d.Rollouts.Current(o.Group); old != nil && o.Token != 0 {
		r := *old
		r.Moves++
		r.MovedAt = o.d.Now.UTC()
		o.d.PutRollout(&r)
	}
}

// countGap adds the downtime before a run's start to the group's rollout.
func (o *placementUpdate) countGap() {
	old := o.d.Rollouts.Current(o.Group)
	if old == nil {
		return
	}
	r := *old
	if !o.ExemptIn(r.ForFailureRules()) {
		r.MovedAt = o.d.Now.UTC()
	}
	addGap(o.d, &r, gapOf(&o.d.State, &r, o.Placement, o.d.Now))
	if !r.MovedAt.Equal(old.MovedAt) || r.LongestGap != old.LongestGap {
		o.d.PutRollout(&r)
	}
}

func addGap(d *state.Draft, r *state.Rollout, gap state.WorkGap) {
	d.RecordGap(r, gap)
	r.LongestGap = max(r.LongestGap, gap.Length)
}

// OpenGaps returns the longest of a current rollout's gaps that have not ended. Its cost grows with the subscriptions
// that are down.
func OpenGaps(s *state.State, r *state.Rollout, now time.Time) (gaps []state.WorkGap) {
	for _, x := range s.Placements.Select(r.Group, state.Missing, state.Unserved).From("") {
		until := now
		if x.ServingOn() != "" && !x.Run.ReadyAt.IsZero() { // a retry is on trial, and may well be working
			until = x.Run.ReadyAt
		}
		if !IsExcused(s, x, r) {
			gaps, _ = state.WithGap(gaps, gapOf(s, r, x, until))
		}
	}
	return gaps
}

// gapOf returns for how long a subscription has not run, as far as that belongs to a rollout. Work that was failing
// before counts only in a rollback or a repair, and then from the last of its failed runs.
func gapOf(s *state.State, r *state.Rollout, x *state.Placement, now time.Time) state.WorkGap {
	gap := state.WorkGap{Subscription: x.Subscription}
	before := s.Rollouts.Before(r)
	isRepair := before != nil && (before.End != state.RolloutComplete || s.LogOf(before).Completion != nil) &&
		(x.Failing() || !before.EndedAt.Before(r.BeganAt))
	if !isRepair && x.ExemptIn(r.ForFailureRules()) {
		return gap
	}
	for run := range s.Runs.Newest(x.Group, x.Subscription) {
		if !run.Worked() && (!isRepair || run.ReadyAt.IsZero() || run.EndedAt.After(r.BeganAt)) {
			continue
		}
		if run.LeavesGap() && !s.Workloads.Of(x.Group).IsRest(now.Sub(run.EndedAt)) {
			gap.Length = max(now.Sub(run.EndedAt), 0)
		}
		break
	}
	return gap
}
