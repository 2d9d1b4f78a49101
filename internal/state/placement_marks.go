package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Marks are a subscription's bad runs on the new version of a rollout. The table of their transitions is at the top of
// rules/placement/marks.go.
type Marks struct {
	// Rollout is the Number of that rollout, and NewVersion a copy of its field.
	Rollout uint64 `json:"rollout"`
	NewVersion
	// At has their times, the oldest first. It is never empty.
	At []time.Time `json:"at"`
	// Proof is how long a run on the new version must last to clear them.
	Proof time.Duration `json:"proof_ns"`
	// Rested is true if those runs have made the subscription rest. Others lasted meanwhile, so it was no outage.
	Rested bool `json:"rested,omitempty"`
	// Unconfirmed is how many more marks must follow a successful step of the group, to rule out an outage.
	Unconfirmed int `json:"unconfirmed,omitempty"`
	// Reshaped is true if an old version has failed from a value whose form the new one had changed.
	Reshaped bool `json:"reshaped,omitempty"`
}

// Doubt says how much the marks of one subscription weigh against a version.
type Doubt string

// Each doubt includes the earlier ones.
const (
	// Marked keeps balancing from the version.
	Marked Doubt = "marked"
	// Pausing makes its workers unready.
	Pausing Doubt = "pausing"
	// Damning makes the verdict "failing".
	Damning Doubt = "damning"
)

// damningMarks over damningSpan or more make a version failing. A shorter outage can cause as many.
const (
	pausingMarks = 2
	damningMarks = 3
	damningSpan  = 20 * time.Second
)

// Last returns the time of the newest mark.
func (m *Marks) Last() time.Time { return m.At[len(m.At)-1] }

// Pausing reports whether the marks pause the rollout.
func (m *Marks) Pausing() bool { return len(m.At) >= pausingMarks }

// Damning reports whether the marks make the version failing.
func (m *Marks) Damning() bool {
	return len(m.At) >= damningMarks && (m.Rested || m.Unconfirmed == 0 && m.Last().Sub(m.At[0]) >= damningSpan)
}

func (x *Placement) marksCount() bool { return x != nil && x.Marks != nil && x.Pause == nil }

func (x *Placement) doubtKeys(keys *table.Keys) {
	if !x.marksCount() {
		return
	}
	m := x.Marks
	rollout := EventName(m.Rollout)
	keys.Add(x.Group, rollout, string(Marked), timeKey(m.Last()))
	if m.Pausing() {
		keys.Add(x.Group, rollout, string(Pausing), timeKey(m.At[pausingMarks-1]))
	}
	if m.Damning() {
		keys.Add(x.Group, rollout, string(Damning), timeKey(m.At[0]))
	}
}

// Doubting yields the subscriptions that raise a doubt. For Marked, it skips those without a mark from the given time.
func (t *Placements) Doubting(r *Rollout, doubt Doubt, from time.Time) iter.Seq[*Placement] {
	return func(yield func(*Placement) bool) {
		for key := range t.Span(t.byDoubt, r.Group, EventName(r.Number), string(doubt)).From(timeKey(from)) {
			if _, x := t.ReadSortKey(key); !yield(x) {
				return
			}
		}
	}
}

// FailingIn names up to 20 subscriptions with marks, if a rollout is failing. Those that make it so come first.
func (t *Placements) FailingIn(r *Rollout) (names []string) {
	const most = 20
	if !t.Doubts(r, Damning) {
		return nil
	}
	for _, doubt := range []Doubt{Damning, Marked} {
		for x := range t.Doubting(r, doubt, time.Time{}) {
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

// MarkedIn counts the subscriptions with marks.
func (t *Placements) MarkedIn(r *Rollout) int {
	return t.Span(t.byDoubt, r.Group, EventName(r.Number), string(Marked)).Count()
}

// Doubts reports whether any subscription raises a doubt. It is false if r is nil.
func (t *Placements) Doubts(r *Rollout, doubt Doubt) bool { return t.firstDoubting(r, doubt) != nil }

func (t *Placements) firstDoubting(r *Rollout, doubt Doubt) *Placement {
	if r == nil || t.IndexLen(t.byDoubt) == 0 {
		return nil
	}
	return firstRecord(&t.Table, t.byDoubt, r.Group, EventName(r.Number), string(doubt))
}

// Scout returns the subscription that tries a rollout's version for all. It is nil once its marks no longer count.
func (s *State) Scout(r *Rollout) *Placement {
	if x := s.Placements.Get(Name(r.Group, r.Scout)); x.marksCount() {
		return x
	}
	return nil
}

// VersionFailing reports whether a worker must be unready, so that its rollout pauses.
func (s *State) VersionFailing(p *Peer) bool {
	r := s.Rollouts.Current(p.Group)
	x := s.Placements.firstDoubting(r, Pausing)
	if x == nil || !r.Has(p) || !s.Peers.AnyOld(r) {
		return false
	}
	mayBeTheUndo := r.Unlabelled() && p.FirstSeen.After(x.Marks.Last())
	return !mayBeTheUndo
}

// TriesAgain reports whether the subscription is serving on the version on which it has marks.
func (x *Placement) TriesAgain() bool {
	return x.Marks != nil && x.Phase == model.PhaseServing && x.Marks.Includes(x.Run.Version, x.Run.StartedAt)
}

// BackOnOld reports whether the subscription has marks, and is serving on an old version.
func (x *Placement) BackOnOld() bool {
	return x.Marks != nil && x.Phase == model.PhaseServing && !x.TriesAgain()
}

// NeedsSecondTry reports whether the subscription is back on an old version after the run that gave its first mark.
// Until it has a second one, the rollout goes on replacing old workers. So only later tries wait for a full contrast.
func (x *Placement) NeedsSecondTry() bool {
	last := x.LastOfStreak()
	return last != nil && x.BackOnOld() && last.At.Equal(x.Marks.At[0])
}

// ClearedBy reports whether a heartbeat that lists the subscription clears its marks.
func (x *Placement) ClearedBy(arrived time.Time) bool {
	return x.TriesAgain() && arrived.Sub(x.Since) >= x.Marks.Proof
}

// ExemptIn reports whether the subscription's streak says nothing about the version of a rollout, which may be nil.
func (x *Placement) ExemptIn(r *Rollout) bool {
	failedBefore := r != nil && x.Failing() && x.StreakRuns()[1].At.Before(r.BeganAt)
	return x.Exempt || failedBefore
}
