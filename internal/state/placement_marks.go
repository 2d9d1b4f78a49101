package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

func (x *Placement) hasActiveVersionFailures() bool {
	return x != nil && x.VersionFailures != nil && x.Pause == nil
}

func (x *Placement) severityKeys(keys *table.Keys) {
	if !x.hasActiveVersionFailures() {
		return
	}
	m := x.VersionFailures
	rollout := SortableUint(m.Rollout)
	keys.Add(x.Group, rollout, string(failures.Marked), timeKey(m.Last()))
	if m.Pausing() {
		keys.Add(x.Group, rollout, string(failures.Pausing), timeKey(m.PausedAt()))
	}
	if m.Failing() {
		keys.Add(x.Group, rollout, string(failures.Failing), timeKey(m.At[0]))
	}
}

// WithVersionFailures yields the subscriptions whose failures on a rollout's new version have reached a severity. For
// the severity Marked, it skips those that have not failed since the given time.
func (t *Placements) WithVersionFailures(r *Rollout, severity failures.Severity, from time.Time) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for key := range t.Span(t.bySeverity, r.Group, SortableUint(r.Number), string(severity)).From(timeKey(from)) {
			if _, x := t.ReadSortKey(key); !yield(x) {
				return
			}
		}
	}
}

// FailingIn names up to 20 subscriptions that have failed on a rollout's new version, the worst first. It returns nil
// unless the rollout is failing.
func (t *Placements) FailingIn(r *Rollout) (names []string) {
	const most = 20
	if !t.AnyVersionFailures(r, failures.Failing) {
		return nil
	}
	for _, severity := range []failures.Severity{failures.Failing, failures.Marked} {
		for x := range t.WithVersionFailures(r, severity, time.Time{}) {
			if len(names) == most {
				return names
			}
			if !slices.Contains(names, x.Subscription) {
				names = append(names, x.Subscription)
			}
		}
	}
	return names
}

// CountMarkedIn counts the subscriptions that have failed on a rollout's new version.
func (t *Placements) CountMarkedIn(r *Rollout) int {
	return t.Span(t.bySeverity, r.Group, SortableUint(r.Number), string(failures.Marked)).Count()
}

// AnyVersionFailures reports whether any subscription's failures on a rollout's new version have reached a severity. It
// is false if r is nil.
func (t *Placements) AnyVersionFailures(r *Rollout, severity failures.Severity) bool {
	return t.FirstWithVersionFailures(r, severity) != nil
}

// FirstWithVersionFailures returns the subscription whose failures on a rollout's new version reached a severity first,
// or nil.
func (t *Placements) FirstWithVersionFailures(r *Rollout, severity failures.Severity) *Placement {
	if r == nil || t.IndexLen(t.bySeverity) == 0 {
		return nil
	}
	return firstRecord(&t.Table, t.bySeverity, r.Group, SortableUint(r.Number), string(severity))
}

// Probe returns the one failed subscription that retries a rollout's new version on behalf of the others. It returns
// nil once that subscription is paused or deleted, or its failures on the version were cleared.
func (s *State) Probe(r *Rollout) *Placement {
	if x := s.Placements.Get(Name(r.Group, r.Probe)); x.hasActiveVersionFailures() {
		return x
	}
	return nil
}
