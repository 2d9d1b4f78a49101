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

// observations holds what this replica has seen of the engine: its newest entry, to detect a rollback, and its
// warnings.
type observations struct {
	ledger.RollbackDetector

	mu sync.Mutex
	// number is the highest number of any head that was read or written.
	number  uint64
	caution string
	forgets bool
	fill    model.Fill
}

// observeHead records a head, and returns the highest entry and number seen so far.
func (w *observations) observeHead(h head) (entry, number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.number = max(w.number, h.Number)
	return w.Observe(h.Entry), w.number
}

// Caution implements ledger.Inspector.
func (w *observations) Caution() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.caution
}

// Forgets reports whether an ordinary restart of the server loses confirmed changes.
func (w *observations) Forgets() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.forgets
}

// Fill implements ledger.Inspector.
func (w *observations) Fill() model.Fill {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fill
}

// view is a decoded Snapshot.
type view struct {
	Snapshot

	head head
	// highest is the highest entry number that this replica knows to have been used.
	highest uint64
	// lost is true if an entry that this replica has seen is missing, and no leader has reloaded the store since.
	lost bool
}

// checkCreation refuses to create a store on a server that would forget it. An existing store opens, and so does one
// that was emptied under this replica, because its workers depend on it.
func (v *view) checkCreation() error {
	if v.Forgets && v.highest == 0 {
		return fmt.Errorf("%w: %s", ErrUnsafeServer, v.Caution)
	}
	return nil
}

// readAndCompare reads the engine's state, and compares it with what this replica has seen to detect a rollback.
func (s *Store) readAndCompare(ctx context.Context) (v view, err error) {
	seen, number := s.observeHead(head{})
	if v.Snapshot, err = s.engine.ReadState(ctx); err != nil {
		return view{}, err
	}
	if err := json.Unmarshal([]byte(v.Head), &v.head); err != nil && v.Head != "" {
		return view{}, fmt.Errorf("%w: its head is unreadable: %w", ledger.ErrCorrupt, err)
	}
	h := ledger.History{Entry: v.head.Entry, Began: v.head.Began, Resumed: v.head.Resumed, ResumedAt: v.head.ResumedAt}
	h.Missed, _ = strconv.ParseUint(v.Missed, 10, 64)
	missed, err := s.Compare(h, seen, func() error { return s.engine.SetMissed(ctx, strconv.FormatUint(seen, 10)) })
	if err != nil {
		return view{}, err
	}
	v.highest = max(number, missed, v.head.Number)
	v.lost = v.head.Number < seen
	s.observeHead(v.head)

	s.mu.Lock()
	defer s.mu.Unlock()
	if v.Caution != s.caution && v.Caution != "" {
		s.opts.Logger.Warn("check the store's settings", "reason", v.Caution)
	}
	s.caution = v.Caution
	s.forgets = v.Forgets
	s.fill = v.Fill
	return v, nil
}
