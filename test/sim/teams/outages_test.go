package teams

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
)

// outage is a period in which some work that the team wanted did not run.
type outage struct {
	period

	what string
	// left has the workers that did the work last. ofGroup is true if the group had no work at all, and ofProcesses if
	// it had no process either.
	left                 []*worker
	ofGroup, ofProcesses bool
	ofJob, freezes       bool
	// isSilence is true if the workers were frozen, and so sent nothing at all.
	isSilence bool
	// due is the end of the documented delays.
	due time.Time
	// repeats is set if the work keeps stopping briefly. It is how long coordsvc must watch to know that.
	repeats time.Duration
	// ofStaff is true if only min_workers makes this an outage.
	ofStaff bool
	// besideOthers is true for a bad version that crashes while the old workers do all the work.
	besideOthers bool
	// whileUnwell is true in the check for any sign of trouble while coordsvc or its receivers were not well.
	whileUnwell bool
}

// outages returns those of the whole group, of each slot, and of a job.
func (d *day) outages() []outage {
	workers := slices.Concat(d.workers, d.replacements)
	works := func(w *worker) period { return period{w.worksFrom, w.workedUntil} }
	all := slices.Concat(d.repeated, d.job.outages)
	for _, o := range d.gapsIn("every process", workers, func(w *worker) period { return w.alive }) {
		o.ofGroup, o.ofProcesses = true, true
		all = append(all, o)
	}
	for _, o := range d.gapsIn("all work", workers, works) {
		o.ofGroup = true
		all = append(all, o)
	}
	for slot := range d.Size {
		inSlot := slices.DeleteFunc(slices.Clone(workers), func(w *worker) bool { return w.slot != slot })
		for _, o := range d.gapsIn(fmt.Sprint("slot ", slot), inSlot, works) {
			all = append(all, d.dutiesFor(o)...)
		}
	}
	return all
}

// dutiesFor returns the alarms that one slot's outage must raise.
func (d *day) dutiesFor(o outage) (duties []outage) {
	if d.NeedsAll {
		short := o
		short.ofStaff = true
		if d.Version { // a rollout may have moved last when the outage began
			short.due = short.due.Add(deploys.OnHoldAfter)
		}
		duties = append(duties, short)
	}
	if d.Naming == oneQueue {
		return duties
	}
	if dismissedAt := o.from.Add(d.DismissAfter); d.DismissAfter > d.AlertAfter && dismissedAt.Before(o.to) {
		early := o
		early.to = dismissedAt
		duties = append(duties, early)
	}
	return append(duties, o)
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
