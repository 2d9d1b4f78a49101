package web

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// Commands is the part of *coordinator.Coordinator that the forms use. Tests replace it with fixtures.
type Commands interface {
	CancelDrain(ctx context.Context, key model.PeerKey) (query.Peer, error)
	RemovePeer(ctx context.Context, key model.PeerKey) error
	RequestDrain(ctx context.Context, key model.PeerKey, reason string) (d state.Directive, created bool, err error)
	WithdrawDrain(ctx context.Context, key model.PeerKey) error
	Remedy(ctx context.Context, group string, names []string, m model.Remedy) (changed []string, err error)
	Move(ctx context.Context, k model.SubscriptionKey, to string) (query.Placement, error)
	UndoCheckpoints(ctx context.Context, group string, f model.FormerFilter) ([]string, error)
	SetCheckpoint(ctx context.Context, k model.SubscriptionKey, value string) (*state.Checkpoint, error)
	Cordon(ctx context.Context, key model.PeerKey, reason string) (query.Cordon, error)
	Uncordon(ctx context.Context, key model.PeerKey) error
	ExpandNames(group string, patterns []string) (names []string, err error)
	DismissOrphan(ctx context.Context, id, reason string) (query.Orphan, error)
	DismissOutage(ctx context.Context, k model.SubscriptionKey, reason string) ([]query.Orphan, error)
	Acknowledge(ctx context.Context, id, note string) (query.Incident, error)
	RemoveMember(ctx context.Context, k model.SubscriptionKey) error
	ReleaseClaim(ctx context.Context, id string) (query.Claim, error)
	Assign(ctx context.Context, a model.Assignment) (state.Assignment, error)
	WithdrawAssignment(ctx context.Context, id string) (state.Assignment, error)
	MakePlan(ctx context.Context, r coordinator.PlanRequest) (state.Plan, error)
	ApplyPlan(ctx context.Context, id string) (state.Plan, error)
	Handoff(ctx context.Context) (bool, error)
}

// Reader gives the pages read access to the service's state.
type Reader = query.Source

// Webhooks is the part of *webhook.Webhooks that the pages use.
type Webhooks interface {
	For(team model.Team) *webhook.Webhooks
	Failing() int
	Create(ctx context.Context, req webhook.Registration) (webhook.Webhook, error)
	Get(id string) (webhook.Webhook, error)
	TroubleFirst(page model.Page) (model.List[webhook.Webhook], error)
	Patch(ctx context.Context, id string, req webhook.Patch) (webhook.Webhook, error)
	Delete(ctx context.Context, id string) error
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
