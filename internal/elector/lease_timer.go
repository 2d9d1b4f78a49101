package elector

import (
	"slices"
	"sync"
	"time"
)

// LeaseTimer lets a standby decide when a lease has expired, for stores that do not expire leases themselves. It never
// compares two machines' clocks: a lease starts when this replica first reads its newest renewal.
type LeaseTimer struct {
	mu      sync.Mutex
	renewal []any
	since   time.Duration
}

// ExpiresAt returns when the lease expires, on the clock of Elapsed. The lease starts again whenever the renewal values
// differ from the last call's. Compare the result with a time taken before the renewal was read.
func (t *LeaseTimer) ExpiresAt(length time.Duration, renewal ...any) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Equal(renewal, t.renewal) {
		t.renewal = renewal
		t.since = Elapsed()
	}
	return t.since + length
}

// Restart starts the lease again. Call it after a failed read, so that the holder gets a whole lease to renew after an
// outage.
func (t *LeaseTimer) Restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.renewal = nil
}
