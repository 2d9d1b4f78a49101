package file

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

const (
	// A fold is due when foldFactor times as many bytes have been logged as it would write, and at least minLogged.
	// maxLogged and maxEntries limit the memory, the file and the time to load it.
	foldFactor           = 4
	minLogged, maxLogged = 4 << 20, 128 << 20
	maxEntries           = 2000
	// foldStep is how many bytes of records one entry folds, besides as many as it writes itself.
	foldStep = 1 << 20
)

// version is a record's value, and the entry that wrote it. A nil value is a deletion.
type version struct {
	number uint64
	value  []byte
}

// backlog is what the log has and the records lack. A failed transaction changes nothing in unfolded.
type backlog struct {
	unfolded      map[string]version
	unfoldedBytes int
	// newest is the number of the last entry that was added, or 0 if the log is empty.
	newest uint64
	// loggedBytes and entries count what was logged since the last fold began.
	loggedBytes, entries int
	// folding has the sorted keys that the current fold has yet to write. That fold covers the entries up to foldsUpTo.
	folding   []string
	foldsUpTo uint64
}

func (b *backlog) add(e ledger.Entry) {
	if b.unfolded == nil {
		b.unfolded = map[string]version{}
	}
	for key, value := range e.Writes {
		b.forget(key)
		b.unfolded[key] = version{e.Number, value}
		b.unfoldedBytes += len(key) + len(value)
		b.loggedBytes += len(key) + len(value)
	}
	b.newest = e.Number
	b.entries++
}

func (b *backlog) forget(key string) {
	if old, known := b.unfolded[key]; known {
		b.unfoldedBytes -= len(key) + len(old.value)
		delete(b.unfolded, key)
	}
}

func (b *backlog) isFoldDue() bool {
	enough := min(max(minLogged, foldFactor*b.unfoldedBytes), maxLogged)
	return b.foldsUpTo == 0 && (b.loggedBytes >= enough || b.entries >= maxEntries)
}

func (b *backlog) beginFold() {
	b.folding, b.foldsUpTo = slices.Sorted(maps.Keys(b.unfolded)), b.newest
	b.loggedBytes, b.entries = 0, 0
}

// foldSome writes the next records of the current fold, and returns their number. After the last, it trims the log.
func (b *backlog) foldSome(tx *bolt.Tx, h *head, budget int) (folded int, err error) {
	if b.foldsUpTo == 0 {
		return 0, nil
	}
	for _, key := range b.folding {
		if budget <= 0 {
			return folded, nil
		}
		if err := putRecord(tx, h, []byte(key), b.unfolded[key]); err != nil {
			return 0, err
		}
		budget -= len(key) + len(b.unfolded[key].value)
		folded++
	}
	return folded, trimLog(tx, h, b.foldsUpTo)
}

// confirm takes the result of foldSome, once that is on the disk.
func (b *backlog) confirm(folded int) {
	for _, key := range b.folding[:folded] {
		b.forget(key)
	}
	b.folding = b.folding[folded:]
	if len(b.folding) == 0 {
		b.folding, b.foldsUpTo = nil, 0
	}
}

// foldAll empties the log.
func (s *Store) foldAll() (err error) {
	if s.backlog.newest == 0 {
		return nil
	}
	defer recoverFromCorruption(&err)()
	err = s.update(func(tx *bolt.Tx) error {
		now, err := headOf(tx)
		if err != nil {
			return err
		}
		// The file is read again, because an Append that has failed may have been stored nevertheless.
		whole, err := readLog(tx, now)
		if err != nil {
			return err
		}
		whole.beginFold()
		if _, err := whole.foldSome(tx, &now, math.MaxInt); err != nil {
			return err
		}
		return now.put(tx)
	})
	if err != nil {
		return fmt.Errorf("fold the log of %s: %w", s.dir.Database(), err)
	}
	s.backlog = backlog{}
	return nil
}

// Fold does for the data directory of a service that has crashed what Close would have done.
func Fold(ctx context.Context, dir string) error {
	s, err := Open(ctx, Options{Dir: dir})
	if err != nil {
		return err
	}
	_, _, err = s.Load(ctx, "fold")
	return errors.Join(err, s.Close())
}
