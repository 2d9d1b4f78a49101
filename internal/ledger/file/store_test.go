package file

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/test/conformance"
)

func open(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(t.Context(), Options{Dir: dir})
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestConformance(t *testing.T) {
	t.Parallel()
	conformance.Ledger(t, func(t *testing.T) conformance.LedgerBackend {
		t.Helper()
		dir, terms := t.TempDir(), 0
		var last *Store
		return conformance.LedgerBackend{
			Open: func(t *testing.T) ledger.Store {
				t.Helper()
				if last != nil {
					require.NoError(t, last.Close())
				}
				last = open(t, dir)
				return last
			},
			Term: func(*testing.T) string { terms++; return strconv.Itoa(terms) },
			// Its lock on the directory is the fence between processes.
			OneClient: true,
		}
	})
}

// filled has a store with two records, closed again.
func filled(t *testing.T) (dir, database string) {
	t.Helper()
	dir = t.TempDir()
	s := open(t, dir)
	_, newest, err := s.Load(t.Context(), "1")
	require.NoError(t, err)
	for i, writes := range []map[string][]byte{{"a": []byte("first"), "b": []byte("second")}, {"a": []byte("third")}} {
		require.NoError(t, s.Append(t.Context(), "1", ledger.Entry{Number: newest + 1 + uint64(i), Writes: writes}))
	}
	require.NoError(t, s.Close())
	return dir, filepath.Join(dir, Database)
}

// refuses demands that a store is not read, and left as it is.
func refuses(t *testing.T, dir string, says ...string) {
	t.Helper()
	before, err := os.ReadFile(filepath.Join(dir, Database))
	require.NoError(t, err)
	s, err := Open(t.Context(), Options{Dir: dir, LockTimeout: time.Second})
	if err == nil {
		_, _, err = s.Load(t.Context(), "2")
		require.NoError(t, s.Close())
	}
	require.ErrorIs(t, err, ledger.ErrCorrupt)
	for _, part := range append(says, "restore a backup") {
		assert.ErrorContains(t, err, part)
	}
	after, err := os.ReadFile(filepath.Join(dir, Database))
	require.NoError(t, err)
	assert.Equal(t, before, after)
}

func TestLoad_ADamagedRecordIsRefusedAndLeftAsItIs(t *testing.T) {
	t.Parallel()
	for what, damage := range map[string]func(tx *bolt.Tx) error{
		"a record fails its checksum": func(tx *bolt.Tx) error {
			stored := append([]byte(nil), tx.Bucket(recordsBucket).Get([]byte("b"))...)
			stored[len(stored)-1] ^= 1
			return tx.Bucket(recordsBucket).Put([]byte("b"), stored)
		},
		"a record is gone": func(tx *bolt.Tx) error { return tx.Bucket(recordsBucket).Delete([]byte("b")) },
		"an old version came back": func(tx *bolt.Tx) error {
			return tx.Bucket(recordsBucket).Put([]byte("a"), encode([]byte("a"), 2, []byte("first")))
		},
		"a record stands under another key": func(tx *bolt.Tx) error {
			return tx.Bucket(recordsBucket).Put([]byte("c"), tx.Bucket(recordsBucket).Get([]byte("b")))
		},
		"earlier format": func(tx *bolt.Tx) error { return tx.DeleteBucket(headBucket) },
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			dir, database := filled(t)
			db, err := bolt.Open(database, 0o600, nil)
			require.NoError(t, err)
			require.NoError(t, db.Update(damage))
			require.NoError(t, db.Close())
			refuses(t, dir, database)
		})
	}
}

func TestOpen_ADamagedFileIsAnErrorAndNoCrash(t *testing.T) {
	t.Parallel()
	dir, database := filled(t)
	whole, err := os.ReadFile(database)
	require.NoError(t, err)
	for at := 2 * os.Getpagesize(); at < len(whole); at += 97 { // behind the two pages that bbolt checks itself
		damaged := append([]byte(nil), whole...)
		damaged[at] ^= 0xff
		require.NoError(t, os.WriteFile(database, damaged, 0o600))
		s, err := Open(t.Context(), Options{Dir: dir})
		if err != nil {
			continue
		}
		found, _, err := s.Load(t.Context(), "2")
		if err == nil {
			assert.Equal(t, map[string][]byte{"a": []byte("third"), "b": []byte("second")}, found, "byte %d", at)
		}
		_ = s.Close() // it may be beyond that
	}
}

func TestOpen_AFileThatIsCutShortIsRefusedAndLeftAsItIs(t *testing.T) {
	t.Parallel()
	for length, says := range map[int]string{0: "is empty", 100: "", 4 * os.Getpagesize(): "is cut short"} {
		dir, database := filled(t)
		require.NoError(t, os.Truncate(database, int64(length)))
		refuses(t, dir, database, says)
	}
}

func TestOpen_AMissingDatabaseIsNotReplacedByAnEmptyOne(t *testing.T) {
	t.Parallel()
	dir, database := filled(t)
	require.NoError(t, os.Remove(database))
	_, err := Open(t.Context(), Options{Dir: dir})
	require.ErrorIs(t, err, ErrMissing)
}

func TestOpen_OneProcessUsesADirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open(t, dir)
	_, err := Open(t.Context(), Options{Dir: dir, LockTimeout: time.Millisecond})
	require.ErrorIs(t, err, ErrInUse)
}

// An entry is stored when its bytes are on the disk: bbolt sees to that, unless it is told otherwise.
func TestAppend_EveryEntryIsSynced(t *testing.T) {
	t.Parallel()
	s, err := Open(t.Context(), Options{Dir: t.TempDir()})
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	assert.False(t, s.db.NoSync || s.db.NoGrowSync)
}

func TestLoadGoesOnAboveWhatARestoredBackupLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(30 * 365 * 24 * time.Hour) // the bubble begins in 2000
		dir, database := filled(t)
		backup, err := os.ReadFile(database)
		require.NoError(t, err)
		var last uint64
		for range 2 {
			s := open(t, dir)
			_, first, err := s.Load(t.Context(), "2")
			require.NoError(t, err)
			require.Greater(t, first, last)
			require.Less(t, first, uint64(1<<53))
			for last = first + 1; last < first+20; last++ {
				require.NoError(t, s.Append(t.Context(), "2", ledger.Entry{Number: last}))
				time.Sleep(time.Millisecond)
			}
			require.NoError(t, s.Close())
			require.NoError(t, os.WriteFile(database, backup, 0o600))
		}
	})
}

func TestCompactShrinksAFileThatIsMostlyFree(t *testing.T) {
	t.Parallel()
	dir, database := filled(t)
	s := open(t, dir)
	_, number, err := s.Load(t.Context(), "2")
	require.NoError(t, err)
	for _, value := range [][]byte{make([]byte, 20<<20), nil, []byte("afterwards")} {
		number++
		require.NoError(t, s.Append(t.Context(), "2",
			ledger.Entry{Number: number, Writes: map[string][]byte{"b": value}}))
		require.NoError(t, s.foldAll())
	}
	require.NoError(t, s.Close())
	info, err := os.Stat(database)
	require.NoError(t, err)
	assert.Less(t, info.Size(), int64(1<<20))
	found, _, err := open(t, dir).Load(t.Context(), "3")
	require.NoError(t, err)
	assert.Equal(t, map[string][]byte{"a": []byte("third"), "b": []byte("afterwards")}, found)
}

func TestCompactKeepsTheOldFileIfTheCopyFails(t *testing.T) {
	t.Parallel()
	dir, _ := filled(t)
	s := open(t, dir)
	_, number, err := s.Load(t.Context(), "2")
	require.NoError(t, err)
	// The open file stays writable, and no new one can be created, not even by root.
	elsewhere := filepath.Join(t.TempDir(), "moved")
	for i, value := range [][]byte{make([]byte, 20<<20), nil, []byte("afterwards")} {
		number++
		require.NoError(t, s.Append(t.Context(), "2",
			ledger.Entry{Number: number, Writes: map[string][]byte{"b": value}}))
		require.NoError(t, s.foldAll())
		if i == 0 {
			require.NoError(t, os.Rename(dir, elsewhere))
		}
	}
	require.NoError(t, s.Close())
	info, err := os.Stat(filepath.Join(elsewhere, "coordsvc.db"))
	require.NoError(t, err)
	assert.Greater(t, info.Size(), int64(20<<20))
	found, _, err := open(t, elsewhere).Load(t.Context(), "3")
	require.NoError(t, err)
	assert.Equal(t, map[string][]byte{"a": []byte("third"), "b": []byte("afterwards")}, found)
}

func TestAppendResumesAfterAFailedSync(t *testing.T) {
	t.Parallel()
	dir, _ := filled(t)
	s := open(t, dir)
	_, number, err := s.Load(t.Context(), "2")
	require.NoError(t, err)
	e := ledger.Entry{Number: number + 1, Writes: map[string][]byte{"b": nil}}
	s.dirUnsynced = true // the next write syncs the directory first
	require.NoError(t, os.Rename(dir, dir+".away"))
	require.ErrorIs(t, s.Append(t.Context(), "2", e), ledger.ErrUnavailable)
	require.NoError(t, os.Rename(dir+".away", dir))
	require.NoError(t, s.Append(t.Context(), "2", e))
	found, _, err := s.Load(t.Context(), "3")
	require.NoError(t, err)
	assert.Equal(t, map[string][]byte{"a": []byte("third")}, found)
}
