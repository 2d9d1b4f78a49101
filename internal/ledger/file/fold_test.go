package file

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// crashed returns a directory with what a crash of an open store would leave.
func crashed(t *testing.T, s *Store) (dir string) {
	t.Helper()
	dir = t.TempDir()
	whole, err := os.ReadFile(s.dir.Database())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, Database), whole, 0o600))
	return dir
}

func TestAppend_FoldsKeepTheLogShort(t *testing.T) {
	t.Parallel()
	s := open(t, t.TempDir())
	s.db.NoSync = true
	_, number, err := s.Load(t.Context(), "1")
	require.NoError(t, err)
	for range maxEntries + 10 {
		number++
		require.NoError(t, s.Append(t.Context(), "1", ledger.Entry{Number: number}))
	}
	require.NoError(t, s.db.View(func(tx *bolt.Tx) error {
		assert.Len(t, loggedKeys(tx), 10)
		return nil
	}))
}

// withLog returns a directory whose file has two records, and a log that changes one and deletes the other.
func withLog(t *testing.T) (dir string) {
	t.Helper()
	dir, _ = filled(t)
	s := open(t, dir)
	_, number, err := s.Load(t.Context(), "2")
	require.NoError(t, err)
	for _, writes := range []map[string][]byte{{"a": []byte("fourth")}, {"b": nil}} {
		number++
		require.NoError(t, s.Append(t.Context(), "2", ledger.Entry{Number: number, Writes: writes}))
	}
	return crashed(t, s)
}

func TestFold_LeavesOnlyRecords(t *testing.T) {
	t.Parallel()
	dir := withLog(t)
	require.NoError(t, Fold(t.Context(), dir))
	require.NoError(t, open(t, dir).db.View(func(tx *bolt.Tx) error {
		records, h, err := read(tx)
		assert.Equal(t, map[string][]byte{"a": []byte("fourth")}, records)
		assert.Zero(t, h.logged)
		return err
	}))
}

func TestLoad_ADamagedLogIsRefusedAndLeftAsItIs(t *testing.T) {
	t.Parallel()
	for what, damage := range map[string]func(tx *bolt.Tx, key []byte) error{
		"an entry is gone": func(tx *bolt.Tx, key []byte) error { return tx.Bucket(logBucket).DeleteBucket(key) },
		"the log is gone":  func(tx *bolt.Tx, _ []byte) error { return tx.DeleteBucket(logBucket) },
		"an entry fails its checksum": func(tx *bolt.Tx, key []byte) error {
			return tx.Bucket(logBucket).Bucket(key).Put(writesKey, append(bytes.Clone(loggedEntry(tx, key)), 0))
		},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			dir := withLog(t)
			db, err := bolt.Open(filepath.Join(dir, Database), 0o600, nil)
			require.NoError(t, err)
			require.NoError(t, db.Update(func(tx *bolt.Tx) error { return damage(tx, loggedKeys(tx)[0]) }))
			require.NoError(t, db.Close())
			refuses(t, dir)
		})
	}
}
