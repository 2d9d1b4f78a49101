package elector

import (
	"context"
	"errors"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// term is one period in which this replica holds the lock. Its fields are guarded by the elector's mutex.
type term struct {
	fence model.Fence
	// until is when the leadership expires without a renewal, on the clock of Options.Elapsed.
	until   time.Duration
	elapsed func() time.Duration
	// announced is true if the last log message said that this replica leads.
	announced bool
	// expiryTimer fires at until.
	expiryTimer *time.Timer

	cancel context.CancelFunc
	done   chan struct{}
}

func (t *term) trusted() bool { return t.elapsed() < t.until }

// stop ends the renewals and waits for them.
func (t *term) stop() {
	t.cancel()
	<-t.done
}

// begin starts a term. seen is when the lock was last known to be held.
func (e *Elector) begin(fence model.Fence, address ports.Address, seen time.Duration) {
	ctx, cancel := context.WithCancel(context.Background())
	t := &term{fence: fence, elapsed: e.options.Elapsed, cancel: cancel, done: make(chan struct{})}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.term = t
	e.leader = e.options.Identity
	e.address = address
	e.epoch = max(e.epoch, fence.Epoch)
	t.expiryTimer = time.AfterFunc(e.options.TrustWindow, func() { e.expire(t) })
	e.extendLeadership(t, seen)
	go e.keepRenewing(ctx, t)
}

// keepRenewing renews the term until it ends.
func (e *Elector) keepRenewing(ctx context.Context, t *term) {
	defer close(t.done)
	tick := time.NewTicker(e.options.RenewEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if errors.Is(e.renew(ctx, t), ErrLost) {
				return
			}
		}
	}
}

// renew renews the lock, and extends the leadership from the time before the request. If the lock is lost, it ends the
// term.
func (e *Elector) renew(ctx context.Context, t *term) error {
	seen := t.elapsed()
	ctx, cancel := WithTimeout(ctx, e.options.TrustWindow)
	defer cancel()
	err := e.options.Lock.Renew(ctx, t.fence.Session)
	switch {
	case errors.Is(err, ErrLost):
		e.abandoned.Store(&t.fence)
		e.endTerm(t)
		e.setHealth(nil)
	case err != nil:
		e.setHealth(err)
	default:
		e.setHealth(nil)
		e.mu.Lock()
		e.extendLeadership(t, seen)
		e.mu.Unlock()
	}
	return err
}

// extendLeadership extends the leadership for a renewal that began at the given time. The caller must hold the
// elector's mutex.
func (e *Elector) extendLeadership(t *term, seen time.Duration) {
	if e.term != t {
		return
	}
	if !t.trusted() { // the timer may not have fired if the process was frozen
		defer e.Notify()
	}
	t.until = max(t.until, seen+e.options.TrustWindow)
	t.expiryTimer.Reset(t.until - t.elapsed())
	e.announce(t)
}

// expire reports that the leadership has expired without a renewal.
func (e *Elector) expire(t *term) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term == t {
		e.announce(t)
	}
}

// announce reports that the leadership was gained or lost. The caller must hold the elector's mutex.
func (e *Elector) announce(t *term) {
	leading := t.trusted()
	if leading == t.announced {
		return
	}
	t.announced = leading
	logger := e.options.Logger.With("identity", e.options.Identity, "epoch", t.fence.Epoch)
	if leading {
		logger.Info("leadership gained")
	} else {
		logger.Warn("leadership in doubt: no renewal within the trust window", "trust_window", e.options.TrustWindow)
	}
	e.Notify()
}

// endTerm ends a term, or the current one if t is nil, and returns it. It returns nil if the term had already ended.
func (e *Elector) endTerm(t *term) *term {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term == nil || t != nil && e.term != t {
		return nil
	}
	t = e.term
	e.term = nil
	e.leader = ""
	e.address = ports.Address{}
	t.expiryTimer.Stop()
	t.cancel()
	e.options.Logger.Info("leadership lost", "identity", e.options.Identity, "epoch", t.fence.Epoch)
	e.Notify()
	return t
}
