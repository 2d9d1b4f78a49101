package kv

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"sync"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

// witness is what a replica remembers of the engine.
type witness struct {
	mu sync.Mutex
	// entry and number are the highest of the heads that were read or written.
	entry, number uint64
	// unreported is Began of this replica's last load, until that has reported a rollback.
	unreported uint64
	rollback   *ledger.Rollback
	caution    string
	fill       model.Fill
}

// see notes a head, and returns the highest values so far.
func (w *witness) see(h head) (entry, number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.entry = max(w.entry, h.Entry)
	w.number = max(w.number, h.Number)
	return w.entry, w.number
}

func (w *witness) begin(number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unreported = number
	w.rollback = nil
}

// TakeRollback implements ledger.Witness.
func (w *witness) TakeRollback() *ledger.Rollback {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.rollback
	w.rollback = nil
	return r
}

// Caution implements ledger.Cautious.
func (w *witness) Caution() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.caution
}

// Fill implements ledger.Cautious.
func (w *witness) Fill() model.Fill {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fill
}

func (h head) skips(entry uint64) bool { return h.Resumed < entry && entry < h.Began }

// view is a decoded Sight.
type view struct {
	Sight

	head head
	// highest is the highest number that this replica knows to be given out.
	highest uint64
	// lost is true if an entry that this replica has seen is missing, and no load has followed.
	lost bool
}

// look reads the engine, and compares it with what this replica has seen.
func (s *Store) look(ctx context.Context) (v view, err error) {
	seen, number := s.see(head{})
	if v.Sight, err = s.engine.Look(ctx); err != nil {
		return view{}, err
	}
	if err := json.Unmarshal([]byte(v.Head), &v.head); err != nil && v.Head != "" {
		return view{}, fmt.Errorf("%w: its head is unreadable: %w", ledger.ErrCorrupt, err)
	}
	missed, _ := strconv.ParseUint(v.Missed, 10, 64)
	if missed < seen && (v.head.Entry < seen || v.head.skips(seen)) {
		missed = seen
		if err := s.engine.NoteMissed(ctx, strconv.FormatUint(missed, 10)); err != nil {
			return view{}, err
		}
	}
	v.highest = max(number, missed, v.head.Number)
	v.lost = v.head.Number < seen
	s.see(v.head)

	s.mu.Lock()
	defer s.mu.Unlock()
	if v.head.Began == s.unreported && v.head.skips(missed) {
		s.unreported = 0
		s.rollback = &ledger.Rollback{Kept: v.head.Resumed, Lost: missed, Since: v.head.ResumedAt}
	}
	if v.Caution != s.caution && v.Caution != "" {
		s.opts.Logger.Warn("check the store's settings", "reason", v.Caution)
	}
	s.caution = v.Caution
	s.fill = v.Fill
	return v, nil
}
