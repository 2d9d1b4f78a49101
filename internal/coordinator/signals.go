package coordinator

import (
	"context"
	"hash/crc32"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// signal wakes the requests that wait for a name. Names share a fixed number of slots, so that nothing has to be
// cleaned up. A collision only costs a needless look.
type signal struct {
	mu    sync.Mutex
	slots map[uint32]*wakeup
}

// wakeup is the next signal of one slot.
type wakeup struct {
	// fired is nil while no request waits.
	fired chan struct{}
	pace  *rate.Limiter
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
		w.fired = make(chan struct{})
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
		close(w.fired)
		w.fired = nil
	}
}

// signals are named by group, those of elections by election.
type signals struct {
	handovers, events, elections, expiries signal
	// replaced is the share of the journal that was written since every stream was last woken.
	replaced float64
}

// wake wakes the requests that an entry concerns.
func (c *Coordinator) wake(d *state.Draft) {
	s, size := &c.signals, c.opts.JournalSize
	s.handovers.fire(d.Handovers()...)
	s.elections.fire(d.Elected()...)
	for _, e := range d.Emitted() {
		s.events.fire(e.Group)
		s.replaced += max(1/float64(size), float64(len(e.JSON))/float64(rules.ByteBudget(size)))
		if e.Type == coordination.EventAssignmentExpired {
			s.expiries.fire(e.Group)
		}
	}
	// The stream of a quiet group must move on too, or its position would leave the journal and look like a gap.
	if s.replaced >= 0.125 {
		s.replaced = 0
		s.events.fireAll()
	}
}

// wakeAll is for a state that was read anew.
func (c *Coordinator) wakeAll() {
	c.signals.handovers.fireAll()
	c.signals.events.fireAll()
	c.signals.elections.fireAll()
}

// lookAgain is how often a waiting request reads at most: a mass event is many entries.
const lookAgain = 100 * time.Millisecond

// awaitChange waits for a signal, and at least for lookAgain. After a quiet time it returns with the first change.
func awaitChange(ctx context.Context, changed wakeup) {
	select {
	case <-ctx.Done():
	case <-time.After(lookAgain):
	}
	changed.wait(ctx)
}
