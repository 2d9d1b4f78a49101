package monitor

import (
	"slices"
	"sync"

	"github.com/coordsvc/coordsvc/internal/state"
)

// maxHeldOfPeer limits the held heartbeats under one instance id. Each process has one, and ids can be shared by
// mistake.
const maxHeldOfPeer = 4

// HeldHeartbeat is a long-polling heartbeat request, which waits until its response changes.
type HeldHeartbeat struct {
	incarnation string
	// Changed receives a value when the reply may have changed. It is closed if a newer request replaces this one.
	Changed chan struct{}
}

// HeldHeartbeats has the newest held heartbeat of each process. It is safe for concurrent use.
type HeldHeartbeats struct {
	mu     sync.Mutex
	byPeer map[string][]*HeldHeartbeat
	count  int
}

// Add registers a held heartbeat of a peer. It ends the wait of the same process's previous one.
func (hs *HeldHeartbeats) Add(name, incarnation string) *HeldHeartbeat {
	h := &HeldHeartbeat{incarnation: incarnation, Changed: make(chan struct{}, 1)}
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.byPeer == nil {
		hs.byPeer = map[string][]*HeldHeartbeat{}
	}
	waiting := hs.byPeer[name]
	replaced := slices.IndexFunc(waiting, func(other *HeldHeartbeat) bool { return other.incarnation == incarnation })
	if replaced < 0 && len(waiting) < maxHeldOfPeer {
		hs.byPeer[name] = append(waiting, h)
		hs.count++
		return h
	}
	replaced = max(replaced, 0) // at the limit, a new process replaces the first one
	close(waiting[replaced].Changed)
	waiting[replaced] = h
	return h
}

// Remove unregisters a held heartbeat. It returns false if that was already removed, or replaced by a newer one.
func (hs *HeldHeartbeats) Remove(name string, h *HeldHeartbeat) bool {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	at := slices.Index(hs.byPeer[name], h)
	if at < 0 {
		return false
	}
	hs.byPeer[name] = slices.Delete(hs.byPeer[name], at, at+1)
	if len(hs.byPeer[name]) == 0 {
		delete(hs.byPeer, name)
	}
	hs.count--
	return true
}

// Count returns the number of held heartbeats.
func (hs *HeldHeartbeats) Count() int {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	return hs.count
}

func (hs *HeldHeartbeats) has(name string) bool {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	return len(hs.byPeer[name]) > 0
}

// wake makes the held heartbeats of some peers compute their replies again. It never blocks.
func (hs *HeldHeartbeats) wake(names ...string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	for _, name := range names {
		for _, h := range hs.byPeer[name] {
			select {
			case h.Changed <- struct{}{}:
			default:
			}
		}
	}
}

// peersOf returns the names of a group's peers that have a held heartbeat.
func (hs *HeldHeartbeats) peersOf(group string) (names []string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	for name := range hs.byPeer {
		if state.GroupOf(name) == group {
			names = append(names, name)
		}
	}
	return names
}
