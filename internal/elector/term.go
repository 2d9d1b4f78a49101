package elector

import (
	"context"
	"errors"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// term is one tenure of the lock. Its fields are guarded by the elector's lock.
type term struct {
	fence model.Fence
	// until is when trust ends, on the clock elapsed.
	until   time.Duration
	elapsed func() time.Duration
	// announced says whether the log last called this replica the leader.
	announced bool
	// doubt fires when trust ends.
	doubt *time.Timer

	cancel context.CancelFunc
	done   chan struct{}
}

func (t *term) trusted() bool { return t.elapsed() < t.until }

// stop ends the renewals and waits for them.
func (t *term) stop() {
	t.cancel()
	<-t.done
}

// begin starts a term whose lock was last seen held at the given moment.
func (e *Elector) begin(fence model.Fence, address ports.Address, seen time.Duration) {
	ctx, cancel := context.WithCancel(context.Background())
	t := &term{fence: fence, elapsed: e.options.Elapsed, cancel: cancel, done: make(chan struct{})}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.term = t
	e.leader = e.options.Identity
	e.address = address
	e.epoch = max(e.epoch, fence.Epoch)
	t.doubt = time.AfterFunc(e.options.TrustWindow, func() { e.expire(t) })
	e.trust(t, seen)
	go e.keep(ctx, t)
}

// keep renews the term until it ends.
func (e *Elector) keep(ctx context.Context, t *term) {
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

// renew extends the trust from the moment before it asked. A lost term is ended, and no error but for keep.
func (e *Elector) renew(ctx context.Context, t *term) error {
	seen := t.elapsed()
	ctx, cancel := Within(ctx, e.options.TrustWindow)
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
		e.trust(t, seen)
		e.mu.Unlock()
	}
	return err
}

// trust counts a renewal that began at the given moment. Under the lock.
func (e *Elector) trust(t *term, seen time.Duration) {
	if e.term != t {
		return
	}
	if !t.trusted() { // also if a pause kept the timer from firing
		defer e.Notify()
	}
	t.until = max(t.until, seen+e.options.TrustWindow)
	t.doubt.Reset(t.until - t.elapsed())
	e.announce(t)
}

// expire reports that trust has run out.
func (e *Elector) expire(t *term) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term == t {
		e.announce(t)
	}
}

// announce reports that trust was gained or lost. Under the lock.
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

// endTerm ends the term (nil: any) for this replica and returns it; nil when it had ended.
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
	t.doubt.Stop()
	t.cancel()
	e.options.Logger.Info("leadership lost", "identity", e.options.Identity, "epoch", t.fence.Epoch)
	e.Notify()
	return t
}
