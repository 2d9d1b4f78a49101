package query

import (
	"context"
	"hash/crc32"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// signal wakes the requests that wait for a change of a name, such as a group. Names are hashed into a fixed number of
// slots, so nothing needs cleaning up. A collision only causes a needless read.
type signal struct {
	mu    sync.Mutex
	slots map[uint32]*wakeup
	// through is the position of the newest event for which the waiting requests have been woken.
	through Position
}

// wakeup is the next notification of one slot, which requests can wait for.
type wakeup struct {
	// fired is closed by the notification. It is nil while no request is waiting.
	fired chan struct{}
	pace  *rate.Limiter
	// quiet is the journal's position just before these requests were woken. They may skip all events up to it.
	quiet *Position
}

// The requests of one slot are woken at this rate. Waking a thousand at once would take all cores from the writer for
// 50 ms.
const (
	wakesPerSecond = 2000
	wakesAtOnce    = 4
)

func (w wakeup) wait(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-w.fired:
		_ = w.pace.Wait(ctx) // if ctx ends meanwhile, respond at once
	}
}

func slot(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) % 4096 }

// on returns the wakeup for the next change of a name, or of any name for "". Call it before reading the state, so that
// no change is missed.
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
		w.quiet = new(Position)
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

// quietThrough returns the position in the journal up to which no event was relevant to the request that waits for w.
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

// signals has one signal for each kind of waiting read. Their names are groups, except that elections uses election
// names.
type signals struct {
	takeovers, events, elections, expiries, owners signal
}

// minWakeInterval limits how often a waiting request reads again, because a mass failure stores many ledger entries in
// a row.
const minWakeInterval = 100 * time.Millisecond

// awaitChange waits for a wakeup, but for at least minWakeInterval. It returns early if ctx ends.
func awaitChange(ctx context.Context, changed wakeup) {
	select {
	case <-ctx.Done():
	case <-time.After(minWakeInterval):
	}
	changed.wait(ctx)
}

// Wake wakes the waiting reads that a stored ledger entry affects.
func (rd *Reader) Wake(d *state.Draft) {
	s := &rd.signals
	s.takeovers.fire(d.TakeoverGroups()...)
	rd.owners.recordChanges(d)
	s.owners.fire(d.ChangedOwnerMaps()...)
	s.elections.fire(d.WrittenElections()...)
	for _, e := range d.Emitted() {
		s.events.fire(e.Group)
		if e.Type == model.EventAssignmentExpired {
			s.expiries.fire(e.Group)
		}
	}
	s.events.advance(rd.Head())
}

// WakeAll wakes all waiting reads. Call it after the state was loaded from the store.
func (rd *Reader) WakeAll() {
	rd.signals.takeovers.fireAll()
	rd.signals.events.fireAll()
	rd.signals.events.advance(Position{})
	rd.signals.elections.fireAll()
	rd.owners.reset()
	rd.signals.owners.fireAll()
}

// NextExpiry returns a function that waits until an assignment expires after this call, or until its ctx ends.
func (rd *Reader) NextExpiry() (wait func(context.Context)) {
	expired := rd.signals.expiries.on("")
	return func(ctx context.Context) { awaitChange(ctx, expired) }
}
