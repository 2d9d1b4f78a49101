package elector

import (
	"slices"
	"sync"
	"time"
)

// LeaseTimer lets a standby time a lease that the engine does not end. It never compares two machines' clocks: a lease
// lasts from when this replica first read its newest renewal.
type LeaseTimer struct {
	mu      sync.Mutex
	renewal []any
	since   time.Duration
}

// ExpiresAt returns the Elapsed at which a lease of the holder's length ends. Compare it with a reading from before the
// request that returned the renewal. If any of the renewal's values has changed, the lease begins again.
func (t *LeaseTimer) ExpiresAt(length time.Duration, renewal ...any) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Equal(renewal, t.renewal) {
		t.renewal = renewal
		t.since = Elapsed()
	}
	return t.since + length
}

// Restart is for a read that has failed. After an outage, the holder gets a whole lease to renew.
func (t *LeaseTimer) Restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.renewal = nil
}
