package consul

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// The records are read in pages, because one answer with all of them takes several times their size in memory. Every
// version of Consul takes a transaction of pageSize operations.
const (
	pageSize, pagesAtOnce = 64, 8
	// loadTimeout bounds each request of a load. The load as a whole takes as long as it needs.
	loadTimeout = 30 * time.Second
)

// Load implements ledger.Store. It reads the head first, and updates it with a compare-and-set at the end, which proves
// that no record changed between the pages.
func (s *Store) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	stored, keys, err := s.list(ctx, session)
	if err != nil {
		return nil, 0, err
	}
	loaded, err := s.fetch(ctx, keys)
	if err != nil {
		return nil, 0, err
	}
	if s.escapesKeys.Load() || slices.ContainsFunc(keys, s.isEscaped) {
		s.startEscaping(keys)
	}
	number := ledger.NextNumber(stored, time.Now())
	next := head{Number: number, Hash: ledger.Entry{Number: number}.Hash(session), Loaded: true, Resumed: s.resumed}
	if err := s.write(ctx, session, next, nil); err != nil {
		return nil, 0, err
	}
	return loaded, number, nil
}

// Resumed implements ledger.Resumer.
func (s *Store) Resumed() uint64 { return s.resumed }

// list returns the highest entry number that may have been used, and the keys of the records.
func (s *Store) list(ctx context.Context, session string) (stored uint64, keys []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	kv := s.opts.Client.KV()
	lock, _, err := kv.Get(s.opts.LeaderKey, consistent(ctx))
	if err != nil {
		return 0, nil, unavailable(err)
	}
	if lock == nil || lock.Session != session {
		return 0, nil, ledger.ErrDeposed
	}
	found, _, err := kv.Get(s.opts.Prefix+headKey, consistent(ctx))
	if err != nil {
		return 0, nil, unavailable(err)
	}
	var newest head
	s.seen = 0
	if found != nil {
		if err := json.Unmarshal(found.Value, &newest); err != nil {
			return 0, nil, fmt.Errorf("%w: %s: %w", ledger.ErrCorrupt, found.Key, err)
		}
		s.seen = found.ModifyIndex
	}
	s.resumed = newest.newestEntry()
	keys, err = s.keys(ctx)
	return max(newest.Number, lock.ModifyIndex), keys, err
}

// keys returns the keys of the records.
func (s *Store) keys(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	keys, _, err := s.opts.Client.KV().Keys(s.opts.Prefix, "", consistent(ctx))
	if err != nil {
		return nil, unavailable(err)
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == s.opts.Prefix+headKey })
	for _, key := range keys {
		if !strings.HasPrefix(key, s.opts.Prefix+records) {
			return nil, fmt.Errorf("%w: Consul's key %s has an earlier or foreign format; delete %s to start empty",
				ledger.ErrCorrupt, key, s.opts.Prefix)
		}
	}
	return keys, nil
}

// fetch returns the records of some keys.
func (s *Store) fetch(ctx context.Context, keys []string) (map[string][]byte, error) {
	var mu sync.Mutex
	newest := make(map[string]*api.KVPair, len(keys))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(pagesAtOnce)
	for _, read := range s.planReads(keys) {
		reads.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, loadTimeout)
			defer cancel()
			pairs, err := read(ctx)
			mu.Lock()
			defer mu.Unlock()
			for _, p := range pairs {
				name := s.recordName(p.Key)
				if other := newest[name]; other == nil || other.ModifyIndex < p.ModifyIndex {
					newest[name] = p
				}
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	loaded := make(map[string][]byte, len(newest))
	for name, p := range newest {
		if p.Flags != tombstone {
			loaded[name] = p.Value
		}
	}
	return loaded, nil
}

// planReads returns the requests that are needed to read the keys. If Consul may reject a key, all keys of its record
// family are read by their prefix instead.
func (s *Store) planReads(keys []string) (reads []func(context.Context) (api.KVPairs, error)) {
	whole := map[string]int{}
	for _, key := range keys {
		if isRejected(key) {
			whole[s.familyOf(key)] = 0
		}
	}
	var paged []string
	for _, key := range keys {
		if _, is := whole[s.familyOf(key)]; is {
			whole[s.familyOf(key)]++
		} else {
			paged = append(paged, key)
		}
	}
	for family, count := range whole {
		reads = append(reads, func(ctx context.Context) (api.KVPairs, error) { return s.readAll(ctx, family, count) })
	}
	for page := range slices.Chunk(paged, pageSize) {
		reads = append(reads, func(ctx context.Context) (api.KVPairs, error) { return s.readPage(ctx, page) })
	}
	return reads
}

// familyOf returns a key up to the slash after its first part.
func (s *Store) familyOf(key string) string {
	start := len(s.opts.Prefix) + len(records)
	return key[:start+strings.IndexByte(key[start:], '/')+1]
}

func (s *Store) readAll(ctx context.Context, prefix string, count int) (api.KVPairs, error) {
	pairs, _, err := s.opts.Client.KV().List(prefix, consistent(ctx))
	if err != nil {
		return nil, unavailable(err)
	}
	return pairs, s.checkRead(len(pairs), count)
}

func (s *Store) readPage(ctx context.Context, keys []string) (pairs api.KVPairs, _ error) {
	ops := make(api.TxnOps, len(keys))
	for i, key := range keys {
		ops[i] = &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVGet, Key: key}}
	}
	results, err := s.transact(ctx, ops)
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		pairs = append(pairs, r.KV)
	}
	return pairs, s.checkRead(len(pairs), len(keys))
}

// checkRead verifies that a read has returned all requested keys, because Consul silently omits those that the token
// may not read.
func (s *Store) checkRead(got, want int) error {
	if got < want {
		return fmt.Errorf("%w: Consul's token needs read access to %s", ledger.ErrUnavailable, s.opts.Prefix)
	}
	return nil
}
