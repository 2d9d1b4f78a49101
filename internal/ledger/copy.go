package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// copyInProgressKey is the key of a record that marks an unfinished copy.
const copyInProgressKey = "copying"

// Errors of Copy.
var (
	ErrEmpty    = errors.New("the source holds nothing")
	ErrNotEmpty = errors.New("the target holds data")
)

// CopySide is the source or the target of a copy: a store, and the session that holds its leader lock.
type CopySide struct {
	Store   Store
	Session string
	// Keys encrypt the secrets that Copy would otherwise write to this store in clear.
	Keys seal.Keys
	// Audit is a record that Copy adds to this store; nil for none.
	Audit *state.AuditRecord
}

// Copy copies all records from one store to another, and returns their number. The target's entry numbers continue
// above the source's. If the copy is interrupted, no leader starts on the target. If the source is a backup, the
// target's checkpoints are kept as former values.
func Copy(ctx context.Context, from, to CopySide, replace bool) (int, error) {
	records, last, err := from.Store.Load(ctx, from.Session)
	if err = cmp.Or(err, checkCopyComplete(records)); err != nil {
		return 0, fmt.Errorf("read the source: %w", err)
	}
	old, number, err := to.Store.Load(ctx, to.Session)
	_, interrupted := old[copyInProgressKey]
	switch {
	case err != nil:
		return 0, fmt.Errorf("read the target: %w", err)
	case len(records) == 0:
		return 0, ErrEmpty
	case len(old) > 0 && !interrupted && !replace:
		return 0, ErrNotEmpty
	case number+1 < last: // entry numbers normally follow this machine's clock, but the source is ahead of it
		return 0, fmt.Errorf("this machine's clock is %v behind the source's last leader, so tokens would repeat",
			time.Duration(last-number)*numberEvery)
	}
	if source, skips := from.Store.(Resumer); skips {
		_, restored := source.(*Backup)
		gap := state.SkippedRange{LastStored: source.Resumed(), LastSkipped: number}
		if err := state.AddGap(records, gap, restored); err != nil {
			return 0, fmt.Errorf("read the source: %w", err)
		}
	}
	if to.Audit != nil {
		state.AddAudit(records, number+1, *to.Audit)
	}
	if err := state.SealRecords(records, to.Keys); err != nil {
		return 0, fmt.Errorf("read the source: %w", err)
	}
	var kept map[string][]byte
	if _, restores := from.Store.(*Backup); restores && len(old) > 0 {
		kept = placement.KeepReplaced(records, old, time.Now())
	}
	for key := range old {
		old[key] = nil
	}
	delete(old, copyInProgressKey)
	maps.Copy(old, records)
	for key := range kept {
		delete(old, key)
	}
	// The former checkpoint values are written first, so that an interruption cannot lose them.
	entries := slices.Concat(
		[]map[string][]byte{{copyInProgressKey: {1}}},
		splitIntoEntries(kept, to.Store),
		splitIntoEntries(old, to.Store),
		[]map[string][]byte{{copyInProgressKey: nil}},
	)
	for _, writes := range entries {
		number++
		if err := to.Store.Append(ctx, to.Session, Entry{Number: number, Writes: writes}); err != nil {
			return 0, fmt.Errorf("write to the target: %w", err)
		}
	}
	return len(records), nil
}

// checkCopyComplete returns an error if the records are those of an interrupted copy.
func checkCopyComplete(records map[string][]byte) error {
	if _, interrupted := records[copyInProgressKey]; interrupted {
		return fmt.Errorf("%w: a copy into it was interrupted; run `coordsvc store copy` or `restore` again", ErrCorrupt)
	}
	return nil
}

// splitIntoEntries divides writes into entries that are small enough for the store. Consul before 1.14 accepts only
// half of the usual size.
func splitIntoEntries(writes map[string][]byte, to Store) (entries []map[string][]byte) {
	records, bytes := MaxRecords/2-1, MaxBytes/2
	if store, sized := to.(Sizer); sized && store.EntrySize() == LargeEntries {
		records, bytes = 1000, 1<<20
	}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(writes)) {
		n := len(key) + len(writes[key])
		size += n
		if len(entries) == 0 || len(entries[len(entries)-1]) == records || size > bytes {
			entries = append(entries, map[string][]byte{})
			size = n
		}
		entries[len(entries)-1][key] = writes[key]
	}
	return entries
}
