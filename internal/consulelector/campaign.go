package consulelector

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	// lockDelayRetry: the end of a lock-delay wakes no blocking query.
	lockDelayRetry = 75 * time.Millisecond
	// longPoll bounds one blocking query, and so how long a follower goes on naming a leader while Consul is silent.
	longPoll = 3 * time.Second
	// retryMin and retryMax bound the growing pause after a failure.
	retryMin, retryMax = 100 * time.Millisecond, 5 * time.Second
)

// Run implements coordinator.Elector: it follows while another leads, competes when the key is free, and waits while it
// leads itself. It fails only when it cannot listen for Consul's check.
func (e *Elector) Run(ctx context.Context) error {
	stopCheck, err := e.startCheck(ctx)
	if err != nil {
		return err
	}
	defer stopCheck()
	defer func() { _ = e.Release(ctx) }()
	e.campaign(ctx)
	return nil
}

// startCheck begins to answer Consul's check, which ends after the release; it waits a while for the first call.
func (e *Elector) startCheck(ctx context.Context) (stop func(), err error) {
	if e.options.CheckListen == "" {
		return func() {}, nil
	}
	c, err := listenForCheck(ctx, e)
	if err != nil {
		return nil, err
	}
	checkCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.run(checkCtx)
	}()
	e.check.Store(c)
	c.awaitProbe(ctx, syncPatience)
	return func() {
		e.check.Store(nil)
		cancel()
		<-done
	}, nil
}

// campaign goes through the states until ctx ends.
func (e *Elector) campaign(ctx context.Context) {
	retry := retryMin
	for ctx.Err() == nil {
		err := e.round(ctx, &retry)
		if err == nil || errors.Is(err, errReleased) {
			retry = retryMin
			continue
		}
		if ctx.Err() != nil {
			break
		}
		e.setHealth(err)
		e.options.Logger.Debug("campaign failed", "error", err, "retry_in", retry)
		pause(ctx, retry)
		retry = min(2*retry, retryMax)
	}
}

// round goes through the states once. It resets retry when it sees another leader.
func (e *Elector) round(ctx context.Context, retry *time.Duration) error {
	e.mu.Lock()
	t := e.term
	e.mu.Unlock()
	if t != nil {
		lead(ctx, t)
		return nil
	}
	if err := e.watchLeader(ctx, retry); err != nil || ctx.Err() != nil {
		return err
	}
	_, err := e.TryAcquire(ctx)
	return err
}

// lead waits for the term's end.
func lead(ctx context.Context, t *term) {
	select {
	case <-t.done:
	case <-ctx.Done():
	}
}

// watchLeader returns when the key is free and this replica does not stand back.
func (e *Elector) watchLeader(ctx context.Context, retry *time.Duration) error {
	var index uint64
	for ctx.Err() == nil {
		wait := longPoll
		if left := e.abstains(); left > 0 {
			wait = min(wait, left)
		}
		seen, err := e.read(ctx, index, wait)
		if err != nil {
			e.observe(sight{}) // who leads is not known
			return err
		}
		if own := e.abandoned.Load(); own != nil && own.Session == seen.session { // or nobody leads until its TTL ends
			cleanup, cancel := outliving(ctx)
			err = e.free(cleanup, *own)
			if cancel(); err != nil {
				return err
			}
			continue
		}
		if seen.value.Epoch != 0 && seen.session != "" {
			*retry = retryMin
		}
		e.setHealth(nil)
		e.observe(seen)
		left := e.abstains()
		if seen.session == "" && left <= 0 {
			return nil
		}
		if index = seen.index; index == 0 {
			pause(ctx, min(max(left, 0), lockDelayRetry)) // no key yet: nothing to wait for
		}
	}
	return nil
}

// abstains is for how long this replica still stands back.
func (e *Elector) abstains() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.abstainUntil.Sub(e.options.Now())
}

// observe notes what a follower read.
func (e *Elector) observe(seen sight) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term != nil {
		return
	}
	e.leader, e.address = "", coordinator.Address{}
	if seen.session != "" {
		e.leader, e.address = seen.value.Identity, seen.value.Address
		if seen.value.Epoch == 0 { // it is still loading the store
			e.address = coordinator.Address{}
		}
		if seen.value.Identity != e.options.Identity {
			e.abstainUntil = time.Time{} // the handoff is done
		}
	}
	e.epoch = max(e.epoch, seen.value.Epoch)
	e.Notify()
}

// compete makes a session and locks the key with it, unless another holds it. Leadership is reported only after the
// epoch was taken; when that fails the key is given back.
func (e *Elector) compete(ctx context.Context) (bool, error) {
	if seen, err := e.read(ctx, 0, 0); err != nil || seen.session != "" {
		e.observe(seen)
		return false, err
	}
	locking, locked := within(ctx, defaultAcquireTimeout)
	defer locked()
	session, err := e.sessionWithCheck(locking)
	if err != nil {
		return false, err
	}
	fence := model.Fence{Session: session}
	address := coordinator.Address{URL: e.options.URL(locking), Secret: rand.Text()}
	acquired, err := e.lock(locking, fence, address)
	if acquired {
		if err = e.enter(ctx, &fence, address); err == nil {
			return true, nil
		}
	}
	cleanup, cancel := outliving(ctx)
	defer cancel()
	if freeErr := e.free(cleanup, fence); err == nil && freeErr != nil {
		e.options.Logger.Warn("a session was left to its TTL", "session", session, "error", freeErr)
	}
	return false, err
}

func (e *Elector) lock(ctx context.Context, fence model.Fence, address coordinator.Address) (bool, error) {
	for {
		acquired, err := e.acquire(ctx, fence, address)
		if err != nil || acquired {
			return acquired, err
		}
		seen, err := e.read(ctx, 0, 0)
		if err != nil {
			return false, err
		}
		if seen.session != "" {
			e.observe(seen)
			return false, nil
		}
		pause(ctx, lockDelayRetry)
	}
}

// enter takes the epoch, tells it to followers in the key, and begins the term.
func (e *Elector) enter(ctx context.Context, fence *model.Fence, address coordinator.Address) error {
	epoch, err := e.takeEpoch(ctx, *fence)
	if err != nil {
		return err
	}
	fence.Epoch = epoch
	ctx, cancel := within(ctx, defaultAcquireTimeout)
	defer cancel()
	seen := elapsed()
	acquired, err := e.acquire(ctx, *fence, address)
	if err != nil {
		return err
	}
	if !acquired {
		return errLost
	}
	e.begin(*fence, address, seen)
	return nil
}

// takeEpoch renews the session while the store is loaded, and gives up when the key is lost.
func (e *Elector) takeEpoch(ctx context.Context, fence model.Fence) (uint64, error) {
	ctx, end := context.WithCancelCause(ctx)
	var renewing sync.WaitGroup
	defer func() { end(nil); renewing.Wait() }()
	renewing.Go(func() {
		for pause(ctx, e.options.RenewEvery); ctx.Err() == nil; pause(ctx, e.options.RenewEvery) {
			once, cancel := within(ctx, e.options.SessionTTL/2)
			if err := e.confirm(once, fence.Session); errors.Is(err, errLost) {
				end(err)
			}
			cancel()
		}
	})
	return e.options.Epoch(ctx, fence.Session)
}

// pause waits for d or the end of ctx.
func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
