package elector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

const (
	defaultAcquireTimeout = 10 * time.Second
	// releaseTimeout limits how long Release waits for the store.
	releaseTimeout = 2 * time.Second
)

var errReleased = errors.New("released")

// Elector implements ports.Elector on top of a Lock.
type Elector struct {
	ports.Broadcast

	options Options
	// attempt is a mutex for TryAcquire and Release. It is a channel, so that a context can end the wait.
	attempt chan struct{}
	health  atomic.Pointer[model.PartHealth]

	// abandoned is the last session that this replica lost or tried to free.
	abandoned atomic.Pointer[model.Fence]

	mu sync.Mutex
	// term is nil while this replica does not hold the lock, as far as it knows.
	term *term
	// leader and epoch are the values that were last read from the lock.
	leader  string
	epoch   uint64
	address ports.Address
	// renewal is the lock's last seen renewal token, and renewedAt is when that was first read.
	renewal   string
	renewedAt time.Time
	// cancelAttempt ends the running TryAcquire; nil when there is none.
	cancelAttempt context.CancelCauseFunc
	// abstainUntil is when Run may compete again after a release.
	abstainUntil time.Time
	// barredUntil is when Run may compete again after Bar. A new leader does not end it.
	barredUntil time.Time
}

var _ ports.Elector = (*Elector)(nil)

// New returns an elector that does not lead yet.
func New(o Options) *Elector {
	if o.URL == nil {
		o.URL = func(context.Context) string { return "" }
	}
	if o.Elapsed == nil {
		o.Elapsed = Elapsed
	}
	if o.Keys != nil {
		o.Lock = &sealedLock{Lock: o.Lock, keys: o.Keys}
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)).With("component", "elector")
	e := &Elector{options: o, attempt: make(chan struct{}, 1)}
	e.health.Store(&model.PartHealth{Name: "elector", Kind: o.Kind, Reason: notAsked, Since: time.Now()})
	return e
}

// Identity implements ports.Elector.
func (e *Elector) Identity() string { return e.options.Identity }

// IsLeader implements ports.Elector. It checks the time of the last renewal, and sends no request.
func (e *Elector) IsLeader() bool {
	_, leads := e.Fence()
	return leads
}

// Fence implements ports.Elector.
func (e *Elector) Fence() (model.Fence, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term == nil || !e.term.trusted() {
		return model.Fence{}, false
	}
	return e.term.fence, true
}

// CurrentLeader implements ports.Elector. On a leader whose renewal is overdue, it returns "".
func (e *Elector) CurrentLeader() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.term == nil:
		return e.leader
	case e.term.trusted():
		return e.options.Identity
	default:
		return ""
	}
}

// Address implements ports.Elector.
func (e *Elector) Address() ports.Address {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term != nil && !e.term.trusted() {
		return ports.Address{}
	}
	return e.address
}

// LeaderRenewedAt is when this follower last saw the leader renew its lock; zero if the engine does not show that.
func (e *Elector) LeaderRenewedAt() time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.renewedAt
}

// Epoch implements ports.Elector.
func (e *Elector) Epoch() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.epoch
}

// TryAcquire makes one attempt to become the leader. It waits for Consul's lock-delay to pass, but not for another
// leader to stop. Only the requests to the Lock time out, because loading a large store may take long.
func (e *Elector) TryAcquire(ctx context.Context) (bool, error) {
	ctx, release := context.WithCancelCause(ctx)
	defer release(nil)
	bounded, cancel := WithTimeout(ctx, e.acquireTimeout())
	defer cancel()
	if err := e.lockAttempt(bounded); err != nil {
		return false, fmt.Errorf("acquire leadership: %w", err)
	}
	defer e.unlockAttempt()
	if e.IsLeader() {
		return true, nil
	}
	e.setAttempt(release)
	defer e.setAttempt(nil)
	leads, err := e.tryLead(ctx)
	e.setHealth(err)
	if err != nil {
		return false, fmt.Errorf("acquire leadership: %w", err)
	}
	return leads, nil
}

func (e *Elector) lockAttempt(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	select {
	case e.attempt <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (e *Elector) unlockAttempt() { <-e.attempt }

func (e *Elector) setAttempt(cancel context.CancelCauseFunc) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.cancelAttempt = cancel
}

// Release implements ports.Elector. This replica stops leading at once; freeing the lock takes at most 2 s. Run then
// stays out of the election for a while. To stop for good, end Run's context instead.
func (e *Elector) Release(ctx context.Context) error {
	ctx, cancel := e.detachedContext(ctx)
	defer cancel()
	t := e.endTerm(nil)
	e.mu.Lock()
	if t != nil {
		e.abstainUntil = time.Now().Add(e.options.Abstain)
	}
	if e.cancelAttempt != nil {
		e.cancelAttempt(errReleased)
	}
	e.mu.Unlock()
	if err := e.lockAttempt(ctx); err != nil {
		return fmt.Errorf("release leadership: %w", err)
	}
	defer e.unlockAttempt()
	if t == nil {
		return nil
	}
	t.stop()
	if err := e.free(ctx, t.fence); err != nil {
		return fmt.Errorf("release leadership: %w", err)
	}
	return nil
}

// Bar keeps this replica out of elections until the given time. It does not end a current term.
func (e *Elector) Bar(until time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.barredUntil = until
}

// Health implements ports.Elector.
func (e *Elector) Health() model.PartHealth { return *e.health.Load() }

const notAsked = "the election has not been read yet"

// setHealth records the outcome of a request to the store, and logs the beginning and the end of an outage.
func (e *Elector) setHealth(err error) {
	if errors.Is(err, errReleased) || errors.Is(err, context.Canceled) {
		return
	}
	previous := e.health.Load()
	next := model.PartHealth{Name: previous.Name, Kind: previous.Kind, Ready: err == nil, Since: previous.Since}
	if err != nil {
		next.Reason = err.Error()
	}
	if previous.Ready != next.Ready || previous.Reason == notAsked {
		next.Since = time.Now()
		level := slog.LevelInfo
		if err != nil {
			level = slog.LevelWarn
		}
		e.options.Logger.Log(context.Background(), level, "readiness of the election changed", "ready", next.Ready,
			"reason", next.Reason)
	}
	e.health.Store(&next)
}
