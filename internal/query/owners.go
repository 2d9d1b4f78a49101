package query

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Owners says which worker serves each subscription of a group. All requests for one version share it.
type Owners struct {
	// Version is the number of the ledger entry from which it was read.
	Version uint64
	Owners  []Owner

	encoding sync.Once
	encoded  []byte
}

// Owner is a worker with the subscriptions that it serves.
type Owner struct {
	InstanceID, Address string
	Subscriptions       []string
}

// Encoded returns the encoded response. It calls encode only once, and shares the result among all requests.
func (o *Owners) Encoded(encode func(*Owners) []byte) []byte {
	o.encoding.Do(func() { o.encoded = encode(o) })
	return o.encoded
}

// ownerMaps has the newest Owners of the groups that routers ask for.
type ownerMaps struct {
	mu      sync.Mutex
	byGroup map[string]*ownerMap
	// none is the shared result for every group without subscriptions, so that requests for unknown groups use no
	// memory. It gets a new version when a group loses its last subscription.
	none *Owners
}

type ownerMap struct {
	// changed is the newest ledger entry that has changed the group's owners.
	changed atomic.Uint64

	building sync.Mutex
	newest   *Owners
	builtAt  time.Time
}

func (m *ownerMaps) recordChanges(d *state.Draft) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, group := range d.ChangedOwnerMaps() {
		if known := m.byGroup[group]; known != nil {
			known.changed.Store(d.Number)
		}
	}
}

func (m *ownerMaps) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byGroup = nil
	m.none = nil
}

// cacheFor returns a group's cache. If the group has no subscriptions, it returns the empty result instead.
func (m *ownerMaps) cacheFor(view func() *state.State, group string) (*ownerMap, *Owners) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := view()
	if group == "" || v.Placements.CountIn(group, "") == 0 {
		if m.none == nil || m.byGroup[group] != nil {
			m.none = &Owners{Version: v.NewestEntry()}
			delete(m.byGroup, group)
		}
		return nil, m.none
	}
	if m.byGroup == nil {
		m.byGroup = map[string]*ownerMap{}
	}
	if m.byGroup[group] == nil {
		m.byGroup[group] = &ownerMap{}
	}
	return m.byGroup[group], nil
}

// cachedOwners returns a group's owners, and rebuilds them at most once in minWakeInterval. If they are outdated, late
// is the time until the next rebuild.
func (rd *Reader) cachedOwners(group string) (o *Owners, late time.Duration) {
	cache, none := rd.owners.cacheFor(rd.view, group)
	if cache == nil {
		return none, 0
	}
	cache.building.Lock()
	defer cache.building.Unlock()
	outdated := func() bool { return cache.newest == nil || cache.newest.Version < cache.changed.Load() }
	if outdated() && time.Since(cache.builtAt) >= minWakeInterval {
		cache.newest = ownersIn(rd.view(), group)
		cache.builtAt = time.Now()
	}
	if outdated() {
		return cache.newest, max(minWakeInterval-time.Since(cache.builtAt), time.Millisecond)
	}
	return cache.newest, 0
}

func ownersIn(v *state.State, group string) *Owners {
	served := map[string][]string{}
	for _, x := range v.Placements.All(group) {
		if id := x.ServingOn(); id != "" {
			served[id] = append(served[id], x.Subscription)
		}
	}
	o := &Owners{Version: v.NewestEntry()}
	for _, id := range slices.Sorted(maps.Keys(served)) {
		owner := Owner{InstanceID: id, Subscriptions: served[id]}
		if p := v.Peers.Get(state.Name(group, id)); p != nil {
			owner.Address = p.Labels[model.AddressLabel]
		}
		o.Owners = append(o.Owners, owner)
	}
	return o
}

// Owners returns who serves a group's subscriptions. It can be 100 ms behind.
func (rd *Reader) Owners(group string) *Owners {
	o, _ := rd.cachedOwners(group)
	return o
}

// AwaitOwners is like Owners, but waits while they have the known version. It stops waiting when ctx ends.
func (rd *Reader) AwaitOwners(ctx context.Context, group string, known uint64) *Owners {
	for {
		changed := rd.signals.owners.on(group)
		o, late := rd.cachedOwners(group)
		switch {
		case o.Version != known || ctx.Err() != nil:
			return o
		case late == 0:
			changed.wait(ctx)
		default:
			select {
			case <-ctx.Done():
			case <-time.After(late):
			}
		}
	}
}
