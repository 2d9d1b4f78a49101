package crowd

import (
	"slices"
	"sync"
	"time"
)

// Tally records when the subscriptions of a group start and stop. It is safe for concurrent use.
type Tally struct {
	mu      sync.Mutex
	owners  map[string]int
	stopped map[string]time.Time
	moves   Moves
}

// Moves is what has happened to a group's subscriptions.
type Moves struct {
	// Starts counts all starts, and Overlaps those of a subscription that was still running elsewhere.
	Starts, Overlaps int
	// Gaps are the times from a stop to the next start, the shortest first.
	Gaps []time.Duration
}

// Gap returns a percentile of the gaps.
func (m Moves) Gap(percentile int) time.Duration { return m.Gaps[(len(m.Gaps)-1)*percentile/100] }

// NewTally returns a Tally in which nothing runs.
func NewTally() *Tally { return &Tally{owners: map[string]int{}, stopped: map[string]time.Time{}} }

// Start records that a worker has started a subscription.
func (t *Tally) Start(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.moves.Starts++
	t.owners[name]++
	if t.owners[name] > 1 {
		t.moves.Overlaps++
	} else if at, ranBefore := t.stopped[name]; ranBefore {
		t.moves.Gaps = append(t.moves.Gaps, time.Since(at))
	}
}

// Stop records that a worker has stopped a subscription.
func (t *Tally) Stop(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped[name] = time.Now()
	t.owners[name]--
	if t.owners[name] == 0 {
		delete(t.owners, name)
	}
}

// Running counts the subscriptions that have an owner.
func (t *Tally) Running() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.owners)
}

// Take returns the moves since the previous call.
func (t *Tally) Take() Moves {
	t.mu.Lock()
	defer t.mu.Unlock()
	moves := t.moves
	t.moves = Moves{}
	slices.Sort(moves.Gaps)
	return moves
}
