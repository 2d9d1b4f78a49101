package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// Standalone is the ports.Elector of a single replica. The lock on the data directory keeps others out.
type Standalone struct {
	ports.Broadcast

	identity  string
	address   ports.Address
	takeEpoch ports.EpochSource
	log       *slog.Logger
	health    atomic.Pointer[model.PartHealth]
	// fence is nil while this replica does not lead. epoch is that of the newest term.
	fence atomic.Pointer[model.Fence]
	epoch atomic.Uint64
}

// NewStandalone returns an elector that does not lead yet. url is this replica's own address, to which requests go that
// arrived before it led.
func NewStandalone(identity, url string, epoch ports.EpochSource, log *slog.Logger) *Standalone {
	e := &Standalone{identity: identity, takeEpoch: epoch, log: log.With("component", "elector")}
	e.address = ports.Address{URL: url, Secret: rand.Text()}
	e.setHealth(nil)
	return e
}

// Identity implements ports.Elector.
func (e *Standalone) Identity() string { return e.identity }

// IsLeader implements ports.Elector.
func (e *Standalone) IsLeader() bool { return e.fence.Load() != nil }

// CurrentLeader implements ports.Elector.
func (e *Standalone) CurrentLeader() string {
	if e.IsLeader() {
		return e.identity
	}
	return ""
}

// Epoch implements ports.Elector.
func (e *Standalone) Epoch() uint64 { return e.epoch.Load() }

// Fence implements ports.Elector.
func (e *Standalone) Fence() (model.Fence, bool) {
	if fence := e.fence.Load(); fence != nil {
		return *fence, true
	}
	return model.Fence{}, false
}

// Health implements ports.Elector.
func (e *Standalone) Health() model.PartHealth { return *e.health.Load() }

func (e *Standalone) setHealth(err error) {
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

// Address implements ports.Elector.
func (e *Standalone) Address() ports.Address {
	if e.IsLeader() {
		return e.address
	}
	return ports.Address{}
}

// TryAcquire makes one attempt to begin a term. It must not be called while Run runs.
func (e *Standalone) TryAcquire(ctx context.Context) (bool, error) {
	if leads := e.IsLeader(); leads || ctx.Err() != nil {
		return leads, ctx.Err()
	}
	session := e.identity + "/" + rand.Text()
	epoch, err := e.takeEpoch(ctx, session)
	e.setHealth(err)
	if err != nil {
		return false, fmt.Errorf("acquire leadership: take the epoch: %w", err)
	}
	e.epoch.Store(epoch)
	e.fence.Store(&model.Fence{Session: session, Epoch: epoch})
	e.log.Info("leadership gained", "identity", e.identity, "epoch", epoch)
	e.Notify()
	return true, nil
}

// Release implements ports.Elector. While Run runs, the next term begins at once.
func (e *Standalone) Release(context.Context) error {
	if fence := e.fence.Swap(nil); fence != nil {
		e.log.Info("leadership lost", "identity", e.identity, "epoch", fence.Epoch)
		e.Notify()
	}
	return nil
}

// Run implements ports.Elector. It retries a store that cannot be read.
func (e *Standalone) Run(ctx context.Context) error {
	retry := &backoff.ExponentialBackOff{
		InitialInterval: 100 * time.Millisecond, MaxInterval: 5 * time.Second, Multiplier: 2,
	}
	for ctx.Err() == nil {
		changed := e.Changed()
		var again <-chan time.Time
		if _, err := e.TryAcquire(ctx); err == nil {
			retry.Reset()
		} else if ctx.Err() == nil {
			wait := retry.NextBackOff()
			e.log.Warn("leadership not gained", "error", err, "retry_in", wait)
			again = time.After(wait)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-again:
		}
	}
	return e.Release(ctx)
}
