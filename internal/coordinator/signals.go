package coordinator

import (
	"context"
	"hash/crc32"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// signal wakes the requests that wait for a name. Names share a fixed number of slots, so that nothing has to be
// cleaned up. A collision only costs a needless look.
type signal struct {
	mu    sync.Mutex
	slots map[uint32]*wakeup
	// through is the newest event whose entry has been signalled.
	through Position
}

// wakeup is the next signal of one slot.
type wakeup struct {
	// fired is nil while no request waits.
	fired chan struct{}
	pace  *rate.Limiter
	// quiet is the signal's through at the moment of firing.
	quiet *Position
}

// The requests of one slot wake at this rate. A thousand at once would keep every core from the writer for 50 ms.
const wakesPerSecond, wakesAtOnce = 2000, 4

func (w wakeup) wait(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-w.fired:
		_ = w.pace.Wait(ctx) // a request that ends meanwhile answers at once
	}
}

func slot(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) % 4096 }

// on returns the next fire of name; for "", the next of any name. Call it before reading a view.
func (s *signal) on(name string) wakeup {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.slots == nil {
		s.slots = map[uint32]*wakeup{}
	}
	w := s.slots[slot(name)]
	if w == nil {
		w = &wakeup{pace: rate.NewLimiter(wakesPerSecond, wakesAtOnce)}
		s.slots[slot(name)] = w
	}
	if w.fired == nil {
		w.fired, w.quiet = make(chan struct{}), new(Position)
	}
	return *w
}

func (s *signal) fire(names ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range names {
		s.close(slot(name))
		s.close(slot(""))
	}
}

func (s *signal) fireAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := range s.slots {
		s.close(at)
	}
}

func (s *signal) close(at uint32) {
	if w := s.slots[at]; w != nil && w.fired != nil {
		*w.quiet = s.through
		close(w.fired)
		w.fired = nil
	}
}

func (s *signal) advance(through Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.through = through
}

// quietThrough returns the position up to which no event concerned the waiter of w.
func (s *signal) quietThrough(w wakeup) Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-w.fired:
		return *w.quiet
	default:
		return s.through
	}
}

// signals are named by group, those of elections by election.
type signals struct {
	handovers, events, elections, expiries signal
}

// wake wakes the requests that an entry concerns.
func (c *Coordinator) wake(d *state.Draft) {
	s := &c.signals
	s.handovers.fire(d.Handovers()...)
	s.elections.fire(d.WrittenElections()...)
	c.holds.wake(d.WrittenPeers()...)
	c.holds.wake(d.ChangedReplies()...)
	for _, group := range d.Redeclared() {
		c.holds.wake(c.holds.in(group)...)
	}
	for _, e := range d.Emitted() {
		s.events.fire(e.Group)
		if e.Type == model.EventAssignmentExpired {
			s.expiries.fire(e.Group)
		}
	}
	s.events.advance(c.Head())
}

// wakeAll is for a state that was read anew.
func (c *Coordinator) wakeAll() {
	c.signals.handovers.fireAll()
	c.signals.events.fireAll()
	c.signals.events.advance(Position{})
	c.signals.elections.fireAll()
}

// minWakeInterval is how often a waiting request reads at most: a mass event is many entries.
const minWakeInterval = 100 * time.Millisecond

// awaitChange waits for a signal, and at least for minWakeInterval.
func awaitChange(ctx context.Context, changed wakeup) {
	select {
	case <-ctx.Done():
	case <-time.After(minWakeInterval):
	}
	changed.wait(ctx)
}
