package ledger

import (
	"sync"
	"time"
)

// Witness is a Store that notices when its engine has lost entries, as a standby does that is promoted too early.
type RollbackReporter interface {
	// TakeRollback returns a loss that the term has not reported yet, or nil.
	TakeRollback() *Rollback
}

// Rollback reports that the engine has lost the entries after Kept, at least up to Lost.
type Rollback struct {
	Kept, Lost uint64
	// Since is when Kept was written, by the engine's or its leader's clock. It is nil if no entry is left.
	Since *time.Time
}

// History is what a store's head says about its entries.
type History struct {
	// Entry is the newest one with records.
	Entry uint64
	// The newest load found the entry Resumed, and went on from Began. No entry lies between them.
	Began, Resumed uint64
	ResumedAt      *time.Time
	// Missed is the newest entry that a replica has seen, and has later found missing.
	Missed uint64
}

func (h History) skips(entry uint64) bool { return h.Resumed < entry && entry < h.Began }

// RollbackDetector implements Witness. Each replica remembers the newest entry that it has seen. If the engine lacks
// that entry later, the replica records its number there. The leader then reports the rollback.
type RollbackDetector struct {
	mu     sync.Mutex
	newest uint64
	// unreported is Began of this replica's last load, until that has reported a rollback.
	unreported uint64
	rollback   *Rollback
}

// Saw notes an entry that was read or written, and returns the newest one so far.
func (d *RollbackDetector) Observe(entry uint64) (newest uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.newest = max(d.newest, entry)
	return d.newest
}

// BeginLoad precedes the write of a head with this Began.
func (d *RollbackDetector) BeginLoad(began uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unreported = began
	d.rollback = nil
}

// Compare calls recordMissed if a history lacks the entry seen, which Saw has returned before the history was read.
// It returns the history's Missed afterwards.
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

// TakeRollback implements Witness.
func (d *RollbackDetector) TakeRollback() *Rollback {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.rollback
	d.rollback = nil
	return r
}
