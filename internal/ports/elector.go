package ports

import (
	"context"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Address says how other replicas reach the leader. It is zero if there is no leader.
type Address struct {
	// URL is the leader's base URL, without a path.
	URL string `json:"url,omitempty"`
	// Secret signs forwarded requests. Only replicas can read it.
	Secret string `json:"secret,omitempty"`
	// Installation is the name of the leader's installation, or "" if it has none.
	Installation string `json:"installation,omitempty"`
}

// Elector chooses the replica that leads, and gives each term a fence, which the store checks at every write. All
// methods are safe for concurrent use.
type Elector interface {
	// Identity is this replica's stable unique name.
	Identity() string
	// IsLeader reports whether this replica leads, without a network call. It becomes false as soon as the last renewal
	// of the lease is too old to be trusted.
	IsLeader() bool
	// CurrentLeader is the leader's identity. It is "" if there is no leader, or if this replica does not know it.
	CurrentLeader() string
	// Epoch returns the newest epoch that this replica knows, or 0 before the first term.
	Epoch() uint64
	// Fence returns the fence of this replica's term, and false if it does not lead.
	Fence() (model.Fence, bool)
	// Address returns the leader's address, even if this replica leads.
	Address() Address
	// Release gives up leadership, even if ctx is cancelled. It does nothing on a standby.
	Release(ctx context.Context) error
	// Changed returns a channel that is closed when leader, epoch, fence or address may have changed.
	Changed() <-chan struct{}
	// Run campaigns until ctx ends, and then gives up leadership.
	Run(ctx context.Context) error
	Health() model.PartHealth
}

// EpochSource loads the store for a new term, fenced by the session, and returns the term's epoch. The elector reports
// leadership only after that.
type EpochSource func(ctx context.Context, session string) (uint64, error)

// ForeignInstallation returns an error text if the leader belongs to another installation than the given one, and
// otherwise "".
func (a Address) ForeignInstallation(own string) string {
	if own == "" || a.Installation == "" || a.Installation == own {
		return ""
	}
	return fmt.Sprintf("the installations %q and %q share a store and a cluster name: give each its own --cluster, "+
		"or both the same --installation if that is meant", own, a.Installation)
}
