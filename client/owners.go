package client

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// ShardOf returns the subscription of a range such as "shard-{0..23}" to which a key belongs. All packages agree on it.
// It panics if the pattern is no range.
func ShardOf(key, pattern string) string {
	r, err := ranges.Parse(pattern)
	if _, number := r.Member(0); err != nil || number == "" {
		panic(fmt.Sprintf("client: ShardOf: %q is not a range such as shard-{0..23}", pattern))
	}
	sum := sha256.Sum256([]byte(key))
	name, _ := r.Member(int(int64(binary.BigEndian.Uint32(sum[:])) % int64(r.Len())))
	return name
}

// Owners knows at which address each subscription of a group is served. It is a hint: the receiver of a request must
// check that it still has the subscription. While the service is unavailable, the last map stays in use.
type Owners struct {
	mu      sync.Mutex
	version int64
	byName  map[string]*rest.Owner
	// failure is why no map has arrived yet, or why the watch has ended.
	failure error
	// changed is closed and replaced at each change.
	changed chan struct{}
}

// ownersWait is how long the service may hold a request for the map.
const ownersWait = 30 * time.Second

// WatchOwners follows the owners of Options.Group until ctx ends. Workers must set the label "address".
func WatchOwners(ctx context.Context, o Options) (*Owners, error) {
	o, r, err := connectWithoutWorker(o)
	if err != nil {
		return nil, err
	}
	owners := &Owners{changed: make(chan struct{})}
	go owners.watch(ctx, r, &o)
	return owners, nil
}

func (o *Owners) watch(ctx context.Context, r *replicas, opts *Options) {
	defer r.http.CloseIdleConnections()
	retry := newBackoff(time.Second)
	failing := false
	var seen int64
	for ctx.Err() == nil {
		params := rest.GetOwnersParams{Version: new(seen), Wait: new(ownersWait.String())}
		got, err := longPollTwoServers[rest.Owners](ctx, r, ownersWait,
			func(ctx context.Context, at *rest.Client) (*http.Response, error) {
				return at.GetOwners(ctx, opts.Group, &params)
			})
		if err != nil && !failing && ctx.Err() == nil {
			opts.Logger.Warn("owners not read; using the last map", "error", err)
		}
		failing = err != nil
		o.applyResponse(got, err)
		if err == nil {
			seen = got.Version
			retry.Reset()
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(retry.NextBackOff()):
		}
	}
	o.update(func() {
		o.byName = nil
		o.failure = fmt.Errorf("%w: %w", errWatchEnded, ctx.Err())
	})
}

var errWatchEnded = errors.New("client: the watch of the owners has ended")

func (o *Owners) applyResponse(got *rest.Owners, err error) {
	o.update(func() {
		o.failure = err
		if err != nil || got.Version < o.version { // a replica that no longer leads may answer late
			return
		}
		o.version = got.Version
		o.byName = map[string]*rest.Owner{}
		for i := range got.Owners {
			for _, name := range got.Owners[i].Subscriptions {
				o.byName[name] = &got.Owners[i]
			}
		}
	})
}

func (o *Owners) update(edit func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	edit()
	close(o.changed)
	o.changed = make(chan struct{})
}

// Of returns the address of a subscription's owner, from memory. During a handover, it waits until ctx ends. After an
// owner has refused a request, pass its address in not, to wait for another one.
func (o *Owners) Of(ctx context.Context, subscription string, not ...string) (address string, _ error) {
	for {
		o.mu.Lock()
		owner := o.byName[subscription]
		failure := o.failure
		changed := o.changed
		o.mu.Unlock()
		switch {
		case owner != nil && owner.Address == nil:
			return "", fmt.Errorf("client: %s serves %s, but has no label address", owner.InstanceID, subscription)
		case owner != nil && !slices.Contains(not, *owner.Address):
			return *owner.Address, nil
		case refusalOf(failure) != nil, errors.Is(failure, errWatchEnded):
			return "", failure
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return "", errors.Join(fmt.Errorf("client: no owner of %s was found: %w", subscription, ctx.Err()), failure)
		}
	}
}
