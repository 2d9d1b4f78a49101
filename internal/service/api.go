package service

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Leader says who leads.
type Leader struct {
	// Identity is "" when nobody leads.
	Identity string
	// IsLeader: this replica.
	IsLeader bool
	Epoch    uint64
	// Replica is this replica's identity.
	Replica string
}

// MaxGroups is how many groups a page offers to choose from.
const MaxGroups = 200

// GroupSummary counts one group.
type GroupSummary struct {
	Group string
	Peers map[model.Status]int
	// Due and Overdue count terminated peers that may still work.
	Due, Overdue int
	// Stuck and Flapping count peers by what is said of them beside their status.
	Stuck, Flapping int
	// OpenOrphans counts open and held ones.
	OpenOrphans      int
	OpenClaims       int
	Conflicts        int
	HeartbeatTimeout time.Duration
	// MassStaleUntil is the end of the hold, zero when the group is not in mass staleness.
	MassStaleUntil time.Time
	Shared         bool
}

// Summary is the state of the whole at a glance; reading it costs nothing per peer.
type Summary struct {
	Now          time.Time
	Groups       []GroupSummary
	Peers        map[model.Status]int
	TotalPeers   int
	Due, Overdue int
	Stuck        int
	Flapping     int
	OpenOrphans  int
	OpenClaims   int
	Leader       Leader
	Parts        []PartHealth
	// Replicas are those that are registered, this one too; none where there is only one by design.
	Replicas []ReplicaView
	// CrashDetectionSuspended: the bus is away, and peers that are heard over it do not turn stale.
	CrashDetectionSuspended bool
	// GraceUntil: peers that an interruption cut off do not turn stale before this.
	GraceUntil time.Time
}

// Conflict is one subscription that more than one healthy peer reports for longer than a timeout.
type Conflict struct {
	Group        string
	Subscription string
	Peers        []string
	Since        time.Time
}

// Coordinator is what the entrances and the pages call.
// Every error is one of the sentinels of coordination or of this package, wrapped.
type Coordinator interface {
	Heartbeat(ctx context.Context, hb model.Heartbeat) (HeartbeatReply, error)
	HeartbeatBatch(ctx context.Context, hbs []model.Heartbeat) []BatchItem
	Shutdown(ctx context.Context, n model.Shutdown) (ShutdownReply, error)
	// DrainNode is Shutdown for the peers of a node.
	DrainNode(ctx context.Context, n NodeNotice) (NodeDrain, error)
	CancelDrain(ctx context.Context, key model.PeerKey) (Peer, error)
	RemovePeer(ctx context.Context, key model.PeerKey) error
	// RequestDrain asks a peer to drain, in its heartbeat replies; created is false when it is asked already.
	RequestDrain(ctx context.Context, key model.PeerKey, reason string) (d Directive, created bool, err error)
	WithdrawDrain(ctx context.Context, key model.PeerKey) error

	Peer(key model.PeerKey) (Peer, error)
	Peers(q PeerQuery) (List[Peer], error)
	// OrphanedSubscriptions is the original protocol's map for one group: every draining, terminated or stale peer,
	// covered or not.
	OrphanedSubscriptions(group string) map[string][]string
	Conflicts(group string, limit int) []Conflict
	// LabelCounts compares the peers of a group ("" for all) by one label, in the order of its values, at most limit of
	// them; others counts the peers beyond.
	LabelCounts(group, label string, limit int) (counts []LabelCount, others int)

	Subscription(key model.SubscriptionKey) (Subscription, error)
	Subscriptions(q SubscriptionQuery) (List[Subscription], error)

	Orphan(id string) (Orphan, error)
	Orphans(q OrphanQuery) (List[Orphan], error)
	// PeerOrphans reads what a peer that is gone left behind, resolved or not, the unresolved first; Total counts all.
	PeerOrphans(key model.PeerKey, limit int) List[Orphan]
	// AwaitOrphans is Orphans that waits, where there are none, until there are or ctx ends.
	AwaitOrphans(ctx context.Context, q OrphanQuery) (List[Orphan], error)
	DismissOrphan(ctx context.Context, id, reason string) (Orphan, error)

	// Claim answers created false when the caller holds it already.
	Claim(ctx context.Context, r ClaimRequest) (c Claim, created bool, err error)
	ClaimByID(id string) (Claim, error)
	Claims(q ClaimQuery) (List[Claim], error)
	// AwaitClaims is Claims after a wait: until a matching active claim is ready or has ended, or until ctx ends.
	AwaitClaims(ctx context.Context, q ClaimQuery) (List[Claim], error)
	ReleaseClaim(ctx context.Context, id string) (Claim, error)

	Assign(ctx context.Context, a model.Assignment) (Assignment, error)
	AssignmentByID(id string) (Assignment, error)
	Assignments(q AssignmentQuery) (List[Assignment], error)
	AcknowledgeAssignment(ctx context.Context, id string) (Assignment, error)

	// MakePlan proposes who takes over what nobody serves; ApplyPlan assigns it, if what it rests on is still so.
	MakePlan(ctx context.Context, r PlanRequest) (Plan, error)
	ApplyPlan(ctx context.Context, id string) (Plan, error)
	PlanByID(ctx context.Context, id string) (Plan, error)
	Plans(ctx context.Context, group string) ([]Plan, error)

	// AcquireElection makes one attempt; whether it won is whether it leads afterwards.
	AcquireElection(ctx context.Context, r AcquireRequest) (e Election, won bool, err error)
	// ElectionOf is the election that a call is about.
	ElectionOf(t Term) model.ElectionKey
	RenewElection(ctx context.Context, t Term) (Election, error)
	ReleaseElection(ctx context.Context, t Term) (Election, error)
	Election(k model.ElectionKey) (Election, error)
	// AwaitElection is Election that waits until its version is another than known, or than at the beginning when that
	// is ""; when ctx ends it answers what there is.
	AwaitElection(ctx context.Context, k model.ElectionKey, known string) (Election, error)
	Elections(q ElectionQuery) (List[Election], error)

	Leader() Leader
	// Handoff releases leadership; false when this replica did not lead.
	Handoff(ctx context.Context) (bool, error)
	Summary() Summary
	Groups(p Page) (List[GroupSummary], error)
	// Glance is Summary for a page. Of more than MaxGroups groups it lists the first MaxGroups+1, the named one, and
	// some with conflicts or mass staleness.
	Glance(group string) Summary
	// Ready reports the parts; the service is ready when it can answer, degraded parts are named.
	Health() []PartHealth

	Events(q EventQuery) (List[JournalEntry], error)
	// After returns up to limit events after pos, waiting for the first one until ctx ends. ErrGap when pos has
	// left the journal. Of each Event only type, group and instance id are set; Raw has all of it.
	// The last event may be one that the filter rejects: it moves the caller's position on.
	After(ctx context.Context, pos Position, filter EventQuery, limit int) ([]JournalEntry, error)
	// Head is the position of the newest event.
	Head() Position
	// Invalidations delivers coalesced change notices until ctx ends. The first comes at once, and its revision says
	// from where on the reader is told.
	Invalidations(ctx context.Context, deliver func(Invalidation) error) error
}
