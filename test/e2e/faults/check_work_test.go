package faults

import (
	"cmp"
	"slices"
	"time"
)

const (
	// slack is added to each promised time. It covers the start of a process, a commit, and a change of leader.
	slack = 2500 * time.Millisecond
	// thawing is how long a process that was frozen may work before it notices that it has lost its work.
	thawing = 2 * time.Second
	// clockStep is the resolution of the coarsest clock among the workers.
	clockStep = time.Millisecond
)

// checkTokens demands that no token goes to two processes, and that no run starts with a token below an earlier one.
func (h *history) checkTokens() (all []finding) {
	for _, later := range h.runs {
		// With continue, a worker that was cut off or frozen may start on a late answer. Its token fences it.
		late := later.work.group == continuing && later.owner.hurtBefore(later.from, thawing)
		for _, earlier := range h.runsOf(later.work) {
			switch {
			case earlier.from >= later.from:
			case earlier.token == later.token && earlier.owner != later.owner:
				all = append(all, found("token", "%s has the token of %s, %s", later, earlier, h.during(later.from)))
			case earlier.token > later.token && !late:
				all = append(all, found("token", "%s started after %s, %s", later, earlier, h.during(later.from)))
			}
		}
	}
	return all
}

// checkOverlaps demands that no two handlers do the same work at once.
func (h *history) checkOverlaps() (all []finding) {
	for _, later := range h.runs {
		for _, earlier := range h.runsOf(later.work) {
			if earlier.from >= later.from || h.mayOverlap(earlier, later) {
				continue
			}
			if both := bothWorked(earlier, later); both > clockStep {
				all = append(all, found("overlap", "%s and %s both worked for %s, %s", earlier, later, both,
					h.during(later.from)))
			}
		}
	}
	return all
}

func bothWorked(a, b *run) (total time.Duration) {
	for _, x := range a.working(thawing) {
		for _, y := range b.working(thawing) {
			total += x.overlap(y)
		}
	}
	return total
}

// mayOverlap knows the two cases that the manual allows: a restore, and a cut-off worker with when_cut_off: continue.
func (h *history) mayOverlap(earlier, later *run) bool {
	if later.from > h.restored {
		return true
	}
	replaced := earlier
	if later.token < earlier.token {
		replaced = later
	}
	return later.work.group == continuing && replaced.owner.hurtBefore(later.from, heartbeatTimeout)
}

// gap returns the longest time within a span in which some work of a group was neither done nor paused.
func (h *history) gap(group string, within span) (longest time.Duration) {
	for _, w := range worksOf(group) {
		covered := append(slices.Clone(h.pauses[w]), span{within.to, never})
		for _, r := range h.runsOf(w) {
			covered = append(covered, r.working(0)...)
		}
		slices.SortFunc(covered, func(a, b span) int { return cmp.Compare(a.from, b.from) })
		until := within.from
		for _, s := range covered {
			longest = max(longest, min(s.from, within.to)-until)
			until = max(until, s.to)
		}
	}
	return longest
}

func (h *history) checkGaps() (all []finding) {
	for _, e := range h.episodes {
		for group, promised := range e.promises {
			if gap := h.gap(group, e.span); !e.storm && gap > promised.gap+slack {
				all = append(all, found("gap", "work of the group %s stood still for %s instead of %s, %s", group,
					seconds(gap), seconds(promised.gap), h.during(e.from)))
			}
		}
	}
	return all
}

// checkRestarts demands that no handler stops during a fault that its worker should not notice.
func (h *history) checkRestarts() (all []finding) {
	for _, e := range h.episodes {
		for _, r := range h.runs {
			if !e.storm && e.promises[r.work.group].steady && r.stopped && e.contains(r.to) && !h.balanced(r) {
				all = append(all, found("restart", "%s stopped %s", r, h.during(r.to)))
			}
		}
	}
	return all
}

// balanced reports whether a run ended because its worker had at least two subscriptions more than the next owner.
func (h *history) balanced(ended *run) bool {
	runs := h.runsOf(ended.work)
	next := slices.Index(runs, ended) + 1
	if next == len(runs) {
		return false
	}
	surplus := 0
	for _, r := range h.runs {
		switch {
		case !r.contains(ended.to):
		case r.owner == runs[next].owner:
			surplus--
		case r.owner == ended.owner:
			surplus++
		}
	}
	return surplus >= 2
}
