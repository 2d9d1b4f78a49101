package ports

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
)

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
	// IsLeader reads a cached value. It is never true after the trust window has ended.
	IsLeader() bool
	// CurrentLeader is the leader's identity. It is "" if there is no leader, or if this replica does not know it.
	CurrentLeader() string
	// Epoch is the epoch of the current term as far as this replica knows; 0 before the first.
	Epoch() uint64
	// Fence returns this replica's term while it leads.
	Fence() (model.Fence, bool)
	// Address is the leader's, which may be this replica.
	Address() Address
	// Release gives up leadership, even if ctx is cancelled. It does nothing on a standby.
	Release(ctx context.Context) error
	// Changed returns a channel that is closed when leader, epoch, fence or address may have changed.
	Changed() <-chan struct{}
	// Run campaigns until ctx ends, then releases.
	Run(ctx context.Context) error
	Health() model.PartHealth
}

// EpochSource loads the store for a new term, fenced by the session, and returns the term's epoch. The elector reports
// leadership only after that.
type EpochSource func(ctx context.Context, session string) (uint64, error)
