package kv

import (
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
)

// Timer lets a replica time a lease that the engine does not end. With a new client it starts anew: after an outage,
// the holder gets a whole lease to renew.
type Timer struct {
	mu            sync.Mutex
	client, value any
	since         time.Duration
}

// UnchangedSince returns the elector.Elapsed at which a client first read a value. Compare it with a reading from
// before the newest request. Both arguments must be comparable.
func (t *Timer) UnchangedSince(client, value any) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if client != t.client || value != t.value {
		t.client = client
		t.value = value
		t.since = elector.Elapsed()
	}
	return t.since
}
