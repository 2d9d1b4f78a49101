package teams

import (
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// reportedRollout is a rollout when it was first seen to have ended.
type reportedRollout struct {
	// lasted is from its first worker until it was seen.
	lasted period
	record query.RolloutRecord
}

func tookOf(r *query.RolloutRecord) time.Duration { return r.EndedAt.Sub(r.Start()) }

// noteRollouts keeps the rollouts that have ended, and demands that a complete one keeps its figures.
func (d *day) noteRollouts(records []query.RolloutRecord) {
	d.figures.mu.Lock()
	defer d.figures.mu.Unlock()
	for i := range records {
		r := &records[i]
		at := slices.IndexFunc(d.figures.rollouts, func(x reportedRollout) bool { return x.record.Number == r.Number })
		switch {
		case at < 0 && !r.EndedAt.IsZero():
			d.figures.rollouts = append(d.figures.rollouts,
				reportedRollout{period{d.trueTime(r.BeganAt), time.Now()}, *r})
		case at >= 0 && d.figures.rollouts[at].record.End == state.RolloutComplete:
			first := &d.figures.rollouts[at].record
			assert.Equal(d.t, []any{tookOf(first), first.LongestGap, first.Log.CrashCount},
				[]any{tookOf(r), r.LongestGap, r.Log.CrashCount}, "wrong figure: %s was complete", r.Version)
			*first = *r
			first.End = state.RolloutComplete // one complaint is enough
		}
	}
}

func (d *day) checkRollouts() {
	for i := range d.figures.rollouts {
		r := &d.figures.rollouts[i]
		name := fmt.Sprintf("of the rollout of %s from %s", r.record.Version, d.clock(r.lasted.from))
		d.compare(figure{"the duration " + name, r.lasted, tookOf(&r.record), func(shortest, longest reading) bounds {
			return bounds{
				d.endOf(r, longest).Sub(d.startOf(r, true)) - 2*shortest.margin,
				d.endOf(r, shortest).Sub(d.startOf(r, false)) + 2*longest.margin,
			}
		}})
		crashes := time.Duration(r.record.Log.CrashCount) * time.Second // bounds are printed in seconds
		d.compare(figure{"the number of crashes " + name, r.lasted, crashes, func(reading, reading) bounds {
			return d.crashesIn(r)
		}})
	}
}

// newWorkers returns those of the rollout's version that it can know of.
func (d *day) newWorkers(r *reportedRollout) []*worker {
	return slices.DeleteFunc(d.workersIn(r.lasted), func(w *worker) bool { return w.version != r.record.Version })
}

// startOf returns when the first new worker started, or when the first worker that a new one has followed was told to
// stop. With isSure, that worker must have said so.
func (d *day) startOf(r *reportedRollout, isSure bool) time.Time {
	start := r.lasted.to
	for _, w := range d.newWorkers(r) {
		start = model.Earlier(start, w.alive.from)
		var last *worker
		for _, old := range slices.Concat(d.workers, d.replacements) {
			follows := old.has(w.names[0]) && old.worksFrom.Before(old.workedUntil) &&
				old.alive.from.Before(w.alive.from)
			if follows && old.workedUntil.Before(w.worksFrom) &&
				(last == nil || old.workedUntil.After(last.workedUntil)) {
				last = old
			}
		}
		switch {
		case last == nil || last.version == w.version || w.worksFrom.After(r.lasted.to):
		case !isSure:
			start = model.Earlier(start, model.Earlier(last.workedUntil, orNever(last.toldAt)))
		case last.noticeArrived && last.Announces && d.Naming == fixedNames &&
			w.worksFrom.Sub(last.toldAt) < d.AlertAfter:
			start = model.Earlier(start, last.toldAt)
		}
	}
	return start
}

func orNever(t time.Time) time.Time {
	if t.IsZero() {
		return never
	}
	return t
}

// endOf returns the last change of a complete rollout. Any other ends with its last worker, or with the next version.
func (d *day) endOf(r *reportedRollout, by reading) (end time.Time) {
	if r.record.End != state.RolloutComplete {
		for _, w := range d.newWorkers(r) {
			end = model.Later(end, model.Earlier(model.Earlier(w.alive.to, by.endOf(w)), r.lasted.to))
		}
		return d.whenReplaced(r, end, by)
	}
	settledBy := r.lasted.to.Add(-failures.MinHealthyRun / 2)
	for _, w := range slices.Concat(d.workers, d.replacements) {
		changedAt := w.worksFrom
		if w.version != r.record.Version {
			changedAt = by.endOf(w)
		}
		if model.Earlier(changedAt, w.workedUntil).Before(settledBy) && w.worksFrom.Before(w.workedUntil) {
			end = model.Later(end, changedAt)
		}
	}
	return model.Later(end, r.lasted.from)
}

// whenReplaced returns the end of a rollout whose last worker has left at a time. If the next version has come before
// that was noticed, it ends then.
func (d *day) whenReplaced(r *reportedRollout, leftAt time.Time, by reading) time.Time {
	for _, w := range d.workers {
		if w.version == r.record.ReplacedBy && w.alive.from.After(r.lasted.from) {
			if by.isLongest {
				return model.Earlier(leftAt, w.alive.from)
			}
			return model.Earlier(w.alive.from, leftAt.Add(d.longestDelay()))
		}
	}
	return leftAt
}

// crashesIn counts the new workers that have ended without a word. The last may not have timed out yet.
func (d *day) crashesIn(r *reportedRollout) (b bounds) {
	for _, w := range d.newWorkers(r) {
		if w.alive.to.After(r.lasted.to) || w.noticeArrived {
			continue
		}
		b.most += time.Second
		if w.alive.to.Add(2 * d.Timeout).Before(r.lasted.to) {
			b.least += time.Second
		}
	}
	return b
}
