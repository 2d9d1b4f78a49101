package etcd

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// sessionFormat formats a session ID from the lock's lease ID and the revision that created the lock. Revisions alone
// would repeat after a restore.
const sessionFormat = "%x-%d"

// fence parses a session ID, and returns its lease and the transaction conditions that are true while it holds the
// lock.
func (e *engine) fence(session string) (lease clientv3.LeaseID, holds []clientv3.Cmp) {
	revision := int64(-1) // an absent key has 0
	_, _ = fmt.Sscanf(session, sessionFormat, &lease, &revision)
	return lease, []clientv3.Cmp{
		clientv3.Compare(clientv3.CreateRevision(e.lock), "=", revision),
		clientv3.Compare(clientv3.LeaseValue(e.lock), "=", lease),
	}
}

func absent(key string) clientv3.Cmp { return clientv3.Compare(clientv3.CreateRevision(key), "=", 0) }

// Take implements kv.Engine.
func (e *engine) Take(ctx context.Context, holder string) (session string, taken bool, err error) {
	err = e.Do(ctx, func(ctx context.Context, c *client) error {
		lease, err := c.Grant(ctx, int64(e.opts.Lease.Seconds()))
		if err != nil {
			return explainError(err)
		}
		session = fmt.Sprintf(sessionFormat, lease.ID, -1) // Free needs only the lease ID
		put := clientv3.OpPut(e.lock, holder, clientv3.WithLease(lease.ID))
		response, err := c.Txn(ctx).If(absent(e.lock)).Then(put).Commit()
		if err == nil && response.Succeeded {
			session = fmt.Sprintf(sessionFormat, lease.ID, response.Header.GetRevision())
			taken = true
		}
		return explainError(err)
	})
	return session, taken, err
}

// Renew implements kv.Engine. It checks the lock in a transaction, because etcd renews a lease even without a quorum.
func (e *engine) Renew(ctx context.Context, session, holder string) (held bool, err error) {
	lease, holds := e.fence(session)
	then := clientv3.OpGet(e.lock) // a transaction without any operation would need no quorum either
	if holder != "" {
		then = clientv3.OpPut(e.lock, holder, clientv3.WithLease(lease))
	}
	err = e.Do(ctx, func(ctx context.Context, c *client) error {
		if err := c.renew(ctx, lease); err != nil {
			return ignoreLeaseNotFound(err)
		}
		response, err := c.Txn(ctx).If(holds...).Then(then).Commit()
		held = err == nil && response.Succeeded
		return explainError(err)
	})
	return held, err
}

func (c *client) renew(ctx context.Context, lease clientv3.LeaseID) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stream, life := c.renewals, c.Ctx()
	c.renewals = nil
	if stream == nil {
		life, c.end = context.WithCancel(life) //nolint:gosec // it ends with the client at the latest
	}
	keep := context.AfterFunc(ctx, c.end)
	defer keep()
	if stream == nil {
		if stream, err = etcdserverpb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(life); err != nil {
			return err
		}
	}
	if err := stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: int64(lease)}); err != nil {
		return err
	}
	response, err := stream.Recv()
	if err != nil {
		return err
	}
	if keep() {
		c.renewals = stream
	}
	if response.GetTTL() <= 0 {
		return rpctypes.ErrLeaseNotFound
	}
	return nil
}

// Free implements kv.Engine.
func (e *engine) Free(ctx context.Context, session string) error {
	lease, _ := e.fence(session)
	return e.Do(ctx, func(ctx context.Context, c *client) error {
		_, err := c.Revoke(ctx, lease)
		return ignoreLeaseNotFound(err)
	})
}

func ignoreLeaseNotFound(err error) error {
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}
