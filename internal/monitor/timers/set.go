package timers

import (
	"iter"
	"sync"
	"sync/atomic"
	"time"
)

// Set is a collection of timers that are addressed by name. It is safe for concurrent use.
type Set struct {
	mu     sync.Mutex
	queue  *Queue
	byName map[string]*renewable
	// inUse is false while byName is empty. Every heartbeat calls Remove, which then needs no lock.
	inUse atomic.Bool
}

type renewable struct {
	Timer

	renewedAt time.Time
}

// NewSet returns an empty set. now must be the clock whose readings Tick receives.
func NewSet(now func() time.Time) *Set {
	return &Set{queue: NewQueue(now), byName: map[string]*renewable{}}
}

// Reset removes all timers. The gap since the last tick does not count as a pause.
func (s *Set) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue.Reset()
	clear(s.byName)
	s.inUse.Store(false)
}

// Tick advances the clock. Call it more often than MaxTickGap.
func (s *Set) Tick(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue.Tick(now)
}

// Start starts a timer. If one with this name is already running, Start does nothing.
func (s *Set) Start(name string, timeout time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byName[name] == nil {
		s.byName[name] = &renewable{Timer: Timer{Name: name}}
		s.inUse.Store(true)
	}
	s.queue.Start(&s.byName[name].Timer, timeout)
}

// Replace starts a timer with its full timeout, in place of any timer with this name.
func (s *Set) Replace(name string, timeout time.Duration) {
	s.Remove(name)
	s.Start(name, timeout)
}

// Remove stops a timer, and frees its memory. An expired timer must be removed too.
func (s *Set) Remove(name string) {
	if !s.inUse.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.byName[name]; t != nil {
		s.queue.Stop(&t.Timer)
		delete(s.byName, name)
		s.inUse.Store(len(s.byName) > 0)
	}
}

// Renew gives a running timer its full timeout again. It returns false if no timer with this name runs.
func (s *Set) Renew(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.byName[name]
	if t == nil || !t.Running() {
		return false
	}
	t.renewedAt = s.queue.clock.now()
	s.queue.Restart(&t.Timer, t.renewedAt)
	return true
}

// RenewedAt returns the time of a timer's last renewal, even after its expiry. Without a renewal, it is zero.
func (s *Set) RenewedAt(name string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.byName[name]; t != nil {
		return t.renewedAt
	}
	return time.Time{}
}

// Remaining returns the time until a timer expires, or 0 if it is not running.
func (s *Set) Remaining(name string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.byName[name]; t != nil {
		return s.queue.Remaining(&t.Timer)
	}
	return 0
}

// UntilExpiry returns the time until the next timer expires, or limit if that is shorter.
func (s *Set) UntilExpiry(limit time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queue.UntilExpiry(limit)
}

// PopExpired yields the name of each expired timer once, oldest first. The caller may use the set meanwhile.
func (s *Set) PopExpired() iter.Seq[string] {
	return PopAll(func() (string, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.queue.PopExpired()
	})
}
