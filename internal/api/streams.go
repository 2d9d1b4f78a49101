package api

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// streamTracker tracks the open event streams, or the waiting long polls, so that they can be limited, counted and
// ended.
type streamTracker struct {
	limit int
	term  func() context.Context
	full  error // the error for a request beyond the limit

	mu       sync.Mutex
	next     uint64
	open     map[uint64]trackedStream
	perGroup map[string]int
	cut      uint64
}

type trackedStream struct {
	group  string
	cancel context.CancelFunc
}

func newStreamTracker(limit int, full error, term func() context.Context) *streamTracker {
	return &streamTracker{
		limit:    limit,
		full:     full,
		term:     term,
		open:     map[uint64]trackedStream{},
		perGroup: map[string]int{},
	}
}

// join registers a stream, and the caller must call leave when it ends. A stream without a group counts against the
// caller's team.
func (s *streamTracker) join(ctx context.Context, group string) (_ context.Context, leave func(), err error) {
	group = cmp.Or(group, auth.TeamOf(ctx).String())
	s.mu.Lock()
	defer s.mu.Unlock()
	term := s.term()
	switch {
	case term.Err() != nil:
		return nil, nil, errStopping
	case len(s.open) >= s.limit && !s.makeRoom(group):
		return nil, nil, fmt.Errorf("%w: %d are open", s.full, len(s.open))
	}
	ctx, cancel := context.WithCancel(ctx)
	unwatch := context.AfterFunc(term, cancel)
	id := s.next
	s.next++
	s.open[id] = trackedStream{group, cancel}
	s.perGroup[group]++
	return ctx, func() {
		unwatch()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.remove(id)
	}, nil
}

// makeRoom ends the newest stream of the group that has the most, unless that would leave it with fewer than the given
// group. So one group may use the whole limit, but cannot lock out another.
func (s *streamTracker) makeRoom(group string) bool {
	var newest uint64
	largest := 0
	for id, m := range s.open {
		if n := s.perGroup[m.group]; n > largest || n == largest && id > newest {
			newest = id
			largest = n
		}
	}
	if largest <= s.perGroup[group]+1 {
		return false
	}
	s.remove(newest)
	return true
}

func (s *streamTracker) remove(id uint64) {
	m, open := s.open[id]
	if !open {
		return
	}
	m.cancel()
	delete(s.open, id)
	s.perGroup[m.group]--
	if s.perGroup[m.group] == 0 {
		delete(s.perGroup, m.group)
	}
}

func (s *streamTracker) countCut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cut++
}

func (s *streamTracker) counts() (open int, cut uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.open), s.cut
}
