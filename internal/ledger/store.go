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

	"github.com/coordsvc/coordsvc/internal/state"
)

// Errors of a Store, and of Do.
var (
	// ErrDeposed: another replica leads, or led meanwhile. This call wrote nothing.
	ErrDeposed = errors.New("this replica does not lead")
	// ErrInDoubt: the term ended before the store said whether the entry is written. The next leader knows.
	ErrInDoubt = errors.New("the change may or may not be stored")
	// ErrUnavailable: whether the entry was written is not known. Append it again.
	ErrUnavailable = errors.New("the store is unavailable")
	// ErrTooLarge: the store takes no entry of that size. Later terms of this replica make smaller ones.
	ErrTooLarge = errors.New("the entry is too large")
	// ErrCorrupt: what is stored is damaged, or needs a newer version.
	ErrCorrupt = errors.New("the store cannot be used")
	// ErrBroken: a rule panicked. The change is refused, and the leader goes on.
	ErrBroken = errors.New("internal error")
	// ErrBusy: too many commands wait.
	ErrBusy = errors.New("too many changes at once")
)

// Store keeps what the entries led to: records by key, and the number of the newest entry. Only the writer uses it, one
// call at a time.
type Store interface {
	// Load reads every record as of one instant, for who leads, and a number that is at least the newest entry's, and
	// at least any that was given out before, over restores too.
	Load(ctx context.Context, session string) (records map[string][]byte, newest uint64, err error)
	// Append writes an entry, all of it or nothing, if the one before it is the newest and term leads. An entry that is
	// there already is no error: an answer that was lost costs one more call.
	Append(ctx context.Context, session string, e Entry) error
}

// Resumer is a Store whose Load skips numbers.
type Resumer interface {
	// Resumed is the newest entry that the last Load found; 0 for none. An earlier Load is no entry.
	Resumed() uint64
}

// Sizer is a Store that takes other than the usual entries.
type Sizer interface {
	EntrySize() EntrySize
}

// EntrySize is how large entries get.
type EntrySize = state.EntrySize

// LargeEntries is the size for a store without limits of its own.
const LargeEntries = state.LargeEntries

// Verifier is a Store that an operator can restore while the leader runs.
type Verifier interface {
	// Verify returns ErrDeposed if the newest entry is not this writer's. It writes nothing.
	Verify(ctx context.Context) error
}

// Scrubber is a Store that can erase what is left of overwritten values.
type Scrubber interface {
	Scrub() error
}

// Witness is a Store that notices when its engine has lost entries, as a standby does that is promoted too early.
type Witness interface {
	// TakeRollback returns a loss that the term has not reported yet, or nil.
	TakeRollback() *Rollback
}

// Rollback says that the entries after Kept are gone, up to Lost at least.
type Rollback struct {
	Kept, Lost uint64
	// Since is when Kept was written, by the engine's clock; nil if no entry is left.
	Since *time.Time
}

// What a usual entry holds at the most, keys included.
const (
	MostRecords = state.MostRecords
	MostBytes   = state.MostBytes
)

// NextNumber is the number that Load stores and returns: above the stored one, and at least the time in tenths of a
// millisecond since 2026. A restored backup knows nothing of what was given out since, but the clock has moved on
// faster than a store takes entries. The numbers stay below 2^53, so that JavaScript reads them exactly.
func NextNumber(stored uint64, now time.Time) uint64 {
	since := now.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	return max(stored+1, uint64(max(since, 0)/numberEvery))
}

const numberEvery = 100 * time.Microsecond

// Entry is one atomic change.
type Entry struct {
	Number uint64
	// Writes are values by key; nil deletes.
	Writes map[string][]byte
}

// Hash names an entry, and the term that wrote it.
func (e Entry) Hash(session string) string {
	h := sha256.New()
	h.Write(fmt.Appendf(nil, "%q %d\n", session, e.Number))
	for _, name := range slices.Sorted(maps.Keys(e.Writes)) {
		h.Write(fmt.Appendf(nil, "%q %t %d\n", name, e.Writes[name] == nil, len(e.Writes[name])))
		h.Write(e.Writes[name])
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
