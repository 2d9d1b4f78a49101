package state

import (
	"slices"
	"time"
)

// For an hour after a rollout is complete, the crashes of its version still go into its log, and a crash loop reopens
// it, because they decide the verdict on that version. People must still see how the deploy itself went.

// Completion has the figures of a rollout as they were when it was first complete.
type Completion struct {
	EndedAt        time.Time     `json:"ended_at"`
	Moves          int           `json:"moves,omitempty"`
	LongestGap     time.Duration `json:"longest_gap_ns,omitempty"`
	LongestOverlap time.Duration `json:"longest_overlap_ns,omitempty"`
	Uncertain      bool          `json:"uncertain,omitempty"`
	CrashCount     int           `json:"crash_count,omitempty"`
	Crashes        []Crash       `json:"crashes,omitempty"`
	Failures       int           `json:"failures,omitempty"`
	Gaps           []WorkGap     `json:"gaps,omitempty"`
	// TroubleAt is when the first later trouble was noticed.
	TroubleAt time.Time `json:"trouble_at"`
}

// keepCompletion must be called before the figures of a rollout change that may be complete. r may be nil.
func (d *Draft) keepCompletion(r *Rollout) {
	if r == nil || r.End != RolloutComplete {
		return
	}
	if l := d.NewestLog(r); l.Completion == nil {
		l.Completion = &Completion{
			EndedAt: r.EndedAt, Moves: r.Moves, LongestGap: r.LongestGap, LongestOverlap: r.LongestOverlap,
			Uncertain: r.Uncertain, CrashCount: l.CrashCount, Crashes: l.Crashes, Failures: l.Failures, Gaps: l.Gaps,
			TroubleAt: d.Now.UTC(),
		}
		d.editLog(r, &l)
	}
}

// startGapsAnew makes the log of a complete rollout that is reopened collect only the later gaps. r may be nil.
func (d *Draft) startGapsAnew(r *Rollout) {
	if r == nil || r.End != RolloutComplete {
		return
	}
	d.keepCompletion(r)
	l := d.NewestLog(r)
	l.Gaps = nil
	d.editLog(r, &l)
}

// GapsSince returns the time from which the log of a rollout has its gaps.
func (l *RolloutLog) GapsSince(r *Rollout) time.Time {
	if l.Completion != nil {
		return l.Completion.TroubleAt
	}
	return r.BeganAt
}

// Restore gives copies of a rollout and its log the figures of the completion. The chart keeps its later samples while
// the rollout is current.
func (c *Completion) Restore(r *Rollout, l *RolloutLog) {
	r.EndedAt, r.Moves, r.Uncertain = c.EndedAt, c.Moves, c.Uncertain
	r.LongestGap, r.LongestOverlap = c.LongestGap, c.LongestOverlap
	l.CrashCount, l.Crashes, l.Failures, l.Gaps = c.CrashCount, c.Crashes, c.Failures, c.Gaps
	isLater := func(s Sample) bool { return s.At >= c.TroubleAt.UnixMilli() }
	if i := slices.IndexFunc(l.Samples, isLater); i >= 0 && r.End != "" {
		l.Samples = l.Samples[:i]
	}
}
