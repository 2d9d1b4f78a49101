package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Episode is a period in which a peer has orphaned subscriptions. It begins when the peer drains or turns stale. It
// also begins when a healthy peer drops a subscription, and no other peer takes it over. It ends once the peer is
// healthy again and all its orphans are resolved.
type Episode struct {
	// Number is 1 for the peer's first episode, 2 for the second, and so on.
	Number uint64 `json:"number"`
	// Cause says why the subscriptions lost their owner. It is the peer's status: draining, terminated or stale. If a
	// healthy peer stopped serving them, it is model.CauseDropped.
	Cause    model.Status `json:"cause"`
	OpenedAt time.Time    `json:"opened_at"`
	// Intent and Deadline are copied from the peer's drain, so that they remain after the drain has ended. They are
	// zero if the peer did not drain.
	Intent   model.Intent `json:"intent,omitempty"`
	Deadline time.Time    `json:"deadline,omitzero"`
	// HandsBack is copied from the drain too.
	HandsBack bool `json:"hands_back,omitempty"`
	// LastSeen is when the peer's last heartbeat arrived. It is updated only when the peer's status changes.
	LastSeen time.Time `json:"heard,omitzero"`
	// DelayedUntil postpones the event orphan.detected until this time, unless it is zero. It is set if the peer is
	// flapping, or if half of its group turned stale at once.
	DelayedUntil time.Time `json:"held_until,omitzero"`
	// Orphans has at most one orphan for each subscription, resolved ones included.
	Orphans []Orphan `json:"orphans,omitempty"`
	// Version is the version label that a watched worker had when it left.
	Version string `json:"version,omitempty"`
	// Absence is set once a watched worker is healthy again. It keeps the times of the departure, because the peer's
	// other fields then describe the new process.
	Absence *Absence `json:"absence,omitempty"`
}

// Absence is the time from a peer's departure until its return.
type Absence struct {
	// Status is the peer's last status before it returned.
	Status model.Status `json:"status"`
	LeftAt time.Time    `json:"left_at"`
	// StoppedAt is when its work ended. After a drain, that is later than LeftAt.
	StoppedAt  time.Time `json:"stopped_at"`
	ReturnedAt time.Time `json:"returned_at"`
}

// Orphan is a subscription whose peer has left or stopped serving it. The table of its states and transitions is at the
// top of rules/peers/doc.go.
type Orphan struct {
	ID           string `json:"id"`
	Subscription string `json:"subscription"`
	// Resolution says how the orphan ended. It is set if, and only if, the state is resolved.
	Resolution model.Resolution `json:"resolution,omitempty"`
	// OpenedAt is when the orphan was created, even if its orphan.detected event was sent later.
	OpenedAt time.Time `json:"opened_at"`
	// ResolvedAt is when the orphan ended. It is set together with Resolution.
	ResolvedAt time.Time `json:"resolved_at,omitzero"`
	// State is delayed, open or resolved. A resolved orphan never opens again.
	State model.OrphanState `json:"state"`
	// Reason explains why the orphan was dismissed. It is "" for every other resolution.
	Reason string `json:"reason,omitempty"`
	// By names the operator who dismissed it, if the service has tokens.
	By string `json:"by,omitempty"`
	// Expired is true if the workload's dismiss_after has dismissed it.
	Expired bool `json:"expired,omitempty"`
	// Dropped is true if the peer is healthy, but no longer serves the subscription. Events then give "dropped" as the
	// cause.
	Dropped bool `json:"dropped,omitempty"`
	// WasCutOff is true if the same process has returned from a Cut, so that the work has probably never stopped.
	WasCutOff bool `json:"was_cut_off,omitempty"`
	// RanUntil is set if another worker, whose drain had begun earlier, has gone on with the work until then.
	RanUntil time.Time `json:"ran_until,omitzero"`
}

// CauseOf returns why an orphaned subscription lost its owner.
func (a *Episode) CauseOf(o *Orphan) model.Status {
	if o.Dropped {
		return model.CauseDropped
	}
	return a.Cause
}

// Open iterates over the orphans that are not resolved yet.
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

// allResolved reports whether every orphan is resolved. It returns false for a nil receiver.
func (a *Episode) allResolved() bool {
	for range a.Open() {
		return false
	}
	return a != nil
}

// These ranks sort the orphans of one subscription in the index: open ones first, and resolved ones last.
const (
	rankOpen     = "0"
	rankDelayed  = "1"
	rankResolved = "2"
)

// rank returns the orphan's sort key. Open orphans sort first, then delayed ones, then resolved ones. Within a state,
// the newest sorts first.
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
