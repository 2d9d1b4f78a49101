package ledger

import (
	"sync"
	"time"
)

// RollbackReporter is a Store that can detect that its database has lost entries, for example after a failover to a
// lagging standby.
type RollbackReporter interface {
	// TakeRollback returns a rollback that has not been reported yet, or nil.
	TakeRollback() *Rollback
}

// Rollback describes lost entries: those with numbers after Kept, at least up to Lost.
type Rollback struct {
	Kept, Lost uint64
	// Since is when the entry Kept was written. It is nil if all entries were lost.
	Since *time.Time
}

// History describes which entry numbers a store has, as read from its head (the record that describes the newest
// entry).
type History struct {
	// Entry is the number of the newest entry that wrote records.
	Entry uint64
	// The last Load found the entry number Resumed, and skipped ahead to the number Began. No entry lies between them.
	Began, Resumed uint64
	ResumedAt      *time.Time
	// Missed is the newest entry that a replica has seen, and has later found missing.
	Missed uint64
}

func (h History) skips(entry uint64) bool { return h.Resumed < entry && entry < h.Began }

// RollbackDetector implements RollbackReporter. Each replica remembers the newest entry that it has seen. If the
// database lacks that entry later, the replica writes its number to the database, and the leader then reports the
// rollback.
type RollbackDetector struct {
	mu     sync.Mutex
	newest uint64
	// unreported is History.Began of this replica's last Load. It is reset once a rollback has been reported for that
	// Load.
	unreported uint64
	rollback   *Rollback
}

// Observe records the number of an entry that was read or written, and returns the highest one so far.
func (d *RollbackDetector) Observe(entry uint64) (newest uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.newest = max(d.newest, entry)
	return d.newest
}

// BeginLoad must be called before Load writes a head whose History.Began is began.
func (d *RollbackDetector) BeginLoad(began uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unreported = began
	d.rollback = nil
}

// Compare checks that the store's history still includes the entry number seen, and calls recordMissed if it does not.
// The caller must get seen from Observe before it reads the history. Compare returns the updated History.Missed.
func (d *RollbackDetector) Compare(h History, seen uint64, recordMissed func() error) (missed uint64, _ error) {
	if h.Missed < seen && (h.Entry < seen || h.skips(seen)) {
		if err := recordMissed(); err != nil {
			return 0, err
		}
		h.Missed = seen
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.newest = max(d.newest, h.Entry)
	if h.Began == d.unreported && h.skips(h.Missed) {
		d.unreported = 0
		d.rollback = &Rollback{Kept: h.Resumed, Lost: h.Missed, Since: h.ResumedAt}
	}
	return h.Missed, nil
}

// TakeRollback implements RollbackReporter.
func (d *RollbackDetector) TakeRollback() *Rollback {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.rollback
	d.rollback = nil
	return r
}
