package coordinator

import (
	"context"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Broadcast wakes all goroutines that wait for a change. The zero value is ready for use.
type Broadcast struct {
	mu   sync.Mutex
	next chan struct{}
}

// Changed returns a channel that the next Notify closes. Call it before reading the state that it stands for.
func (b *Broadcast) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

// Notify never blocks.
func (b *Broadcast) Notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}

// Address is how other replicas reach the leader. It is zero without a leader.
type Address struct {
	// URL has no path.
	URL string `json:"url,omitempty"`
	// Secret signs forwarded requests. Only replicas can read it.
	Secret string `json:"secret,omitempty"`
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
	// Address is the leader's, which may be this replica.
	Address() Address
	// Release gives leadership up; safe when not leading. It survives a cancelled ctx.
	Release(ctx context.Context) error
	// Changed returns a channel that is closed when leader, epoch, fence or address may have changed.
	Changed() <-chan struct{}
	// Run campaigns until ctx ends, then releases.
	Run(ctx context.Context) error
	Health() model.PartHealth
}

// EpochSource begins a term on what is stored, checked by the session, and returns its epoch. The elector does
// not report leadership before that.
type EpochSource func(ctx context.Context, session string) (uint64, error)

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
