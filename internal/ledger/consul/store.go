package consul

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// Options configures New. Client, Prefix and LeaderKey are required.
type Options struct {
	Client *api.Client
	// Prefix begins all keys of the store, and ends in a slash. No other program may write there.
	Prefix string
	// LeaderKey is the key that the leader's session locks. It must be outside of Prefix.
	LeaderKey string
	// Namespace and Partition must match those of Client. They are repeated here because a write transaction needs them
	// in each operation.
	Namespace, Partition string
	// Timeout limits one request. The default is 2 s.
	Timeout time.Duration
}

// Store implements ledger.Store. It caches the head, so only one writer may use it.
type Store struct {
	opts Options
	// last is the newest entry that this writer knows of. seen is the head's index in Consul at that time, or 0 if
	// there was no head.
	last head
	seen uint64
	// resumed is the newest entry that the last load found.
	resumed uint64
	// escapesKeys is true once Consul is known to reject some keys. leftovers are the unescaped keys of that kind that
	// it still has.
	escapesKeys atomic.Bool
	leftovers   map[string]bool
}

var _ ledger.Store = (*Store)(nil)

// New returns a store, without sending a request.
func New(o Options) (*Store, error) {
	if o.Client == nil || o.LeaderKey == "" || !strings.HasSuffix(o.Prefix, "/") ||
		strings.HasPrefix(o.LeaderKey, o.Prefix) {
		return nil, errors.New(
			"consul: Client, LeaderKey and a Prefix that ends in a slash and does not hold the LeaderKey are required")
	}
	if o.Timeout == 0 {
		o.Timeout = 2 * time.Second
	}
	return &Store{opts: o}, nil
}

// Keys under Options.Prefix.
const (
	headKey = "head"
	records = "record/"
)

// The limits of one transaction in Consul: 128 operations, of which two are our checks, and a body of 512 KiB with its
// values in base64.
const (
	maxWrites = 126
	maxBody   = 511 << 10
)

// head describes the newest entry: its number, and a hash of the entry and its session.
type head struct {
	Number uint64 `json:"number"`
	Hash   string `json:"hash"`
	// Loaded is true if Load wrote this head, rather than Append. Resumed is then the number of the last real entry.
	Loaded  bool   `json:"loaded,omitempty"`
	Resumed uint64 `json:"resumed,omitempty"`
}

func (h head) newestEntry() uint64 {
	if h.Loaded {
		return h.Resumed
	}
	return h.Number
}

// Append implements ledger.Store.
func (s *Store) Append(ctx context.Context, session string, e ledger.Entry) error {
	if session == "" { // Consul would match this against an unlocked key
		return ledger.ErrDeposed
	}
	next := head{Number: e.Number, Hash: e.Hash(session)}
	switch {
	case next == s.last:
		return nil
	case e.Number != s.last.Number+1:
		return ledger.ErrDeposed
	}
	err := s.write(ctx, session, next, e.Writes)
	if s.escapesKeys.Load() || !errors.Is(err, errInvalidKey) {
		return err
	}
	keys, err := s.keys(ctx)
	if err != nil {
		return err
	}
	s.startEscaping(keys)
	return s.write(ctx, session, next, e.Writes)
}

// VerifyHead implements ledger.Verifier.
func (s *Store) VerifyHead(ctx context.Context) error {
	_, err := s.confirmStored(ctx, s.last, fmt.Errorf("%w: the store was restored or changed", ledger.ErrDeposed))
	return err
}

// write stores records and the next head in one transaction, provided that the session holds the leader lock and the
// head is unchanged.
func (s *Store) write(ctx context.Context, session string, next head, writes map[string][]byte) error {
	value, err := json.Marshal(next)
	if err != nil {
		return err
	}
	ops := api.TxnOps{
		{KV: &api.KVTxnOp{Verb: api.KVCheckSession, Key: s.opts.LeaderKey, Session: session}},
		{KV: &api.KVTxnOp{Verb: api.KVCAS, Key: s.opts.Prefix + headKey, Value: value, Index: s.seen}},
	}
	size := 0
	for _, name := range slices.Sorted(maps.Keys(writes)) {
		write := s.operation(name, writes[name])
		ops = append(ops, &api.TxnOp{KV: write})
		size += 150 + 2*len(write.Key) + (len(write.Value)+2)/3*4
	}
	if len(writes) > maxWrites || size > maxBody {
		return fmt.Errorf("entry %d has %d records and %d bytes: %w", next.Number, len(writes), size,
			ledger.ErrTooLarge)
	}
	index, err := s.commit(ctx, ops)
	if errors.Is(err, ledger.ErrDeposed) { // an earlier attempt may have succeeded without our getting its response
		index, err = s.confirmStored(ctx, next, err)
	}
	if err == nil {
		s.last = next
		s.seen = index
	}
	return err
}

// commit runs the operations atomically, and returns the head's new index.
func (s *Store) commit(ctx context.Context, ops api.TxnOps) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.opts.Timeout)
	defer cancel()
	results, err := s.transact(ctx, ops)
	switch {
	case err != nil:
		return 0, err
	case len(results) < 2:
		return 0, fmt.Errorf("%w: its token may write under %s, but not read", ledger.ErrUnavailable, s.opts.Prefix)
	}
	return results[1].KV.ModifyIndex, nil
}

var errInvalidKey = fmt.Errorf("%w: Consul", ledger.ErrRefused)

// transact runs a transaction. The client library does not expose the status of an error, so it is classified by its
// text.
func (s *Store) transact(ctx context.Context, ops api.TxnOps) (api.TxnResults, error) {
	for _, op := range ops {
		op.KV.Namespace = s.opts.Namespace
		op.KV.Partition = s.opts.Partition
	}
	done, response, _, err := s.opts.Client.Txn().Txn(ops, consistent(ctx))
	switch {
	case err != nil && (strings.Contains(err.Error(), "too many operations") ||
		strings.Contains(strings.ToLower(err.Error()), "too large")):
		return nil, fmt.Errorf("%w: Consul: %w", ledger.ErrTooLarge, err)
	case err != nil && strings.Contains(strings.ToLower(err.Error()), "invalid key"):
		return nil, fmt.Errorf("%w: %w", errInvalidKey, err)
	case err != nil:
		return nil, unavailable(err)
	case done:
		return response.Results, nil
	case strings.Contains(response.Errors[0].What, "Permission denied"):
		return nil, fmt.Errorf("%w: Consul's token needs write access to %s: %s", ledger.ErrUnavailable,
			s.opts.Prefix, response.Errors[0].What)
	}
	return nil, fmt.Errorf("%w: %s", ledger.ErrDeposed, response.Errors[0].What)
}

// confirmStored checks whether a failed write was stored after all. It returns the head's index if so, and otherwise an
// error that says why not.
func (s *Store) confirmStored(ctx context.Context, next head, refused error) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.opts.Timeout)
	defer cancel()
	p, _, err := s.opts.Client.KV().Get(s.opts.Prefix+headKey, consistent(ctx))
	if err != nil {
		return 0, unavailable(err)
	}
	var newest head
	if p == nil || json.Unmarshal(p.Value, &newest) != nil || newest != next {
		return 0, refused
	}
	return p.ModifyIndex, nil
}

func unavailable(err error) error { return fmt.Errorf("%w: Consul: %w", ledger.ErrUnavailable, err) }

func consistent(ctx context.Context) *api.QueryOptions {
	return (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
}
