package elector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// ErrLost says that a session no longer holds the lock. Its term cannot resume.
var ErrLost = errors.New("the session no longer holds the leader's lock")

// Lock is held by one session at a time. Its methods are safe for concurrent use.
type Lock interface {
	// Read returns the holder. With an index from an earlier Read, it may wait for a change, for wait at most.
	Read(ctx context.Context, index uint64, wait time.Duration) (Sight, error)
	// Take tries to lock with a new session. It returns any session that may exist, also with an error.
	Take(ctx context.Context, h Holder) (session string, taken bool, err error)
	// Announce replaces what followers read. Like Renew, it returns ErrLost or proves that the session holds the lock.
	Announce(ctx context.Context, session string, h Holder) error
	Renew(ctx context.Context, session string) error
	// Free unlocks, if the session holds the lock, and ends the session.
	Free(ctx context.Context, session string, h Holder) error
}

// Holder is the leader as followers see it.
type Holder struct {
	Identity string `json:"identity"`
	// Epoch is 0 while the leader loads the store.
	Epoch uint64 `json:"epoch"`

	ports.Address
}

// Sight is what a Read saw.
type Sight struct {
	// Session holds the lock; "" when it is free.
	Session string
	Holder  Holder
	Index   uint64
	// Renewal changes whenever the holder renews the lock; "" if the engine does not show that.
	Renewal string
}

// Options configures New. Logger and URL may be nil.
type Options struct {
	Lock Lock
	// Kind names the engine in Health.
	Kind string
	// Identity is this replica's stable unique name.
	Identity string
	// URL says where the other replicas reach this one, when it is about to lead.
	URL   func(ctx context.Context) string
	Epoch ports.EpochSource
	// Keys encrypt the leader's secret in the lock. If it is nil, the elector does not look at that secret.
	Keys func() seal.Keys
	// RenewEvery is below TrustWindow, and that is below the time after which the Lock admits another session.
	RenewEvery, TrustWindow time.Duration
	// Abstain is how long Run stands back after Release, so that another replica takes over.
	Abstain time.Duration
	Logger  *slog.Logger
}

// DefaultAbstain is what the API promises of a handoff.
const DefaultAbstain = 5 * time.Second

// Within bounds a request to the engine.
func Within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, fmt.Errorf("no answer within %v: %w", d, model.ErrUnavailable))
}

// Outliving bounds a request that the engine must receive even if this replica stops meanwhile.
func Outliving(ctx context.Context) (context.Context, context.CancelFunc) {
	return Within(context.WithoutCancel(ctx), releaseTimeout)
}
