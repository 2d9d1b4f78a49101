package web

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// Coordinator is the part of *coordinator.Coordinator that the pages use. Stories replace it with fixtures.
type Coordinator interface {
	CancelDrain(ctx context.Context, key model.PeerKey) (coordinator.Peer, error)
	RemovePeer(ctx context.Context, key model.PeerKey) error
	RequestDrain(ctx context.Context, key model.PeerKey, reason string) (d state.Directive, created bool,
		err error)
	WithdrawDrain(ctx context.Context, key model.PeerKey) error
	Peer(key model.PeerKey) (coordinator.Peer, error)
	Peers(q coordinator.PeerQuery) (model.List[coordinator.Peer], error)
	Conflicts(group string, limit int) []coordinator.Conflict
	LabelCounts(group, label string, limit int) (counts []coordinator.LabelCount, others int)
	Subscription(key model.SubscriptionKey) (coordinator.Subscription, error)
	Subscriptions(q coordinator.SubscriptionQuery) (model.List[coordinator.Subscription], error)
	Orphan(id string) (coordinator.Orphan, error)
	Placements(group string, p model.Page, in ...state.Condition) (model.List[coordinator.Placement], error)
	Lags(group string, most int) []coordinator.Lag
	Lag(peer model.PeerKey, subscription string) *coordinator.Lag
	Placement(k model.SubscriptionKey) (coordinator.Placement, error)
	Pause(ctx context.Context, k model.SubscriptionKey, reason string, d time.Duration) (coordinator.Placement, error)
	Resume(ctx context.Context, k model.SubscriptionKey) (coordinator.Placement, error)
	Standing(group string) coordinator.Standing
	Rollout(group string) coordinator.Rollout
	Successors(key model.PeerKey) []coordinator.Move
	Orphans(q coordinator.OrphanQuery) (model.List[coordinator.Orphan], error)
	PeerOrphans(key model.PeerKey, limit int) model.List[coordinator.Orphan]
	DismissOrphan(ctx context.Context, id, reason string) (coordinator.Orphan, error)
	ClaimByID(id string) (coordinator.Claim, error)
	Claims(q coordinator.ClaimQuery) (model.List[coordinator.Claim], error)
	ReleaseClaim(ctx context.Context, id string) (coordinator.Claim, error)
	Assign(ctx context.Context, a model.Assignment) (state.Assignment, error)
	Assignments(q coordinator.AssignmentQuery) (model.List[state.Assignment], error)
	MakePlan(ctx context.Context, r coordinator.PlanRequest) (state.Plan, error)
	ApplyPlan(ctx context.Context, id string) (state.Plan, error)
	PlanByID(id string) (state.Plan, error)
	Plans(group string) []state.Plan
	Elections(q coordinator.ElectionQuery) (model.List[coordinator.Election], error)
	Handoff(ctx context.Context) (bool, error)
	Glance(group string) coordinator.Summary
	Events(q coordinator.EventQuery) (model.List[coordinator.JournalEntry], error)
	Invalidations(ctx context.Context, deliver func(coordinator.Invalidation) error) error
}

// Webhooks is the same for *webhook.Webhooks.
type Webhooks interface {
	Failing() int
	Get(id string) (webhook.Webhook, error)
	List(page model.Page) (model.List[webhook.Webhook], error)
	Patch(ctx context.Context, id string, req webhook.Patch) (webhook.Webhook, error)
	Test(ctx context.Context, id string) (state.Delivery, error)
	RotateSecret(ctx context.Context, id string, req webhook.RotateSecret) (webhook.Webhook, error)
	Deliveries(id string, req webhook.DeliveriesRequest) (model.List[state.Delivery], error)
	Delivery(id string) (state.Delivery, error)
	Retry(ctx context.Context, id string) (state.Delivery, error)
	CreateSilence(ctx context.Context, req webhook.SilenceCreate) (state.Silence, error)
	Silence(id string) (state.Silence, error)
	ActiveSilences() []state.Silence
	EndSilence(ctx context.Context, id string) error
}
