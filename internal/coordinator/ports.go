package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// LeaderChange tells a listener that this replica gained or lost leadership.
type LeaderChange struct {
	Leading bool
	// Fence is the term gained or lost.
	Fence model.Fence
}

// Elector is the LeaderElector of the original protocol with fencing added.
// All methods are safe for concurrent use.
type Elector interface {
	// Identity is this replica's stable unique name.
	Identity() string
	// IsLeader is a cached read, never true past the trust window.
	IsLeader() bool
	// CurrentLeader is the identity of who leads, "" when nobody does or it is not known.
	CurrentLeader() string
	// Epoch is the epoch of the current term as far as this replica knows; 0 before the first.
	Epoch() uint64
	// Fence returns this replica's term while it leads.
	Fence() (model.Fence, bool)
	// TryAcquire makes one attempt, bounded by timeout (0: 10 s), and reports whether this replica leads afterwards.
	TryAcquire(ctx context.Context, timeout time.Duration) (bool, error)
	// Release gives leadership up; safe when not leading. It survives a cancelled ctx.
	Release(ctx context.Context) error
	// Renew extends the lease and reports whether this replica still leads.
	Renew(ctx context.Context) (bool, error)
	// OnLeaderChange registers a listener, called on edges only, in registration order; a panic or a slow one
	// harms nobody. The handle removes it again.
	OnLeaderChange(listener func(LeaderChange)) (handle int)
	RemoveLeaderChangeCallback(handle int)
	// Run campaigns until ctx ends, then releases.
	Run(ctx context.Context) error
	Health() model.PartHealth
}

// EpochSource begins a term on what is stored, checked by the session of fence, and answers its epoch. The elector does
// not report leadership before that.
type EpochSource func(ctx context.Context, identity string, fence model.Fence) (uint64, error)

// Bus carries the three messages between replicas and workers. A bus never delivers a replica's own
// messages back to it.
type Bus interface {
	// PublishHeartbeat tells whoever listens of a heartbeat that came in over HTTP. It never waits: what cannot be sent
	// at once is dropped, for the next one comes soon.
	PublishHeartbeat(ctx context.Context, hb model.Heartbeat)
	PublishShutdown(ctx context.Context, n model.Shutdown) error
	PublishAssignment(ctx context.Context, a model.Assignment) error
	Health() model.PartHealth
}

// NoBus is the Bus where there is no broker: nobody publishes, and nobody listens.
type NoBus struct{ Since time.Time }

// PublishHeartbeat implements Bus.
func (NoBus) PublishHeartbeat(context.Context, model.Heartbeat) {}

// PublishShutdown implements Bus.
func (NoBus) PublishShutdown(context.Context, model.Shutdown) error { return nil }

// PublishAssignment implements Bus.
func (NoBus) PublishAssignment(context.Context, model.Assignment) error { return nil }

// Health implements Bus.
func (b NoBus) Health() model.PartHealth {
	return model.PartHealth{Name: "bus", Kind: "in-process", Ready: true, Since: b.Since}
}
