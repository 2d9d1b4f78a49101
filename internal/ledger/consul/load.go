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

// Load implements ledger.Store. It ends by writing the head that it read first, which proves that no record changed
// between the pages.
func (s *Store) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	stored, keys, err := s.list(ctx, session)
	if err != nil {
		return nil, 0, err
	}
	loaded, err := s.fetch(ctx, keys)
	if err != nil {
		return nil, 0, err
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

// list returns the highest number that may have been given out, and the keys of the records.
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
	if keys, _, err = kv.Keys(s.opts.Prefix, "", consistent(ctx)); err != nil {
		return 0, nil, unavailable(err)
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == s.opts.Prefix+headKey })
	for _, key := range keys {
		if !strings.HasPrefix(key, s.opts.Prefix+records) {
			return 0, nil, fmt.Errorf(
				"%w: Consul's key %s has an earlier or foreign format; delete %s to start empty",
				ledger.ErrCorrupt, key, s.opts.Prefix)
		}
	}
	return max(newest.Number, lock.ModifyIndex), keys, nil
}

func (s *Store) fetch(ctx context.Context, keys []string) (map[string][]byte, error) {
	var mu sync.Mutex
	loaded := make(map[string][]byte, len(keys))
	pages, ctx := errgroup.WithContext(ctx)
	pages.SetLimit(pagesAtOnce)
	for page := range slices.Chunk(keys, pageSize) {
		pages.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, loadTimeout)
			defer cancel()
			ops := make(api.TxnOps, len(page))
			for i, key := range page {
				ops[i] = &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVGet, Key: key}}
			}
			results, err := s.transact(ctx, ops)
			if err == nil && len(results) != len(page) { // Consul leaves out what the token may not read
				return fmt.Errorf("%w: Consul's token needs read access to %s", ledger.ErrUnavailable, s.opts.Prefix)
			}
			mu.Lock()
			defer mu.Unlock()
			for _, r := range results {
				loaded[strings.TrimPrefix(r.KV.Key, s.opts.Prefix+records)] = r.KV.Value
			}
			return err
		})
	}
	return loaded, pages.Wait()
}
