package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
)

// maxTailBytes is the uncompressed size at which the head's entries are moved into a new part.
const maxTailBytes = 64 << 10

// The cluster's etcd keeps each version of the head for minutes, so writes are rate limited. A write costs one unit for
// each unitBytes, rounded up. While the writer waits, commands gather into larger entries.
const (
	unitBytes      = 16 << 10
	unitsPerSecond = 20
	unitsAtOnce    = 500
)

// Options configures New. Logger may be nil.
type Options struct {
	API                *kube.Client
	Namespace, Cluster string
	// Lease is how long followers wait for a renewal, in whole seconds.
	Lease  time.Duration
	Logger *slog.Logger
}

// Store is one replica's access to the ledger and the Lease.
type Store struct {
	opts            Options
	secrets, leases collection
	budget          *rate.Limiter
	background      sync.WaitGroup

	// Only the writer uses these. head is the newest that it read or wrote.
	head       head
	resumed    uint64
	compaction *compaction
	// deletedBelow is the entry number below which this replica has deleted the parts.
	deletedBelow uint64
}

var _ interface {
	ledger.Store
	ledger.RateLimited
	ledger.Resumer
	ledger.Verifier
} = (*Store)(nil)

// New returns a store, without sending a request.
func New(o Options) *Store {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	return &Store{
		opts:    o,
		secrets: collection{o.API, "/api/v1/namespaces/" + o.Namespace + "/secrets", o.Cluster},
		leases:  collection{o.API, "/apis/coordination.k8s.io/v1/namespaces/" + o.Namespace + "/leases", o.Cluster},
		budget:  rate.NewLimiter(unitsPerSecond, unitsAtOnce),
	}
}

// Close waits for background work, and ends the connections. Call it after the writer has stopped.
func (s *Store) Close() error {
	s.stopCompaction()
	s.background.Wait()
	return s.opts.API.Close()
}

// Load implements ledger.Store.
func (s *Store) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	s.stopCompaction()
	if err := s.fence(ctx, session); err != nil {
		return nil, 0, err
	}
	s.resumed = s.head.Entry
	records, err := s.readRecords(ctx, s.head.Parts, s.head.tail)
	if errors.Is(err, ledger.ErrCorrupt) { // a later leader may have deleted the parts in a compaction
		err = cmp.Or(s.VerifyHead(ctx), err)
	}
	return records, s.head.Number, err
}

// fence writes the session and a new, higher entry number into the head, so that the previous leader's writes fail.
func (s *Store) fence(ctx context.Context, session string) (err error) {
	for {
		// Read the head before the Lease. If another replica takes over meanwhile, either the Lease shows that, or the
		// commit conflicts.
		if s.head, err = s.readHead(ctx); err != nil {
			return err
		}
		held, err := s.readLease(ctx)
		switch {
		case err != nil:
			return err
		case session == "" || held.session != session:
			return ledger.ErrDeposed
		}
		if s.head.version == (version{}) {
			if err := s.checkUnused(ctx); err != nil {
				return err
			}
		}
		next := s.head
		next.Term = session
		next.Number = ledger.NextNumber(next.Number, time.Now())
		next.Hash = ledger.Entry{Number: next.Number}.Hash(session)
		if err := s.commit(ctx, next); !errors.Is(err, ledger.ErrDeposed) {
			return err
		}
		// The previous leader stored one more entry after the read, so try again.
	}
}

// CostOf implements ledger.RateLimited. Each write also repeats the head, which is about one unit.
func (*Store) CostOf(bytes int) time.Duration {
	return time.Duration(2+bytes/unitBytes) * time.Second / unitsPerSecond
}

// Resumed implements ledger.Resumer.
func (s *Store) Resumed() uint64 { return s.resumed }

// Append implements ledger.Store.
func (s *Store) Append(ctx context.Context, session string, e ledger.Entry) error {
	hash := e.Hash(session)
	switch {
	case hash == s.head.Hash:
		return nil
	case session != s.head.Term || e.Number != s.head.Number+1:
		return ledger.ErrDeposed
	}
	next := s.compaction.apply(s.head)
	next.Hash = hash
	next.Number = e.Number
	next.Entry = e.Number
	next.tail = ledger.AppendWrites(slices.Clip(next.tail), e.Writes)
	if len(next.tail) > maxTailBytes {
		parts, err := s.writeParts(ctx, e.Number, next.tail)
		if err != nil {
			return err
		}
		next.Parts = slices.Concat(next.Parts, parts)
		next.tail = nil
	}
	if err := s.commit(ctx, next); err != nil {
		return err
	}
	s.advanceCompaction(ctx)
	return nil
}

// VerifyHead implements ledger.Verifier.
func (s *Store) VerifyHead(ctx context.Context) error {
	stored, err := s.readHead(ctx)
	if err == nil && stored.Hash != s.head.Hash {
		return fmt.Errorf("%w: the store was restored or changed", ledger.ErrDeposed)
	}
	return err
}

// write stores a head or a part, after waiting for the rate limit.
func (s *Store) write(ctx context.Context, o *object) (version, error) {
	size := 0
	for _, value := range o.Data {
		size += len(value)
	}
	if err := s.budget.WaitN(ctx, 1+size/unitBytes); err != nil {
		return version{}, unavailable(err)
	}
	return s.secrets.put(ctx, o)
}
