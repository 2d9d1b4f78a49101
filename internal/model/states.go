package model

import "fmt"

// OrphanState is the lifecycle state of an orphan.
type OrphanState string

// The states of an orphan. A delayed orphan has not been announced yet, and cannot be claimed. The API calls it "held".
const (
	OrphanOpen     OrphanState = "open"
	OrphanDelayed  OrphanState = "held"
	OrphanResolved OrphanState = "resolved"
)

// ClaimState is the lifecycle state of a claim.
type ClaimState string

// The claim states.
const (
	ClaimActive   ClaimState = "active"
	ClaimDone     ClaimState = "done"
	ClaimReleased ClaimState = "released"
	// ClaimExpired means that the holder left, turned stale, or sent no heartbeat within one timeout.
	ClaimExpired ClaimState = "expired"
	// ClaimRevoked means that the orphan has recovered or was dismissed or removed, or that another peer runs the
	// subscription.
	ClaimRevoked ClaimState = "revoked"
)

// AssignmentState is the lifecycle state of an assignment.
type AssignmentState string

// The assignment states.
const (
	AssignmentPending      AssignmentState = "pending"
	AssignmentDelivered    AssignmentState = "delivered"
	AssignmentAcknowledged AssignmentState = "acknowledged"
	AssignmentExpired      AssignmentState = "expired"
	// AssignmentCovered means that the target peer now reports the subscriptions.
	AssignmentCovered AssignmentState = "covered"
)

// DirectiveType says what an operator asks a worker to do.
type DirectiveType string

// DirectiveDrain asks a worker to announce its shutdown and to drain.
const DirectiveDrain DirectiveType = "drain"

// DirectiveState is the lifecycle state of a directive.
type DirectiveState string

// The final states of a directive, which is an operator's request to a worker, such as to drain.
const (
	// DirectiveWithdrawn means that an operator withdrew the request.
	DirectiveWithdrawn DirectiveState = "withdrawn"
	// DirectiveExpired means that the peer did not react in time.
	DirectiveExpired DirectiveState = "expired"
	// DirectiveAnswered means that the peer announced its shutdown, or that the process is gone.
	DirectiveAnswered DirectiveState = "answered"
)

// DirectiveKey names a directive: a peer has at most one of each type.
type DirectiveKey struct {
	PeerKey
	Type DirectiveType
}

// ElectionState is the lifecycle state of an election.
type ElectionState string

// The election states. The API calls an active election "held".
const (
	ElectionActive   ElectionState = "held"
	ElectionReleased ElectionState = "released"
	// ElectionExpired means that the holder did not renew its lease in time.
	ElectionExpired ElectionState = "expired"
)

// ElectionKey names an election: names are unique within a group.
type ElectionKey struct {
	Group string
	Name  string
}

func (k ElectionKey) String() string { return fmt.Sprintf("%s of the group %s", k.Name, k.Group) }

// NotHolderError means that an identity does not hold the election in the given epoch, and describes the current
// holder. It unwraps to ErrNotHolder.
type NotHolderError struct {
	Election ElectionKey
	Identity string
	Epoch    uint64
	// Last, CurrentEpoch and State describe the newest term: its holder, its number and its state.
	Last         string
	CurrentEpoch uint64
	State        ElectionState
}

// Holder returns the identity that leads, or "" if there is none.
func (e *NotHolderError) Holder() string {
	if e.State != ElectionActive {
		return ""
	}
	return e.Last
}

func (e *NotHolderError) Error() string {
	asked := fmt.Sprintf("%s with epoch %d is not the holder of %s", e.Identity, e.Epoch, e.Election)
	switch holder := e.Holder(); {
	case holder != "":
		return fmt.Sprintf("%s: %s holds it with epoch %d", asked, holder, e.CurrentEpoch)
	case e.Last == e.Identity && e.CurrentEpoch == e.Epoch:
		return fmt.Sprintf("%s any more: its term is %s; acquire it again", asked, e.State)
	}
	return fmt.Sprintf("%s: there is no holder, epoch %d was the last", asked, e.CurrentEpoch)
}

// Unwrap makes errors.Is(err, ErrNotHolder) hold.
func (e *NotHolderError) Unwrap() error { return ErrNotHolder }

// SubscriptionKey names a subscription: names are unique within a group.
type SubscriptionKey struct {
	Group        string
	Subscription string
}

// Loss is a subscription that a worker reports although another process has taken it over.
type Loss struct {
	Subscription, Holder string
	// FencingToken is that of the holder's claim; 0 if none is known.
	FencingToken uint64
}
