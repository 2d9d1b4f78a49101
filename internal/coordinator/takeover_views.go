package coordinator

import (
	"fmt"
	"hash/fnv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Orphan is one subscription of one peer's episode.
type Orphan struct {
	ID           string
	Group        string
	Subscription string
	// InstanceID is the peer that left.
	InstanceID string
	Episode    uint64
	Cause      model.Status
	Intent     model.Intent
	State      model.OrphanState
	Resolution model.Resolution
	OpenedAt   time.Time
	ResolvedAt time.Time
	// Deadline is the drain deadline, zero for a stale peer.
	Deadline     time.Time
	LastSeen     time.Time
	CoveredBy    []string
	DelayedUntil time.Time
	// Claim is the active claim on the subscription.
	Claim *Claim
	// Assignment is one whose target may still begin.
	Assignment *state.Assignment
	// StoppedAt is zero while that peer may still work.
	StoppedAt time.Time
	// Due and Overdue are those of the peer that leaves.
	EndUncertain, Overdue bool
	// DismissReason is what the person who dismissed it wrote.
	DismissReason string
}

// OrphanQuery filters and pages orphans, newest episode first.
type OrphanQuery struct {
	model.Page
	Group        string
	State        []model.OrphanState
	Cause        model.Status
	Subscription string
	InstanceID   string
	// Q matches a substring of the subscription, case-insensitively.
	Q string
	// Claimable keeps open ones that nobody claims.
	Claimable bool
	// Claimed keeps unresolved ones that somebody claims.
	Claimed bool
	// Running keeps those on which a leaving peer may still work, Stopped the others.
	Running, Stopped bool
	// Unserved keeps the dismissed ones whose subscriptions no peer serves. It combines with names only.
	Unattended bool
	// MostUrgent lists the work that stands still first, oldest first.
	MostUrgent bool
	// Version is that of a page which the caller has seen: it does not end a wait.
	Version string
}

// VersionOf identifies the orphans of a page.
func VersionOf(list model.List[Orphan]) string {
	h := fnv.New64a()
	for i := range list.Items {
		h.Write([]byte(list.Items[i].ID))
	}
	return fmt.Sprintf("%d-%x", list.Total, h.Sum64())
}

// Claim is the record with what follows from the peers' state.
type Claim struct {
	state.Claim

	// NotBefore estimates when it turns ready. It is zero if it is ready, or if that is unknown.
	NotBefore time.Time
	// IdleAt is when the holder of a ready claim is late to begin. It is zero while the holder starts.
	IdleAt time.Time
	// Inherited: it is active, and an earlier leader granted its token.
	Inherited bool
}

// ClaimRequest asks for the right to take over one subscription.
type ClaimRequest struct {
	Group        string
	Subscription string
	InstanceID   string
	// Starting replaces the token of an inherited claim.
	Starting bool
}

// ClaimQuery filters and pages claims.
type ClaimQuery struct {
	model.Page
	Group        string
	InstanceID   string
	Subscription string
	State        []model.ClaimState
}

// AssignmentQuery filters and pages assignments.
type AssignmentQuery struct {
	model.Page
	Group            string
	TargetInstanceID string
	State            []model.AssignmentState
}
