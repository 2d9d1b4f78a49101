package kubernetes

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
)

// compaction merges the stored parts of the log into one snapshot, in the background. It reads them from the API
// server, so it shares no memory with the writer.
type compaction struct {
	// replaces lists the parts that the snapshot replaces. floor is above all of their entry numbers.
	replaces []string
	floor    uint64
	// snapshot is nil until its parts are written.
	snapshot atomic.Pointer[[]string]
	cancel   context.CancelFunc
}

// needsCompaction reports whether the log has enough parts to compact it. The threshold grows with the snapshot, so
// that compactions cost a constant share of the writes.
func (h *head) needsCompaction() bool { return len(h.Parts) >= 32+2*h.SnapshotParts }

// apply returns h with the compacted parts replaced by the snapshot. It returns h unchanged until the snapshot is
// written.
func (c *compaction) apply(h head) head {
	if c == nil {
		return h
	}
	if snapshot := c.snapshot.Load(); snapshot != nil {
		h.Parts = slices.Concat(*snapshot, h.Parts[len(c.replaces):])
		h.SnapshotParts = len(*snapshot)
		h.Floor = c.floor
	}
	return h
}

// advanceCompaction is called after each stored entry. It starts a compaction if one is needed, and deletes replaced
// parts. ctx ends with the leader's term.
func (s *Store) advanceCompaction(ctx context.Context) {
	switch c := s.compaction; {
	case c == nil && s.head.needsCompaction():
		s.startCompaction(ctx)
	case c != nil && c.floor == s.head.Floor:
		s.stopCompaction()
	}
	// This also covers a leader that was killed before it deleted the parts.
	if floor := s.head.Floor; floor != s.deletedBelow {
		s.deletedBelow = floor
		s.background.Go(func() { s.deleteBelow(ctx, floor) })
	}
}

func (s *Store) startCompaction(ctx context.Context) {
	c := &compaction{replaces: s.head.Parts, floor: s.head.Number + 1}
	ctx, c.cancel = context.WithCancel(ctx)
	s.compaction = c
	s.background.Go(func() {
		retry := elector.NewBackOff()
		retry.MaxInterval = time.Minute
		for err := s.compact(ctx, c); err != nil && ctx.Err() == nil; err = s.compact(ctx, c) {
			if errors.Is(err, ledger.ErrCorrupt) {
				s.opts.Logger.Error("the store is damaged: run `coordsvc store backup` while this replica leads",
					"error", err)
			} else {
				s.opts.Logger.Warn("compaction failed, retrying", "error", err)
			}
			elector.Sleep(ctx, retry.NextBackOff())
		}
	})
}

func (s *Store) compact(ctx context.Context, c *compaction) error {
	records, err := s.readRecords(ctx, c.replaces, nil)
	if err != nil {
		return err
	}
	snapshot, err := s.writeParts(ctx, c.floor, ledger.AppendWrites(nil, records))
	if err == nil {
		c.snapshot.Store(&snapshot)
	}
	return err
}

func (s *Store) stopCompaction() {
	if s.compaction != nil {
		s.compaction.cancel()
		s.compaction = nil
	}
}
