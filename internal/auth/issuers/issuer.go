package issuers

import (
	"context"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// refreshEvery is how long a key that the issuer has withdrawn is still accepted.
	refreshEvery = 5 * time.Minute
	retryEvery   = 5 * time.Second
	// minFetchInterval is the minimum time between two fetches, however many unknown keys callers present.
	minFetchInterval = time.Second
	// keyWait is how long a request waits for a key that is not known yet.
	keyWait = 3 * time.Second
)

// issuer caches the signing keys of one issuer. The last keys stay in use during an outage. It replaces go-oidc's key
// set, which would send a request for each forged token, and keep a withdrawn key.
type issuer struct {
	name   string
	stored func() map[string]*keySet
	fetch  func(ctx context.Context) (*keySet, error)
	log    *slog.Logger
	// keys is nil before the first read. It is replaced only if they differ.
	keys atomic.Pointer[keySet]

	mu sync.Mutex
	// failure is the error of the last fetch.
	failure error
	// nextRead is closed after the next read; nil while no request waits for one.
	nextRead chan struct{}
}

// run reads the keys when a request waits for them, and regularly while they are needed.
func (i *issuer) run(ctx context.Context, needed func() bool) {
	var due time.Time
	for look := time.Tick(minFetchInterval); ctx.Err() == nil; {
		waiting := i.takeWaiting()
		if waiting != nil || needed() && !time.Now().Before(due) {
			pause := refreshEvery
			if !i.read(ctx) {
				pause = retryEvery
			}
			due = time.Now().Add(pause)
		}
		if waiting != nil {
			close(waiting)
		}
		select {
		case <-ctx.Done():
		case <-look:
		}
	}
}

func (i *issuer) takeWaiting() chan struct{} {
	i.mu.Lock()
	defer i.mu.Unlock()
	waiting := i.nextRead
	i.nextRead = nil
	return waiting
}

func (i *issuer) read(ctx context.Context) (ok bool) {
	keys, err := i.fetch(ctx)
	if err == nil && !reflect.DeepEqual(keys, i.keys.Load()) {
		i.keys.Store(keys)
		i.log.Info("issuer's keys loaded", "issuer", keys.Issuer, "keys", len(keys.Keys))
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if err != nil && i.failure == nil && ctx.Err() == nil {
		i.log.Warn("cannot read the issuer's keys", "error", err)
	}
	i.failure = err
	return err == nil
}

// problem returns why no keys are available, or nil if there are keys.
func (i *issuer) problem() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.keys.Load() != nil {
		return nil
	}
	return i.failure
}

// awaitRead requests a fetch of the keys, and waits for it. If there are still no keys, it falls back on the stored
// ones.
func (i *issuer) awaitRead() {
	i.mu.Lock()
	if i.nextRead == nil {
		i.nextRead = make(chan struct{})
	}
	done := i.nextRead
	i.mu.Unlock()
	select {
	case <-done:
	case <-time.After(keyWait):
	}
	if i.keys.Load() == nil {
		i.keys.CompareAndSwap(nil, i.stored()[i.name])
	}
}

// awaitKeys returns the keys, and fetches them if necessary. It returns nil if they can be neither fetched nor found in
// the store.
func (i *issuer) awaitKeys() *keySet {
	if i.keys.Load() == nil {
		i.awaitRead()
	}
	return i.keys.Load()
}
