package ratelimit

import (
	"sync"
	"time"
)

// generationSize is the number of buckets that a table holds before it starts to evict the oldest.
const generationSize = 1 << 15

// rate allows burst requests at once, and perSecond on average.
type rate struct{ perSecond, burst int }

// budgets is a table of token buckets. Each is one number, the time at which it is full again. A heartbeat then
// allocates nothing, however many workers there are.
type budgets struct {
	mu sync.Mutex
	// newer takes all writes. When it is full, it replaces older.
	newer, older map[uint64]time.Duration
}

func newBudgets() *budgets {
	return &budgets{newer: map[uint64]time.Duration{}, older: map[uint64]time.Duration{}}
}

func (b *budgets) find(key uint64) (fullAt time.Duration, found bool) {
	if fullAt, found := b.newer[key]; found {
		return fullAt, true
	}
	fullAt, found = b.older[key]
	return fullAt, found
}

func (b *budgets) has(key uint64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, found := b.find(key)
	return found
}

// take spends one request and returns 0, or returns how long the caller must wait. A refusal spends nothing.
func (b *budgets) take(key uint64, r rate, now time.Duration) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	cost := time.Second / time.Duration(r.perSecond)
	fullAt, _ := b.find(key)
	fullAt = max(fullAt, now) + cost
	if wait := fullAt - now - cost*time.Duration(r.burst); wait > 0 {
		return wait
	}
	if len(b.newer) >= generationSize {
		clear(b.older)
		b.newer, b.older = b.older, b.newer
	}
	b.newer[key] = fullAt
	return 0
}
