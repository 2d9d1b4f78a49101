package pods

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const (
	// refreshEvery is how long a key that the issuer has withdrawn is still accepted.
	refreshEvery = 5 * time.Minute
	// lookEvery is the shortest pause between two reads, however many unknown keys callers name.
	lookEvery = time.Second
	// keyWait is how long a request waits for a key that is not known yet.
	keyWait = 2 * time.Second
)

// issuer is the cluster's API server. Its last keys stay in use during an outage.
type issuer struct {
	get func(ctx context.Context, path string, into any) error
	log *slog.Logger
	// keys is nil before the first read. It is replaced only if they differ.
	keys atomic.Pointer[keySet]

	mu sync.Mutex
	// failure is the last read's.
	failure error
	// nextRead is closed after the next read; nil while no request waits for one.
	nextRead chan struct{}
}

type keySet struct {
	issuer string
	set    *jose.JSONWebKeySet
}

func (k *keySet) has(id string) bool { return k != nil && len(k.set.Key(id)) > 0 }

// run reads the keys while they are needed, and calls tidy each time that they are due.
func (i *issuer) run(ctx context.Context, needed func() bool, tidy func()) {
	look := time.NewTicker(lookEvery)
	defer look.Stop()
	var due time.Time
	for ctx.Err() == nil {
		waiting := i.takeWaiting()
		isDue := !time.Now().Before(due)
		if needed() && (isDue || waiting != nil) && i.read(ctx) && isDue {
			due = time.Now().Add(refreshEvery)
			tidy()
		}
		if waiting != nil {
			close(waiting)
		}
		select {
		case <-ctx.Done():
		case <-look.C:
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

// read ignores the discovery document's jwks_uri: on managed clusters it names a host that pods cannot reach.
func (i *issuer) read(ctx context.Context) (ok bool) {
	var discovery struct{ Issuer string }
	var set jose.JSONWebKeySet
	err := i.get(ctx, "/.well-known/openid-configuration", &discovery)
	if err == nil {
		err = i.get(ctx, "/openid/v1/jwks", &set)
	}
	if keys := (&keySet{discovery.Issuer, &set}); err == nil && !reflect.DeepEqual(keys, i.keys.Load()) {
		i.keys.Store(keys)
		i.log.Info("ServiceAccount keys loaded", "issuer", keys.issuer, "keys", len(set.Keys))
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if err != nil && i.failure == nil && ctx.Err() == nil {
		i.log.Warn("cannot read the ServiceAccount keys, retrying", "error", err)
	}
	i.failure = err
	return err == nil
}

// problem is "" once there are keys.
func (i *issuer) problem() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.keys.Load() != nil || i.failure == nil {
		return ""
	}
	return "service_accounts cannot sign in without the cluster's keys: " + i.failure.Error()
}

// keysWith returns the keys if this one is among them. If it is not, the issuer may have a new one.
func (i *issuer) keysWith(id string) (*keySet, error) {
	if !i.keys.Load().has(id) {
		i.awaitRead()
	}
	switch keys := i.keys.Load(); {
	case keys == nil:
		return nil, errors.New("the cluster's keys have not been read yet")
	case !keys.has(id):
		return nil, errors.New("no key of this cluster has signed it")
	default:
		return keys, nil
	}
}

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
}
