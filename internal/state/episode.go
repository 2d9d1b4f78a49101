package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Episode groups the orphans of one absence of a peer: from the moment that it leaves until it is healthy again.
// A healthy peer also has an episode while subscriptions that it dropped are orphans.
type Episode struct {
	// Number counts the peer's episodes, from 1.
	Number uint64 `json:"number"`
	// Cause is the peer's status (draining, terminated or stale), or "dropped" if the peer is healthy.
	Cause    model.Status `json:"cause"`
	OpenedAt time.Time    `json:"opened_at"`
	// Intent and Deadline are copies from the peer's drain, so that they outlive it. They are zero without a drain.
	Intent   model.Intent `json:"intent,omitempty"`
	Deadline time.Time    `json:"deadline,omitzero"`
	// LastSeen is when the peer's last heartbeat had arrived, as of its latest change of status.
	LastSeen time.Time `json:"heard,omitzero"`
	// DelayedUntil is the time until which the episode's orphans are not announced, or zero. They are delayed if the
	// peer is flapping, or if half of its group turned stale at once.
	DelayedUntil time.Time `json:"held_until,omitzero"`
	// Orphans has at most one orphan for each subscription, resolved ones included.
	Orphans []Orphan `json:"orphans,omitempty"`
}

// Orphan is a subscription that a peer left behind.
// The table of its states and transitions is at the top of rules/episode.go.
type Orphan struct {
	ID           string `json:"id"`
	Subscription string `json:"subscription"`
	// Resolution says how the orphan ended. It is set if, and only if, the state is resolved.
	Resolution model.Resolution `json:"resolution,omitempty"`
	// OpenedAt is when the orphan was created. The end of a delay does not change it.
	OpenedAt time.Time `json:"opened_at"`
	// ResolvedAt is when the orphan ended. It is set together with Resolution.
	ResolvedAt time.Time `json:"resolved_at,omitzero"`
	// State is delayed, open or resolved. A resolved orphan never opens again.
	State model.OrphanState `json:"state"`
	// Reason explains why the orphan was dismissed. It is "" for every other resolution.
	Reason string `json:"reason,omitempty"`
	// Dropped is true if the peer stopped serving the subscription while it was healthy, or recovered without it. The
	// orphan's cause is then "dropped".
	Dropped bool `json:"dropped,omitempty"`
}

// CauseOf returns why one of the episode's orphans lost its owner.
func (a *Episode) CauseOf(o *Orphan) model.Status {
	if o.Dropped {
		return model.CauseDropped
	}
	return a.Cause
}

// Open yields the episode's unresolved orphans, delayed ones included.
func (a *Episode) Open() iter.Seq[*Orphan] {
	return func(yield func(*Orphan) bool) {
		if a == nil {
			return
		}
		for i := range a.Orphans {
			if a.Orphans[i].State != model.OrphanResolved && !yield(&a.Orphans[i]) {
				return
			}
		}
	}
}

// over reports whether the episode exists and all its orphans are resolved.
func (a *Episode) over() bool {
	for range a.Open() {
		return false
	}
	return a != nil
}

// If several peers have an orphan of the same subscription, the orphan with the lowest of these ranks is the current
// one.
const (
	rankOpen     = "0"
	rankDelayed  = "1"
	rankResolved = "2"
)

// rank sorts the orphans of one subscription by state, and then newest first.
func (o *Orphan) rank() string {
	switch o.State {
	case model.OrphanOpen:
		return rankOpen + SortKey(o.ID)
	case model.OrphanDelayed:
		return rankDelayed + SortKey(o.ID)
	}
	return rankResolved + SortKey(o.ID)
}

// Find returns the episode's orphan for a subscription, or nil.
func (a *Episode) Find(subscription string) *Orphan {
	if a == nil {
		return nil
	}
	i := a.index(subscription)
	if i < 0 {
		return nil
	}
	return &a.Orphans[i]
}

func (a *Episode) index(subscription string) int {
	for i := range a.Orphans {
		if a.Orphans[i].Subscription == subscription {
			return i
		}
	}
	return -1
}
