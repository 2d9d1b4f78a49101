package standalone

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/listeners"
	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	// acquireTimeout bounds an attempt that names no timeout.
	acquireTimeout = 10 * time.Second
	// The pauses before an epoch that could not be taken is asked for again.
	retryMin, retryMax = 100 * time.Millisecond, 5 * time.Second
)

// Elector implements coordinator.Elector.
type Elector struct {
	identity  string
	takeEpoch coordinator.EpochSource
	log       *slog.Logger
	listeners *listeners.Listeners
	health    atomic.Pointer[model.PartHealth]

	// attempt lets one attempt after the other be made; a channel, so that waiting for it ends with the context.
	attempt chan struct{}
	// changing keeps the edges of terms in their order. term is nil between terms, epoch is the newest one's.
	changing sync.Mutex
	term     atomic.Pointer[model.Fence]
	epoch    atomic.Uint64
	// released wakes Run.
	released chan struct{}
}

var _ coordinator.Elector = (*Elector)(nil)

// NewElector returns an elector that does not lead yet.
func NewElector(identity string, epoch coordinator.EpochSource, log *slog.Logger) *Elector {
	log = log.With("component", "elector")
	e := &Elector{
		identity: identity, takeEpoch: epoch, log: log, listeners: listeners.New(log), attempt: make(chan struct{}, 1),
		released: make(chan struct{}, 1),
	}
	e.setHealth(nil)
	return e
}

// Identity implements coordinator.Elector.
func (e *Elector) Identity() string { return e.identity }

// IsLeader implements coordinator.Elector.
func (e *Elector) IsLeader() bool { return e.term.Load() != nil }

// CurrentLeader implements coordinator.Elector.
func (e *Elector) CurrentLeader() string {
	if e.IsLeader() {
		return e.identity
	}
	return ""
}

// Epoch implements coordinator.Elector.
func (e *Elector) Epoch() uint64 { return e.epoch.Load() }

// Fence implements coordinator.Elector.
func (e *Elector) Fence() (model.Fence, bool) {
	if term := e.term.Load(); term != nil {
		return *term, true
	}
	return model.Fence{}, false
}

// TryAcquire implements coordinator.Elector.
func (e *Elector) TryAcquire(ctx context.Context, timeout time.Duration) (bool, error) {
	timeout = cmp.Or(timeout, acquireTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout,
		fmt.Errorf("no answer within %v: %w", timeout, model.ErrUnavailable))
	defer cancel()
	select {
	case e.attempt <- struct{}{}:
		defer func() { <-e.attempt }()
	case <-ctx.Done():
	}
	switch {
	case ctx.Err() != nil:
		return false, fmt.Errorf("acquire leadership: %w", context.Cause(ctx))
	case e.IsLeader():
		return true, nil
	}
	term := model.Fence{Session: e.identity + "/" + rand.Text()}
	epoch, err := e.takeEpoch(ctx, e.identity, term)
	e.setHealth(err)
	if err != nil {
		return false, fmt.Errorf("acquire leadership: take the epoch: %w", err)
	}
	term.Epoch = epoch
	e.begin(term)
	return true, nil
}

func (e *Elector) begin(term model.Fence) {
	e.changing.Lock()
	defer e.changing.Unlock()
	e.epoch.Store(term.Epoch)
	e.term.Store(&term)
	e.log.Info("leadership gained", "identity", e.identity, "epoch", term.Epoch)
	e.listeners.Notify(coordinator.LeaderChange{Leading: true, Fence: term})
}

// Release implements coordinator.Elector. While Run runs, the next term begins at once.
func (e *Elector) Release(context.Context) error {
	e.changing.Lock()
	defer e.changing.Unlock()
	term := e.term.Swap(nil)
	if term == nil {
		return nil
	}
	e.log.Info("leadership lost", "identity", e.identity, "epoch", term.Epoch)
	e.listeners.Notify(coordinator.LeaderChange{Fence: *term})
	select {
	case e.released <- struct{}{}:
	default:
	}
	return nil
}

// Renew implements coordinator.Elector; there is no lease to renew.
func (e *Elector) Renew(context.Context) (bool, error) { return e.IsLeader(), nil }

// OnLeaderChange implements coordinator.Elector.
func (e *Elector) OnLeaderChange(listener func(coordinator.LeaderChange)) int {
	return e.listeners.Add(listener)
}

// RemoveLeaderChangeCallback implements coordinator.Elector. The listener is not called any more when it returns, save
// for
// a call that had begun.
func (e *Elector) RemoveLeaderChangeCallback(handle int) { e.listeners.Remove(handle) }

// Health implements coordinator.Elector.
func (e *Elector) Health() model.PartHealth { return *e.health.Load() }

func (e *Elector) setHealth(err error) {
	reason := ""
	if err != nil {
		reason = "the epoch of a new term could not be taken: " + err.Error()
	}
	if was := e.health.Load(); was != nil && was.Reason == reason {
		return
	}
	e.health.Store(&model.PartHealth{
		Name: "elector", Kind: "in-memory", Ready: err == nil, Reason: reason, Since: time.Now(),
	})
}

// Run implements coordinator.Elector: one term after the other.
func (e *Elector) Run(ctx context.Context) error {
	defer func() { _ = e.Release(ctx) }()
	retry := retryMin
	for {
		var again <-chan time.Time
		if _, err := e.TryAcquire(ctx, 0); err == nil {
			retry = retryMin
		} else if ctx.Err() == nil {
			e.log.Warn("leadership not gained", "error", err, "retry_in", retry)
			again = time.After(retry)
			retry = min(2*retry, retryMax)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-e.released:
		case <-again:
		}
	}
}
