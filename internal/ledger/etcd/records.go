package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
)

// pageSize is large, because etcd counts all remaining keys for each page.
const pageSize = 5000

// resultAt returns the key and value that one operation of a transaction has read, or nil.
func resultAt(response *clientv3.TxnResponse, operation int) *mvccpb.KeyValue {
	if all := response.Responses[operation].GetResponseRange().GetKvs(); len(all) > 0 {
		return all[0]
	}
	return nil
}

// ReadState implements kv.Engine.
func (e *engine) ReadState(ctx context.Context) (s kv.Snapshot, err error) {
	err = e.Do(ctx, func(ctx context.Context, c *client) error {
		response, err := c.Txn(ctx).
			Then(clientv3.OpGet(e.lock), clientv3.OpGet(e.head), clientv3.OpGet(e.missed)).Commit()
		if err != nil {
			return explainError(err)
		}
		lock, head, missed := resultAt(response, 0), resultAt(response, 1), resultAt(response, 2)
		s = kv.Snapshot{
			Holder: string(lock.GetValue()), Head: string(head.GetValue()), Missed: string(missed.GetValue()),
		}
		if lock != nil {
			s.Session = fmt.Sprintf(sessionFormat, lock.GetLease(), lock.GetCreateRevision())
		}
		s.Fill, s.Caution = e.gauge.read(c)
		return nil
	})
	return s, err
}

// Commit implements kv.Engine. A usual entry and the head fit etcd's 128 operations and 1.5 MiB.
func (e *engine) Commit(ctx context.Context, commit kv.Commit) (done bool, err error) {
	_, holds := e.fence(commit.Session)
	follows := clientv3.Compare(clientv3.Value(e.head), "=", commit.After)
	if commit.After == "" {
		follows = absent(e.head)
	}
	writes := []clientv3.Op{clientv3.OpPut(e.head, commit.Head)}
	for key, value := range commit.Writes {
		if value == nil {
			writes = append(writes, clientv3.OpDelete(e.records+key))
		} else {
			writes = append(writes, clientv3.OpPut(e.records+key, string(value)))
		}
	}
	err = e.Do(ctx, func(ctx context.Context, c *client) error {
		response, err := c.Txn(ctx).If(append(holds, follows)...).Then(writes...).Else(clientv3.OpGet(e.head)).Commit()
		done = err == nil && (response.Succeeded || string(resultAt(response, 0).GetValue()) == commit.Head)
		return explainError(err)
	})
	return done, err
}

func explainError(err error) error {
	switch {
	case errors.Is(err, rpctypes.ErrTooManyOps), errors.Is(err, rpctypes.ErrRequestTooLarge):
		return fmt.Errorf("%w: %w", ledger.ErrTooLarge, err)
	case errors.Is(err, rpctypes.ErrNoSpace):
		return fmt.Errorf("%w; run etcdctl compact, defrag and alarm disarm, and set --auto-compaction-retention", err)
	case err != nil && strings.Contains(err.Error(), "error reading server preface"):
		return fmt.Errorf("%w; a server with TLS needs etcds://, and maybe a client certificate", err)
	}
	return err
}

// Records implements kv.Engine. It reads all pages at the first one's revision.
func (e *engine) Records(ctx context.Context) (records map[string][]byte, err error) {
	records = map[string][]byte{}
	var revision int64
	for from, more := e.records, true; more && err == nil; {
		err = e.DoPage(ctx, func(ctx context.Context, c *client) error {
			page, err := c.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(e.records)),
				clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
			if err != nil {
				return err
			}
			for _, record := range page.Kvs {
				records[string(record.GetKey()[len(e.records):])] = append([]byte{}, record.GetValue()...)
				from = string(record.GetKey()) + "\x00"
			}
			revision = cmp.Or(revision, page.Header.GetRevision())
			more = page.More
			return nil
		})
	}
	return records, err
}

// SetMissed implements kv.Engine.
func (e *engine) SetMissed(ctx context.Context, missed string) error {
	return e.Do(ctx, func(ctx context.Context, c *client) error {
		_, err := c.Put(ctx, e.missed, missed)
		return explainError(err)
	})
}
