package monitor

import (
	"maps"
	"slices"
	"sync"
)

// nameSet collects names from many goroutines until the writer takes them.
type nameSet struct {
	mu  sync.Mutex
	set map[string]struct{}
}

func (s *nameSet) add(more ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.set == nil {
		s.set = map[string]struct{}{}
	}
	for _, name := range more {
		s.set[name] = struct{}{}
	}
}

// take empties the set, and returns its names in sorted order.
func (s *nameSet) take() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := slices.Sorted(maps.Keys(s.set))
	clear(s.set)
	return taken
}
