package elector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// ErrLost means that a session no longer holds the lock. Its term cannot resume.
var ErrLost = errors.New("the session no longer holds the leader's lock")

// Lock is held by one session at a time. Its methods are safe for concurrent use.
type Lock interface {
	// Read returns the holder. Given the index of an earlier Read, it may block until a change, for at most wait.
	Read(ctx context.Context, index uint64, wait time.Duration) (LockState, error)
	// Take tries to lock with a new session. Even with an error, it returns the session if that may exist.
	Take(ctx context.Context, h Holder) (session string, taken bool, err error)
	// Announce replaces the Holder that standbys read. It returns ErrLost if the session has lost the lock.
	Announce(ctx context.Context, session string, h Holder) error
	// Renew extends the session. A result of nil proves that it holds the lock, as it does for Announce.
	Renew(ctx context.Context, session string) error
	// Free ends the session. If the session holds the lock, Free unlocks it.
	Free(ctx context.Context, session string, h Holder) error
}

// Holder describes the leader. It is stored in the lock, where the standbys read it.
type Holder struct {
	Identity string `json:"identity"`
	// Epoch is 0 while the leader loads the store.
	Epoch uint64 `json:"epoch"`

	ports.Address
}

// LockState is the result of a Read.
type LockState struct {
	// Session is the session that holds the lock, or "" if the lock is free.
	Session string
	Holder  Holder
	Index   uint64
	// Renewal changes whenever the holder renews the lock. It is "" if the engine does not show that.
	Renewal string
}

// Options configures New. Logger and URL may be nil.
type Options struct {
	Lock Lock
	// Kind names the engine in Health.
	Kind string
	// Identity is this replica's stable unique name.
	Identity string
	// Installation identifies the deployment of coordsvc that this replica belongs to. It is published with the
	// address.
	Installation string
	// URL returns the address at which the standbys reach this replica. The elector calls it before each term.
	URL   func(ctx context.Context) string
	Epoch ports.EpochSource
	// Keys returns the keys that encrypt the leader's signing secret in the lock. If it is nil, the secret is stored as
	// it is.
	Keys func() seal.Keys
	// TrustWindow is how long a renewal lets this replica lead. It must be longer than RenewEvery, and shorter than the
	// time after which the Lock admits another session.
	RenewEvery, TrustWindow time.Duration
	// Abstain is how long Run does not campaign after Release, so that another replica takes over.
	Abstain time.Duration
	// RequestTimeout, if set, replaces the timeouts for taking the lock (10 s) and for freeing it (2 s).
	RequestTimeout time.Duration
	// Elapsed is the clock of the trust window. The default is the function Elapsed.
	Elapsed func() time.Duration
	Logger  *slog.Logger
}

// DefaultAbstain is the value that the stores use for Options.Abstain. The API documents it for a handoff.
const DefaultAbstain = 5 * time.Second

// WithTimeout returns a context for a request to the store, with a timeout.
func WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, fmt.Errorf("no answer within %v: %w", d, model.ErrUnavailable))
}

// DetachedContext returns a context with a timeout that ignores ctx's cancellation, for a request that must reach the
// store even while this replica stops.
func DetachedContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
}

func (e *Elector) acquireTimeout() time.Duration {
	return cmp.Or(e.options.RequestTimeout, defaultAcquireTimeout)
}

// detachedContext is like DetachedContext, with the elector's own timeout.
func (e *Elector) detachedContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return WithTimeout(context.WithoutCancel(ctx), cmp.Or(e.options.RequestTimeout, releaseTimeout))
}
