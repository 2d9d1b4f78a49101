package kv

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// Store is one replica's access to the ledger and the lock.
type Store struct {
	observations

	engine Engine
	opts   Options
	// last is the head that this writer stored last. next is the head of the last attempt, which a retry must repeat.
	last, next head
}

var _ interface {
	ledger.Store
	ledger.Resumer
	ledger.Sizer
	ledger.Verifier
	ledger.RollbackReporter
	ledger.Inspector
} = (*Store)(nil)

// New returns a store, without sending a request.
func New(e Engine, o Options) *Store { return &Store{engine: e, opts: o} }

// Check returns ErrUnsafeServer if the server's settings are unsafe. It ignores other errors, so that a replica can
// start during an outage.
func (s *Store) Check(ctx context.Context) error {
	v, err := s.readAndCompare(ctx)
	if errors.Is(err, ErrUnsafeServer) {
		return err
	}
	return v.checkCreation()
}

// Close ends the connections.
func (s *Store) Close() error {
	s.engine.Close()
	return nil
}

type head struct {
	// Number is the number that the next entry follows. Entry is that of the newest entry with records, because Load
	// raises only Number.
	Number uint64 `json:"number"`
	Entry  uint64 `json:"entry"`
	Hash   string `json:"hash"`
	// The last Load found the entry Resumed, and raised Number to Began. No entry lies between them.
	Began   uint64 `json:"began"`
	Resumed uint64 `json:"resumed"`
	// These times come from the clock of the leader that wrote them.
	EntryAt   *time.Time `json:"entry_at"`
	ResumedAt *time.Time `json:"resumed_at"`
}

func encode[T any](value T) string {
	text, _ := json.Marshal(value) //nolint:errchkjson // texts, numbers and present times
	return string(text)
}

// Load implements ledger.Store.
func (s *Store) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	if err := s.fence(ctx, session); err != nil {
		return nil, 0, err
	}
	records, err := s.engine.Records(ctx)
	if err != nil {
		return nil, 0, err
	}
	return records, s.last.Number, s.VerifyHead(ctx) // proves that the store did not change between the pages
}

// fence writes a head with a new, higher entry number, so that the previous leader's writes fail.
func (s *Store) fence(ctx context.Context, session string) error {
	// A second attempt is needed if the previous leader stores one more entry after the read.
	for range 2 {
		v, err := s.readAndCompare(ctx)
		if err := cmp.Or(err, v.checkCreation()); err != nil {
			return err
		}
		number := ledger.NextNumber(v.highest, time.Now())
		s.last = head{
			Number: number, Hash: ledger.Entry{Number: number}.Hash(session), Began: number,
			Entry: v.head.Entry, EntryAt: v.head.EntryAt, Resumed: v.head.Entry, ResumedAt: v.head.EntryAt,
		}
		s.BeginLoad(number)
		done, err := s.engine.Commit(ctx, Commit{Session: session, After: v.Head, Head: encode(s.last)})
		if done || err != nil {
			return err
		}
	}
	return ledger.ErrDeposed
}

// Resumed implements ledger.Resumer.
func (s *Store) Resumed() uint64 { return s.last.Resumed }

// Append implements ledger.Store.
func (s *Store) Append(ctx context.Context, session string, e ledger.Entry) error {
	hash := e.Hash(session)
	switch {
	case hash == s.last.Hash:
		return nil
	case session == "" || e.Number != s.last.Number+1:
		return ledger.ErrDeposed
	case hash != s.next.Hash:
		s.next = s.last
		s.next.Number = e.Number
		s.next.Entry = e.Number
		s.next.Hash = hash
		s.next.EntryAt = new(time.Now().UTC())
	}
	commit := Commit{Session: session, After: encode(s.last), Head: encode(s.next), Writes: e.Writes}
	switch done, err := s.engine.Commit(ctx, commit); {
	case err != nil:
		return err
	case !done:
		return ledger.ErrDeposed
	}
	s.last = s.next
	s.observeHead(s.last)
	return nil
}

// EntrySize implements ledger.Sizer.
func (s *Store) EntrySize() (usual ledger.EntrySize) {
	if engine, sized := s.engine.(ledger.Sizer); sized {
		return engine.EntrySize()
	}
	return usual
}

// VerifyHead implements ledger.Verifier.
func (s *Store) VerifyHead(ctx context.Context) error {
	v, err := s.readAndCompare(ctx)
	if err == nil && v.head.Hash != s.last.Hash {
		return fmt.Errorf("%w: the store was restored or changed", ledger.ErrDeposed)
	}
	return err
}
