package ledger

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Errors of a Store, and of Do.
var (
	// ErrDeposed means that another replica leads, or has led meanwhile. The call wrote nothing.
	ErrDeposed = errors.New("this replica does not lead")
	// ErrInDoubt means that the term ended before the store answered. The next leader finds the entry, or not.
	ErrInDoubt = errors.New("the change may or may not be stored")
	// ErrUnavailable means that the store did not answer, and may have written the entry. Append it again.
	ErrUnavailable = errors.New("the store is unavailable")
	// ErrRefused means that the store rejects a key or a value. The writer retries, as it does during an outage, so
	// that the service goes on as soon as an operator has lifted the store's restriction.
	ErrRefused = fmt.Errorf("%w, because it refuses the content of an entry", ErrUnavailable)
	// ErrTooLarge means that the store refuses an entry of that size. Later terms of this replica write smaller ones.
	ErrTooLarge = errors.New("the entry is too large")
	// ErrCorrupt means that the stored data is damaged, or needs a newer version.
	ErrCorrupt = errors.New("the store cannot be used")
	// ErrPanicked means that a command panicked. Its change is discarded, and the leader continues.
	ErrPanicked = errors.New("internal error")
	// ErrBusy means that the queue of commands is full.
	ErrBusy = errors.New("too many changes at once")
)

// Store keeps the current records by key, and the number of the newest entry. It keeps no log of entries. Only the
// writer calls it, one call at a time.
type Store interface {
	// Load begins the term of the session that holds the leader's lock. It returns all records as of one instant.
	// newest is at least the number of every earlier entry, even after a restore.
	Load(ctx context.Context, session string) (records map[string][]byte, newest uint64, err error)
	// Append writes an entry atomically. The session must still lead, and the entry must follow the newest one. If the
	// entry is stored already, Append returns nil, so the writer can repeat a call whose answer was lost.
	Append(ctx context.Context, session string, e Entry) error
}

// Resumer is a Store whose Load skips entry numbers, and which can tell where the last term really ended.
type Resumer interface {
	// Resumed returns the newest entry that the last Load found, or 0. A number that a Load skipped does not count.
	Resumed() uint64
}

// Sizer is a Store whose entries are smaller or larger than usual.
type Sizer interface {
	EntrySize() EntrySize
}

// EntrySize limits the records and bytes of one entry.
type EntrySize = state.EntrySize

// LargeEntries is the size for a store without limits of its own.
const LargeEntries = state.LargeEntries

// RateLimited is a Store that limits its write rate.
type RateLimited interface {
	// CostOf returns how much of the rate limit's time a write of that size uses up.
	CostOf(bytes int) time.Duration
}

// Verifier is a Store that can check whether it was restored from a backup while the leader runs.
type Verifier interface {
	// VerifyHead returns ErrDeposed if the newest entry is not this writer's. It writes nothing.
	VerifyHead(ctx context.Context) error
}

// Inspector is a Store that can report dangerous settings of its server, and how full the server is.
type Inspector interface {
	// Caution describes a dangerous setting and how to fix it, or returns "". It is safe for concurrent use.
	Caution() string
	// Forgets reports whether an ordinary restart of the server loses confirmed changes. It is safe for concurrent use.
	Forgets() bool
	// Fill returns the latest measurement of the server's used space. It is safe for concurrent use.
	Fill() model.Fill
}

// Scrubber is a Store that can erase the remains of overwritten values.
type Scrubber interface {
	Scrub() error
}

// The default limits of one entry. MaxBytes includes the keys.
const (
	MaxRecords = state.MaxRecords
	MaxBytes   = state.MaxBytes
)

// NextNumber returns the entry number at which a new term starts. It is above the stored number, and at least the time
// in tenths of a millisecond since 2026. So numbers never repeat after a backup is restored, because that time grows
// faster than a store can write entries. The numbers stay below 2^53, so that JavaScript reads them exactly.
func NextNumber(stored uint64, now time.Time) uint64 {
	since := now.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	return max(stored+1, uint64(max(since, 0)/numberEvery))
}

const numberEvery = 100 * time.Microsecond

// Entry is one atomic change.
type Entry struct {
	Number uint64
	// Writes has the new values by key. A nil value deletes its key.
	Writes map[string][]byte
}

// Hash identifies an entry together with the session that wrote it.
func (e Entry) Hash(session string) string {
	h := sha256.New()
	h.Write(fmt.Appendf(nil, "%q %d\n", session, e.Number))
	for _, name := range slices.Sorted(maps.Keys(e.Writes)) {
		h.Write(fmt.Appendf(nil, "%q %t %d\n", name, e.Writes[name] == nil, len(e.Writes[name])))
		h.Write(e.Writes[name])
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
