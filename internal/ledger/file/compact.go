package file

import (
	"time"

	bolt "go.etcd.io/bbolt"
)

const (
	// minFreeToCompact is the free space in bytes below which the file is not compacted.
	minFreeToCompact = 16 << 20
	// maxLiveCompaction is the most live data, in bytes, that is copied while requests wait. A file with more is
	// compacted only when a term begins.
	maxLiveCompaction = 32 << 20
)

// compact replaces a file that is three quarters free by a copy, if at most limit bytes are in use. bbolt never shrinks
// a file, and writes the list of its free pages with every commit. After a failure, such as a full disk, the old file
// stays in use until the next term.
func (s *Store) compact(limit int64) {
	free := int64(s.db.Stats().FreeAlloc)
	size := int64(0)
	if s.compactFailed || free < minFreeToCompact ||
		s.db.View(func(tx *bolt.Tx) error { size = tx.Size(); return nil }) != nil {
		return
	}
	if used := size - free; used > limit || 3*used > free {
		return
	}
	s.compactFailed = s.rewrite() != nil
}

// Scrub erases overwritten values from the log and from free pages. It implements ledger.Scrubber.
func (s *Store) Scrub() error {
	if err := s.foldAll(); err != nil {
		return err
	}
	return s.rewrite()
}

// rewrite replaces the file by a copy without free pages.
func (s *Store) rewrite() error {
	var smaller *bolt.DB
	err := s.dir.Replace(func(path string) (err error) {
		if smaller, err = openDatabase(path, bolt.Options{Timeout: time.Second}); err != nil {
			return err
		}
		return bolt.Compact(smaller, s.db, maxLiveCompaction)
	})
	unused := smaller
	if err == nil {
		unused = s.db
		s.db = smaller
		s.dirUnsynced = true
	}
	if unused != nil {
		_ = unused.Close() // its file is removed already
	}
	return err
}

// update runs a write transaction. If a compaction has replaced the file, it also syncs the directory, so that a crash
// cannot bring the old file back.
func (s *Store) update(change func(*bolt.Tx) error) error {
	if s.dirUnsynced {
		if err := s.dir.Sync(); err != nil {
			return err
		}
		s.dirUnsynced = false
	}
	return s.db.Update(change)
}
