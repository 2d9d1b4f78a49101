package teams

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// outage is a period in which some work that the team wanted did not run.
type outage struct {
	period

	what string
	// left has the workers that did the work last. ofGroup is true if the group had no process at all.
	left    []*worker
	ofGroup bool
	// due is the end of the documented delays.
	due time.Time
}

// outages returns those of each slot, or of the one queue, and those of the whole group.
func (d *day) outages() []outage {
	workers := slices.Concat(d.workers, d.replacements)
	all := d.gapsIn("the group", workers, func(w *worker) period { return w.alive })
	for i := range all {
		all[i].ofGroup = true
	}
	works := func(w *worker) period { return period{w.worksFrom, w.workedUntil} }
	if d.Naming == oneQueue {
		return append(all, d.gapsIn("the queue", workers, works)...)
	}
	for slot := range d.Size {
		inSlot := slices.DeleteFunc(slices.Clone(workers), func(w *worker) bool { return w.slot != slot })
		all = append(all, d.gapsIn(fmt.Sprint("slot ", slot), inSlot, works)...)
	}
	return all
}

// gapsIn returns the times between the periods of some workers.
func (d *day) gapsIn(what string, workers []*worker, periodOf func(*worker) period) (gaps []outage) {
	workers = slices.DeleteFunc(slices.Clone(workers), func(w *worker) bool {
		return !periodOf(w).from.Before(periodOf(w).to)
	})
	slices.SortFunc(workers, func(a, b *worker) int { return periodOf(a).from.Compare(periodOf(b).from) })
	var coveredUntil time.Time
	for i, w := range workers {
		gap := outage{period: period{coveredUntil, periodOf(w).from}, what: what}
		coveredUntil = model.Later(coveredUntil, periodOf(w).to)
		if i == 0 || !gap.from.Before(gap.to) || slices.ContainsFunc(d.unwanted, gap.overlaps) {
			continue
		}
		for _, earlier := range workers[:i] {
			if missed := earlier.missedAt(); missed.After(gap.from.Add(-d.AlertAfter)) {
				gap.left = append(gap.left, earlier)
				gap.due = model.Later(gap.due, model.Later(missed, gap.from).Add(d.AlertAfter))
			}
		}
		if gap.left != nil {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// missedAt returns when the documented delay ends that a worker's way of leaving has: its heartbeat timeout, or its
// drain's deadline.
func (w *worker) missedAt() time.Time {
	if w.toldAt.IsZero() || !w.Announces || !w.noticeArrived {
		// An empty list is reported with the next heartbeat.
		return w.workedUntil.Add(w.Timeout + w.Timeout/3)
	}
	if w.deadline.Before(w.workedUntil) { // it was overdue
		return w.workedUntil.Add(w.Timeout)
	}
	if w.finished {
		return model.Earlier(w.deadline, w.alive.to)
	}
	return w.deadline
}
