package deploys

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RunsOf returns the open and the ended watched runs of a subscription, the newest first.
func RunsOf(s *state.State, group, sub string) (runs []state.Run) {
	later := returnedProcesses{}
	sets := s.WatchedSetsOf(group, sub)
	for i := range sets {
		set := later.correct(s, &sets[i])
		if at, _ := slices.BinarySearch(set.Subscriptions, sub); !set.Waits {
			runs = append(runs, set.Run(at))
		}
	}
	slices.SortStableFunc(runs, func(a, b state.Run) int { return b.GrantedAt.Compare(a.GrantedAt) })
	return runs
}

// CountCrashedRuns adds a group's watched runs that have crashed since a time to the counts of their versions.
func CountCrashedRuns(s *state.State, group string, since time.Time, byVersion map[string]int) {
	later := returnedProcesses{}
	for _, stored := range s.WatchedRuns.Newest(group) {
		if set := later.correct(s, stored); set.IsCrash() && set.EndedAt.After(since) {
			byVersion[set.Version] += len(set.Subscriptions)
		}
	}
}

// Handovers says how well a group's watched subscriptions have passed from one worker to the next.
type Handovers struct {
	// Gaps has the subscriptions with the longest gaps, including the gaps that are still open.
	Gaps []state.WorkGap
	// LongestOverlap is the longest time for which two workers ran one subscription, until one of them stopped.
	LongestOverlap time.Duration
}

// HandoversSince returns a group's handovers since a time. Its cost grows with the group's workers and history.
func HandoversSince(s *state.State, group string, since, now time.Time) Handovers {
	return findHandovers(s, group, nil, since, now)
}

// recentRuns collects a subscription's runs, from the current ones back to the first that ended before a given time.
type recentRuns struct {
	runs []state.Run
	// spans has the times in which those runs are known to have been going. That of an open run has no end.
	spans   []span
	records int
	record  string
	// complete is true once enough runs were collected, so that older records can be skipped.
	complete bool
}

type span struct{ from, to time.Time }

// findHandovers also takes the runs that end in the current ledger entry, and are not stored yet.
func findHandovers(s *state.State, group string, unstored []state.RunSet, since, now time.Time) (h Handovers) {
	later := returnedProcesses{}
	open := slices.DeleteFunc(slices.Clone(unstored), func(set state.RunSet) bool { return set.Group != group })
	for i := range open {
		later[open[i].Process] = true
	}
	bySub := map[string]*recentRuns{}
	for record, stored := range s.WatchedRuns.Newest(group) {
		set := later.correct(s, stored)
		for i, sub := range set.Subscriptions {
			bySub[sub] = cmp.Or(bySub[sub], &recentRuns{})
			bySub[sub].add(record, &set, i, since)
		}
	}
	for _, p := range s.Peers.All(group) {
		if p.MayHaveRuns() && !p.Transient {
			open = append(open, p.OpenRuns())
		}
	}
	for _, set := range open {
		for i, sub := range set.Subscriptions {
			if set.End != "" || bySub[sub] != nil {
				bySub[sub] = cmp.Or(bySub[sub], &recentRuns{})
				bySub[sub].collect(&set, i)
			}
		}
	}
	w := s.Workloads.Of(group)
	for sub, recent := range bySub {
		gap, stopped := longestGapBetween(recent.runs, since, now)
		if row := s.Row(group, sub); row == state.RowWithoutWorker || row == state.RowUnserved {
			gap = max(gap, now.Sub(stopped))
		}
		if !w.IsRest(gap) && s.Jobs.Of(group, sub) == nil {
			h.Gaps, _ = state.WithGap(h.Gaps, state.WorkGap{Subscription: sub, Length: gap})
		}
		h.LongestOverlap = max(h.LongestOverlap, longestOverlapOf(recent.spans, since))
	}
	return h
}

func (r *recentRuns) collect(set *state.RunSet, i int) {
	if set.Waits {
		return
	}
	run := set.Run(i)
	r.runs = append(r.runs, run)
	r.spans = append(r.spans, span{run.ReadyAt, model.Earlier(run.EndedAt, cmp.Or(set.HeardAt, run.EndedAt))})
}

// longestOverlapOf returns the longest time that a run which began since a time has shared with an earlier one. An
// earlier run counts only once it has ended, because a killed process seems to run until its timeout.
func longestOverlapOf(spans []span, since time.Time) (longest time.Duration) {
	slices.SortFunc(spans, func(a, b span) int { return a.from.Compare(b.from) })
	var earlierUntil time.Time
	for _, run := range spans {
		if !run.from.Before(since) && earlierUntil.After(run.from) {
			longest = max(longest, model.Earlier(earlierUntil, cmp.Or(run.to, earlierUntil)).Sub(run.from))
		}
		earlierUntil = model.Later(earlierUntil, run.to)
	}
	return longest
}

func (r *recentRuns) add(record string, set *state.RunSet, i int, since time.Time) {
	if record != r.record {
		if r.complete || r.records == state.RunsKept {
			return
		}
		r.record = record
		r.records++
	}
	r.collect(set, i)
	// A timeout is recorded well after the run's end, so an older record can have a run that ended later.
	timedOut := set.End == model.RunCrashed || set.End == model.RunCutOff
	r.complete = r.complete || set.EndedAt.Before(since) && !timedOut
}

// longestGapBetween returns the longest time between a subscription's runs, and when the last run stopped.
func longestGapBetween(runs []state.Run, since, now time.Time) (longest time.Duration, stopped time.Time) {
	slices.SortFunc(runs, func(a, b state.Run) int { return b.ReadyAt.Compare(a.ReadyAt) })
	resumed := map[state.Process]time.Time{}
	for i := range runs {
		run := &runs[i]
		if run.End == model.RunCutOff { // the process was only cut off, and kept working
			run.EndedAt = cmp.Or(resumed[run.Process], run.EndedAt)
		}
		resumed[run.Process] = run.ReadyAt
	}
	for _, run := range slices.Backward(runs) {
		if !stopped.IsZero() && !run.ReadyAt.Before(since) {
			longest = max(longest, run.ReadyAt.Sub(stopped))
		}
		stopped = model.Later(stopped, cmp.Or(run.EndedAt, now))
	}
	return longest, stopped
}

// returnedProcesses has the processes that are known to have run again later. It corrects apparent crashes in the run
// history when that is read, because the stored records never change.
type returnedProcesses map[model.Process]bool

// correct returns a run set, with its end changed from crashed to cut off if the process has come back. Pass a group's
// sets from newest to oldest.
func (later returnedProcesses) correct(s *state.State, stored *state.RunSet) state.RunSet {
	set := *stored
	if set.IsCrash() && !set.Announced && set.Incarnation != "" {
		p := s.Peers.LookUp(set.Group, set.ID)
		if later[set.Process] || p != nil && p.Incarnation == set.Incarnation && !p.TimedOut() {
			set.End = model.RunCutOff
		}
	}
	later[set.Process] = true
	return set
}
