package file

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// Options configures Open.
type Options struct {
	// Dir is the data directory; it is made when absent.
	Dir string
	// LockTimeout is how long to wait for another process to release the directory. The default is 2 s.
	LockTimeout time.Duration
}

// Store implements ledger.Store.
type Store struct {
	dir     Directory
	db      *bolt.DB
	session string
	// resumed is the newest entry that the last load found.
	resumed uint64
	// dirUnsynced is true if the file was replaced, and the directory has not been synced since. compactFailed is true
	// if the last compaction has failed.
	dirUnsynced, compactFailed bool
	space                      space
	backlog                    backlog
}

var _ ledger.Store = (*Store)(nil)

// growthStep is the size by which the file grows. It is a quarter of bbolt's default, so that a small store has a small
// file.
const growthStep = 4 << 20

// Open opens the database in a directory. Its content is checked later, by Load.
func Open(ctx context.Context, o Options) (*Store, error) {
	if o.LockTimeout == 0 {
		o.LockTimeout = 2 * time.Second
	}
	dir, err := openDirectory(ctx, o.Dir, o.LockTimeout)
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir}
	if err = dir.Prepare(time.Now(), createEmpty); err == nil {
		s.db, err = openWhole(dir.Database(), o.LockTimeout)
		err = describeError(dir.Database(), err)
	}
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return s, nil
}

// describeError adds the database's path to an error, and advice if the database is damaged.
func describeError(path string, err error) error {
	switch {
	case errors.Is(err, errUnknownFormat):
		return fmt.Errorf("%s: %w", path, err)
	case errors.Is(err, ledger.ErrCorrupt):
		return fmt.Errorf("%s: %w; keep this file, and restore a backup into a new data directory", path, err)
	}
	return err
}

func openDatabase(path string, o bolt.Options) (db *bolt.DB, err error) {
	defer recoverFromCorruption(&err)() // a damaged page points anywhere
	o.FreelistType = bolt.FreelistMapType
	db, err = bolt.Open(path, 0o600, &o)
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, InUse(path)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ledger.ErrCorrupt, err)
	}
	db.AllocSize = growthStep
	return db, nil
}

// openWhole refuses a file that lacks some of its pages. bbolt would fill an empty one, and read beyond the end of any
// other.
func openWhole(path string, timeout time.Duration) (*bolt.DB, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() == 0 {
		return nil, fmt.Errorf("%w: the file is empty", ledger.ErrCorrupt)
	}
	db, err := openDatabase(path, bolt.Options{Timeout: timeout, ReadOnly: true})
	if err != nil {
		return nil, err
	}
	err = db.View(func(tx *bolt.Tx) error {
		if tx.Size() > info.Size() {
			return fmt.Errorf("%w: the file is cut short, and has %d of at least %d bytes", ledger.ErrCorrupt,
				info.Size(), tx.Size())
		}
		return nil
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return nil, err
	}
	return openDatabase(path, bolt.Options{Timeout: timeout})
}

// recoverFromCorruption turns the panics and memory faults that a corrupt file causes into an error, until the returned
// function is called.
func recoverFromCorruption(err *error) (end func()) {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		switch reason := recover().(type) {
		case nil:
		case runtime.Error: // its text would send the operator after a bug
			*err = fmt.Errorf("%w: one of its pages cannot be read", ledger.ErrCorrupt)
		default:
			*err = fmt.Errorf("%w: %v", ledger.ErrCorrupt, reason)
		}
	}
}

func createEmpty(path string) error {
	db, err := bolt.Open(path, 0o600, &bolt.Options{FreelistType: bolt.FreelistMapType})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, bucket := range [][]byte{recordsBucket, headBucket} {
			if _, err := tx.CreateBucket(bucket); err != nil {
				return err
			}
		}
		return head{}.put(tx)
	})
	return errors.Join(err, db.Sync(), db.Close())
}

// Load implements ledger.Store. It records the start of a term, so that the term's entry numbers are above all earlier
// ones.
func (s *Store) Load(_ context.Context, session string) (records map[string][]byte, newest uint64, err error) {
	defer func() { err = describeError(s.dir.Database(), err) }()
	defer recoverFromCorruption(&err)()
	var found head
	var logged backlog
	err = s.update(func(tx *bolt.Tx) error {
		if records, found, err = read(tx); err == nil {
			logged, err = readLog(tx, found)
		}
		if err != nil {
			return err
		}
		s.resumed = newestEntry(tx, found)
		found.number = ledger.NextNumber(found.number, time.Now())
		return errors.Join(found.put(tx), putLoad(tx, found.number, s.resumed))
	})
	if err != nil {
		return nil, 0, classify(err)
	}
	for key, v := range logged.unfolded {
		ledger.Overlay(records, key, v.value)
	}
	s.session, s.backlog = session, logged
	s.compactFailed = false
	s.compact(math.MaxInt64)
	return records, found.number, nil
}

// EntrySize implements ledger.Sizer.
func (*Store) EntrySize() ledger.EntrySize { return ledger.LargeEntries }

// Resumed implements ledger.Resumer.
func (s *Store) Resumed() uint64 { return s.resumed }

// read returns all records, and verifies their checksums.
func read(tx *bolt.Tx) (map[string][]byte, head, error) {
	want, err := headOf(tx)
	if err != nil {
		return nil, head{}, err
	}
	bucket := tx.Bucket(recordsBucket)
	if bucket == nil {
		return nil, head{}, fmt.Errorf("%w: it has no records", ledger.ErrCorrupt)
	}
	is := head{number: want.number, logged: want.logged}
	records := make(map[string][]byte, want.count)
	err = bucket.ForEach(func(key, stored []byte) error {
		number, value, err := decode(key, stored)
		if err != nil {
			return err
		}
		is.add(key, number)
		records[string(key)] = bytes.Clone(value)
		return nil
	})
	if err == nil && is != want {
		err = fmt.Errorf("%w: it holds %d records and not the %d that were written last", ledger.ErrCorrupt, is.count,
			want.count)
	}
	return records, want, err
}

// Append implements ledger.Store.
func (s *Store) Append(_ context.Context, session string, e ledger.Entry) (err error) {
	if session != s.session {
		return ledger.ErrDeposed
	}
	defer recoverFromCorruption(&err)()
	if s.backlog.isFoldDue() {
		s.backlog.beginFold()
	}
	writes := ledger.AppendWrites(nil, e.Writes)
	packed, folded := pack(e.Number, writes), 0
	err = s.update(func(tx *bolt.Tx) error {
		now, err := headOf(tx)
		switch {
		case err != nil:
			return err
		case now.number == e.Number && bytes.Equal(loggedEntry(tx, logKey(e.Number)), packed):
			return nil
		case now.number != e.Number-1:
			return ledger.ErrDeposed
		}
		if folded, err = s.backlog.foldSome(tx, &now, foldStep+len(writes)); err != nil {
			return err
		}
		if err := appendToLog(tx, &now, e.Number, packed); err != nil {
			return err
		}
		return now.put(tx)
	})
	if err == nil {
		s.backlog.confirm(folded)
		s.backlog.add(e)
		s.compact(maxLiveCompaction)
	}
	return classify(err)
}

// classify marks an error of the file system, such as a full disk, as temporary.
func classify(err error) error {
	if err == nil || errors.Is(err, ledger.ErrCorrupt) || errors.Is(err, ledger.ErrDeposed) {
		return err
	}
	return fmt.Errorf("%w: %w", ledger.ErrUnavailable, err)
}

// Close folds the log, and lets others open the directory.
func (s *Store) Close() error {
	err := s.foldAll()
	s.backlog = backlog{}
	return errors.Join(err, s.db.Close(), s.dir.Close())
}
