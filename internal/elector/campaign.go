package elector

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

const (
	// pollInterval is the polling interval for a lock whose reads cannot wait for a change.
	pollInterval = 50 * time.Millisecond
	// longPoll limits one blocking read, and so how long a follower keeps naming a leader while the store is silent.
	longPoll = 3 * time.Second
	// loadingTimeout limits each renewal of the lock while a new leader loads the store.
	loadingTimeout = 5 * time.Second
)

// The longest waits before a retry. A read is cheap, unlike an attempt to lead, which loads the store.
const (
	maxReadWait    = time.Second
	maxAttemptWait = 5 * time.Second
)

// NewBackOff returns the backoff for consecutive failures of the store that holds the lock.
func NewBackOff() *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{
		InitialInterval: 100 * time.Millisecond, MaxInterval: maxAttemptWait, Multiplier: 2,
	}
}

// Run implements ports.Elector: it follows while another leads, competes when the lock is free, and waits while
// it leads itself.
func (e *Elector) Run(ctx context.Context) error {
	defer func() { _ = e.Release(ctx) }()
	return e.campaign(ctx)
}

// campaign takes part in elections until ctx ends. A missing encryption key is fatal only at the start, because later
// the key file may be in the middle of an update.
func (e *Elector) campaign(ctx context.Context) error {
	retry := NewBackOff()
	for ctx.Err() == nil {
		maxWait, err := e.campaignOnce(ctx, retry)
		if err == nil || errors.Is(err, errReleased) {
			retry.Reset()
			continue
		}
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the end of ctx caused it
		}
		if errors.Is(err, seal.ErrKey) && e.Epoch() == 0 {
			return err
		}
		e.setHealth(err)
		retry.MaxInterval = min(2*maxWait, maxAttemptWait) // the next wait is at most twice this one
		wait := min(retry.NextBackOff(), maxWait)
		e.options.Logger.Debug("campaign failed", "error", err, "retry_in", wait)
		Sleep(ctx, wait)
	}
	return nil
}

// campaignOnce waits for the lock to be free, tries to take it, and leads until the term ends. It resets retry when it
// sees another leader. After an error, maxWait limits the wait before the next attempt.
func (e *Elector) campaignOnce(ctx context.Context, retry backoff.BackOff) (maxWait time.Duration, err error) {
	e.mu.Lock()
	t := e.term
	e.mu.Unlock()
	if t != nil {
		awaitTermEnd(ctx, t)
		return 0, nil
	}
	if err := e.watchLeader(ctx, retry); err != nil || ctx.Err() != nil {
		return maxReadWait, err
	}
	_, err = e.TryAcquire(ctx)
	return maxAttemptWait, err
}

func awaitTermEnd(ctx context.Context, t *term) {
	select {
	case <-t.done:
	case <-ctx.Done():
	}
}

// watchLeader returns when the lock is free and this replica may compete for it.
func (e *Elector) watchLeader(ctx context.Context, retry backoff.BackOff) error {
	var index uint64
	for ctx.Err() == nil {
		wait := longPoll
		if left := e.abstentionLeft(); left > 0 {
			wait = min(wait, left)
		}
		seen, err := e.options.Lock.Read(ctx, index, wait)
		if err != nil {
			e.observe(LockState{}) // the leader is unknown now
			return err
		}
		// Otherwise this replica's old session would hold the lock until its TTL ends.
		if own := e.abandoned.Load(); own != nil && own.Session == seen.Session {
			cleanup, cancel := e.detachedContext(ctx)
			err = e.free(cleanup, *own)
			cancel()
			if err != nil {
				return err
			}
			continue
		}
		if seen.Holder.Epoch != 0 && seen.Session != "" {
			retry.Reset()
		}
		e.setHealth(nil)
		e.observe(seen)
		left := e.abstentionLeft()
		if seen.Session == "" && left <= 0 {
			return nil
		}
		index = seen.Index
		if index == 0 {
			Sleep(ctx, pollInterval)
		}
	}
	return nil
}

// abstentionLeft returns for how much longer this replica stays out of the election.
func (e *Elector) abstentionLeft() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return max(time.Until(e.abstainUntil), time.Until(e.barredUntil))
}

// observe records the lock state that a follower has read.
func (e *Elector) observe(seen LockState) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term != nil {
		return
	}
	if seen.Renewal != "" && seen.Renewal != e.renewal {
		e.renewal = seen.Renewal
		e.renewedAt = time.Now()
	}
	leader := e.leader
	address := e.address
	epoch := e.epoch
	e.leader = ""
	e.address = ports.Address{}
	if seen.Session != "" {
		e.leader = seen.Holder.Identity
		e.address = seen.Holder.Address
		if seen.Holder.Epoch == 0 { // the new leader is still loading the store
			e.address = ports.Address{}
		}
		if seen.Holder.Identity != e.options.Identity {
			e.abstainUntil = time.Time{} // the handoff is done
		}
	}
	if problem := e.address.ForeignInstallation(e.options.Installation); problem != "" && address != e.address {
		e.options.Logger.Error("the leader belongs to another installation", "reason", problem)
	}
	e.epoch = max(e.epoch, seen.Holder.Epoch)
	if leader != e.leader || address != e.address || epoch != e.epoch {
		e.Notify()
	}
}

// tryLead takes the lock, unless another replica holds it. It then loads the store to get the term's epoch, and frees
// the lock if that fails.
func (e *Elector) tryLead(ctx context.Context) (bool, error) {
	if held, err := e.readLock(ctx); err != nil || held {
		return false, err
	}
	locking, locked := WithTimeout(ctx, e.acquireTimeout())
	defer locked()
	h := Holder{Identity: e.options.Identity}
	h.URL = e.options.URL(locking)
	h.Installation = e.options.Installation
	h.Secret = rand.Text()
	session, taken, err := e.options.Lock.Take(locking, h)
	fence := model.Fence{Session: session}
	if taken {
		if err = e.startLeading(ctx, &fence, h); err == nil {
			return true, nil
		}
	} else if err == nil {
		_, err = e.readLock(ctx)
	}
	if session == "" {
		return false, err
	}
	cleanup, cancel := e.detachedContext(ctx)
	defer cancel()
	if freeErr := e.free(cleanup, fence); err == nil && freeErr != nil {
		e.options.Logger.Warn("session not destroyed; it ends by its TTL", "session", session, "error", freeErr)
	}
	return false, err
}

// readLock reads the lock once, and reports whether it is held.
func (e *Elector) readLock(ctx context.Context) (held bool, err error) {
	seen, err := e.options.Lock.Read(ctx, 0, 0)
	e.observe(seen)
	return seen.Session != "", err
}

// free releases the lock. It remembers the session, so that watchLeader can try again if this fails.
func (e *Elector) free(ctx context.Context, fence model.Fence) error {
	e.abandoned.Store(&fence)
	return e.options.Lock.Free(ctx, fence.Session, Holder{Identity: e.options.Identity, Epoch: fence.Epoch})
}

// startLeading gets the term's epoch, announces it to the followers, and begins the term.
func (e *Elector) startLeading(ctx context.Context, fence *model.Fence, h Holder) error {
	epoch, err := e.takeEpoch(ctx, *fence)
	if err != nil {
		return err
	}
	fence.Epoch = epoch
	h.Epoch = epoch
	ctx, cancel := WithTimeout(ctx, max(e.acquireTimeout(), e.options.TrustWindow))
	defer cancel()
	seen := e.options.Elapsed()
	if err := e.options.Lock.Announce(ctx, fence.Session, h); err != nil {
		return err
	}
	e.begin(*fence, h.Address, seen)
	return nil
}

// takeEpoch loads the store to get the term's epoch. It renews the lock meanwhile, and gives up if the lock is lost.
func (e *Elector) takeEpoch(ctx context.Context, fence model.Fence) (uint64, error) {
	ctx, end := context.WithCancelCause(ctx)
	var renewing sync.WaitGroup
	defer func() { end(nil); renewing.Wait() }()
	renewing.Go(func() {
		for Sleep(ctx, e.options.RenewEvery); ctx.Err() == nil; Sleep(ctx, e.options.RenewEvery) {
			once, cancel := WithTimeout(ctx, loadingTimeout)
			if err := e.options.Lock.Renew(once, fence.Session); errors.Is(err, ErrLost) {
				end(err)
			}
			cancel()
		}
	})
	return e.options.Epoch(ctx, fence.Session)
}

// Sleep waits for d, or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
