package sim

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/state"
)

// engine is the store, and who leads.
type engine struct {
	w       *world
	records map[string][]byte
	newest  uint64
	last    ledger.Entry
	leader  text
	// ever has the newest version of every record that there ever was.
	ever state.State
	// highest stands for the clock: no number above it was given out. entry is the newest one with records.
	highest, entry uint64
	size           ledger.EntrySize
}

// EntrySize implements ledger.Sizer.
func (s *engine) EntrySize() ledger.EntrySize { return s.size }

// Load implements ledger.Store.
func (s *engine) Load(context.Context, string) (map[string][]byte, uint64, error) {
	s.highest += 100 // a term's numbers are above all before, and a token can be ahead of its entry
	s.newest = s.highest
	return maps.Clone(s.records), s.newest, nil
}

// Resumed implements ledger.Resumer.
func (s *engine) Resumed() uint64 { return s.entry }

// Append implements ledger.Store. It is where everything can go wrong: others go on meanwhile, and answers are lost.
func (s *engine) Append(_ context.Context, term string, e ledger.Entry) error {
	if w := s.w; w.faults.Load() && w.depth < 2 && w.chance(5) {
		w.depth++
		w.meanwhile(term)
		w.depth--
	}
	switch {
	case s.newest == e.Number && same(s.last, e) && s.leader.get() == term:
		return nil
	case s.leader.get() != term, s.newest != e.Number-1:
		return ledger.ErrDeposed
	}
	if s.w.faults.Load() && s.w.chance(3) {
		return ledger.ErrUnavailable // before it was written
	}
	s.checkSize(e)
	for _, key := range slices.Sorted(maps.Keys(e.Writes)) {
		value := e.Writes[key]
		s.records[key] = value
		if value == nil {
			delete(s.records, key)
		}
		s.w.trace.Write(fmt.Appendf(nil, "%d %s %s\n", e.Number, key, value))
	}
	s.newest, s.entry, s.highest, s.last = e.Number, e.Number, e.Number, e
	s.remember(e)
	if s.w.faults.Load() && s.w.chance(3) {
		return ledger.ErrUnavailable // after it was written
	}
	return nil
}

// checkSize holds an entry to its store's limits. A store with large entries has none. Each of its records must still
// fit into a usual entry, or it could not be copied to another kind of store.
func (s *engine) checkSize(e ledger.Entry) {
	size := 0
	for key, value := range e.Writes {
		size += len(key) + len(value)
		if len(key)+len(value) > ledger.MaxBytes {
			s.w.failf("the record %s of entry %d has %d bytes", key, e.Number, len(value))
		}
	}
	if s.size != ledger.LargeEntries && (len(e.Writes) > ledger.MaxRecords || size > ledger.MaxBytes) {
		s.w.failf("entry %d has %d records and %d bytes", e.Number, len(e.Writes), size)
	}
}

// remember checks that whoever gets something gets a larger number than everybody before, and that nobody
// loses it who has it.
func (s *engine) remember(e ledger.Entry) {
	before := s.ever.View()
	written := maps.Clone(e.Writes)
	maps.DeleteFunc(written, func(_ string, value []byte) bool { return value == nil })
	if err := s.ever.Load(written); err != nil {
		s.w.failf("%v", err)
	}
	for name, c := range s.ever.Claims.All() {
		if old := before.Claims.Get(name); c.Active() && old != nil && c.Holder != old.Holder &&
			(c.Token <= old.Token ||
				old.Active() && s.w.given[fmt.Sprint("the release of ", c.Subscription, " ", old.Token)] == "") {
			s.w.failf("%s got token %d, after %s had %d and was %s", c.Holder, c.Token, old.Holder, old.Token,
				old.State)
		}
	}
	if s.w.fleet != nil {
		s.w.fleet.checkEntry(before, &s.ever)
		return
	}
	s.w.checkEntry(before, &s.ever)
	for name, c := range s.ever.Elections.All() {
		if old := before.Elections.Get(name); c.Active() && old != nil && c.Identity != old.Identity &&
			(c.Epoch <= old.Epoch || old.Active()) {
			s.w.failf("%s won epoch %d, after %s had %d and it was %s", c.Identity, c.Epoch, old.Identity, old.Epoch,
				old.State)
		}
	}
}

func same(a, b ledger.Entry) bool {
	return a.Number == b.Number && maps.EqualFunc(a.Writes, b.Writes, bytes.Equal)
}
